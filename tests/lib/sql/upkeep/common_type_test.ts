import { assertEquals } from "@std/assert";
import { commonType } from "../../../../lib/sql/upkeep/common_type.ts";

Deno.test("commonType() holds the values of both types", () => {
  for (
    const [one, other, common] of [
      ["numeric(10,2)", "numeric(10,4)", "numeric(12,4)"],
      ["numeric", "numeric(10,4)", "numeric"],
      ["int", "decimal(4,2)", "decimal(12,2)"],
      ["integer", "bigint", "bigint"],
      ["varchar(3)", "varchar(9)", "varchar(9)"],
      ["int unsigned", "int", undefined],
      ["enum('a')", "enum('b')", undefined],
      ["date", "text", undefined],
    ] as const
  ) {
    assertEquals(commonType(one, other), common);
    assertEquals(commonType(other, one), common);
  }
});
