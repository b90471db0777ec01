import { assertEquals } from "@std/assert";
import {
  cascadesIn,
  changeOf,
  movesRows,
  truncatedBy,
} from "../../../../../lib/connectors/mysql/binlog/statement.ts";
import { Words } from "../../../../../lib/connectors/mysql/binlog/words.ts";

const of = (sql: string) => new Words(sql, "shop");

Deno.test("truncatedBy() finds the table behind comments and quotes", () => {
  assertEquals(truncatedBy(of("/* a */ TRUNCATE `table`")), {
    schema: "shop",
    name: "table",
  });
  assertEquals(truncatedBy(of("truncate table b . `x``y`")), {
    schema: "b",
    name: "x`y",
  });
  assertEquals(
    truncatedBy(of("alter table t comment 'truncate t'")),
    undefined,
  );
});

Deno.test("changeOf() names each table that may be written, or none if it is not sure", () => {
  const cases = {
    "replace into p.a select * from b": "a",
    "set statement x = 1 for update ignore a set b = c": "a",
    "update a x, b left join c on x.n = c.n set d = 1": "a,b,c",
    "update a join (select 1) x join b set d = 1": "",
    "delete from a": "a",
    "delete x from a x join b where c": "a,b",
    "delete from a using a, b": "a,a,b",
    "load data infile 'f' into table `a` (b)": "a",
    "create table a select * from b": "a",
    "select f()": "",
    "create table a (n int)": undefined,
  };
  for (const [sql, names] of Object.entries(cases)) {
    assertEquals(
      changeOf(of(sql))?.targets.map((it) => it.name).join(),
      names,
      sql,
    );
  }
});

Deno.test("movesRows() tells a swap or a lost partition from a new name of a column", () => {
  const statements = [
    "rename table t to old, u to t",
    "alter table t truncate partition p",
    "alter table t rename column a to b",
  ];
  assertEquals(statements.map(of).map(movesRows), [true, true, false]);
});

Deno.test("cascadesIn() finds a foreign key that changes rows, but not in a text", () => {
  const key = "alter table c add foreign key (p) references p (id)";
  assertEquals(
    [
      `${key} on delete cascade`,
      `${key} ON UPDATE SET NULL`,
      `${key} on delete restrict`,
      "create table c (n int comment 'on delete cascade')",
    ].map((sql) => cascadesIn(of(sql)).length > 0),
    [true, true, false, false],
  );
});
