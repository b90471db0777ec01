import { assertEquals } from "@std/assert";
import { alterationOf } from "../../../../../lib/connectors/mysql/binlog/alteration.ts";
import { Words } from "../../../../../lib/connectors/mysql/binlog/words.ts";

const of = (sql: string) => alterationOf(new Words(sql, "shop"));
const copies = (sql: string) =>
  of(sql).rewritten.some(({ name }) => name === "t");

Deno.test("alterationOf() costs a copy for each statement that may change rows", () => {
  const clauses = [
    "modify a int",
    "truncate partition p",
    "drop partition p",
    "drop primary key",
    "add b int not null",
    "add b int as (a)",
    "add b serial",
    "add b timestamp",
    "add b date default (curdate())",
    "add (b int)",
    "add if not exists b int",
    "engine = blackhole",
    "add index (a), convert to charset latin1",
    "add constraint k primary key (a)",
    "new words",
  ];
  const statements = [
    ...clauses.map((it) => `alter table t ${it}`),
    "truncate t",
    "drop table u, t",
    "alter ignore table t add unique (a)",
    "create or replace table t (a int)",
    "alter table u exchange partition p with table t",
  ];
  assertEquals(statements.filter((it) => !copies(it)), []);
  assertEquals(
    [
      "create table if not exists t (a int)",
      "create index i on t (a)",
      "analyze table t",
      "ALTER /* x */ TABLE \`t\` ADD INDEX i (a, b), DROP FOREIGN KEY f, ALGORITHM=INPLACE",
      "alter table t comment 'a, modify b'",
    ].filter(copies),
    [],
  );
});

Deno.test("alterationOf() finds renames, and the values of new columns", () => {
  assertEquals(
    of(
      "alter table t rename column a to \`b c\`, drop d, add e int not null default -7, add column f varchar(9) default 'x, y' after e, add g date",
    ).columns,
    [
      { from: "a", to: "b c" },
      { from: "d" },
      { to: "e", fill: "-7" },
      { to: "f", fill: "x, y" },
      { to: "g" },
    ],
  );
  assertEquals(of("rename table t to old.\`t.1\`").moves, [[
    { schema: "shop", name: "t" },
    { schema: "old", name: "t.1" },
  ]]);
});
