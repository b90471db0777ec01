import { assertEquals } from "@std/assert";
import {
  canChangeValues,
  commonType,
  valueTestOf,
} from "../../../../../../lib/connectors/shared/sql/upkeep/common_type.ts";
import { columnHolds } from "../../../../../../lib/connectors/shared/column_types/column_changes.ts";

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

Deno.test("commonType() takes the type that a mirror takes", () => {
  for (
    const [narrow, wide] of [
      ["real", "double precision"],
      ["real[]", "double precision[]"],
      ["character varying(5)", "character varying"],
      ["character varying(5)", "text"],
      ["character varying(5)[]", "text[]"],
      ["bigint", "numeric(19,0)"],
      ["numeric(5,-2)", "numeric"],
    ] as const
  ) {
    assertEquals(columnHolds(wide, narrow), true);
    assertEquals(commonType(narrow, wide), wide);
    assertEquals(commonType(wide, narrow), wide);
  }
  assertEquals(commonType("text[]", "character varying(5)"), undefined);
});

Deno.test("commonType() keeps json, and follows a size that changes nothing", () => {
  assertEquals(commonType("json", "jsonb"), "json");
  assertEquals(commonType("jsonb", "json"), undefined);
  assertEquals(commonType("bigint", "bigint(20)"), "bigint(20)");
  assertEquals(commonType("character varying", "text"), "text");
});

Deno.test("canChangeValues() tells a type that rounds from one that refuses", () => {
  const pairs = [
    ["numeric(9,2)", "numeric(9,3)", true],
    ["integer", "numeric", true],
    ["integer", "text", true],
    ["real", "double precision", true],
    ["datetime(3)", "datetime(6)", true],
    ["datetime(6)", "date", false],
    ["integer", "bigint", false],
    ["numeric(9,2)", "numeric(12,2)", false],
    ["character varying(3)", "text", false],
    ["enum('a')", "enum('a','b')", false],
  ] as const;
  for (const [found, wanted, can] of pairs) {
    assertEquals(canChangeValues(found, wanted), can, `${found} for ${wanted}`);
  }
});

Deno.test("a column holds the values within its limits", () => {
  const held = (found: string, wanted: string, ...values: string[]) =>
    values.filter(valueTestOf(found, wanted) ?? (() => false));
  assertEquals(held("smallint", "bigint", "32767", "32768", "-32769"), [
    "32767",
  ]);
  assertEquals(held("integer", "text", "7", "007", " 7", "-0", ""), ["7"]);
  assertEquals(
    held("numeric(4,2)", "numeric", "0.500", "100", "0.125", "NaN"),
    ["0.500"],
  );
  assertEquals(held("varchar(2)", "text", "🙂🙂", "ab "), ["🙂🙂"]);
  assertEquals(held("varchar(2) collate latin1_bin", "text", "a", "🙂"), ["a"]);
  assertEquals(held("int unsigned", "bigint", "-1", "4294967295"), [
    "4294967295",
  ]);
  assertEquals(
    valueTestOf(
      "varchar(5) collate utf8mb4_general_ci",
      "varchar(9) collate utf8mb4_bin",
      true,
    ),
    undefined,
  );
  assertEquals(held("varchar(9)", "bytea", "AAAA"), []);
});
