import { assertEquals } from "@std/assert";
import {
  addsCascade,
  changedBy,
  movesRows,
  truncatedBy,
} from "../../../../../../lib/connector/builtin/mysql/binlog/statement.ts";

const of = (sql: string) =>
  ({ kind: "statement", database: "shop", sql }) as const;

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

Deno.test("changedBy() names only the target of an insert, and nothing for DDL", () => {
  assertEquals(changedBy(of("replace into p.sums select * from orders")), [{
    schema: "p",
    name: "sums",
  }]);
  assertEquals(changedBy(of("create table t (n int)")), undefined);
});

Deno.test("movesRows() tells a swap or a lost partition from a new name of a column", () => {
  const statements = [
    "rename table t to old, u to t",
    "alter table t truncate partition p",
    "alter table t rename column a to b",
  ];
  assertEquals(statements.map(of).map(movesRows), [true, true, false]);
});

Deno.test("addsCascade() finds a foreign key that changes rows, but not in a text", () => {
  const key = "alter table c add foreign key (p) references p (id)";
  assertEquals(
    [
      `${key} on delete cascade`,
      `${key} ON UPDATE SET NULL`,
      `${key} on delete restrict`,
      "create table c (n int comment 'on delete cascade')",
    ].map((sql) => addsCascade(of(sql))),
    [true, true, false, false],
  );
});
