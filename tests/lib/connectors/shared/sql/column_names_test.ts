import { assertEquals } from "@std/assert";
import {
  aliasesOf,
  type NameRules,
  newColumnName,
} from "../../../../../lib/connectors/shared/sql/column_names.ts";

const rules: NameRules = {
  isUsable: (name) => name !== "xmin" && /^.{1,63}$/su.test(name),
  fold: (name) => name.toLowerCase(),
};

/** Tables of users have these names, so they must never change. */
const cases: readonly [field: string, others: string[], column: string][] = [
  ["price", [], "price"],
  ["", [], "unnamed"],
  ["xmin", [], "xmin_"],
  ["xmin", ["xmin_"], "xmin_4dbe526d"],
  ["name", ["Name"], "name_e8b0cf78"],
  ["a\0b\ud83d", [], "a_b\ufffd_8253009e"],
  ["q".repeat(64), [], `${"q".repeat(54)}_bbb5e605`],
  [`q${"é".repeat(64)}`, [], `q${"é".repeat(26)}_ab897da3`],
];

Deno.test("newColumnName() gives each field a usable name that aliasesOf() finds again", () => {
  for (const [field, others, column] of cases) {
    assertEquals(newColumnName(field, others, rules), column);
    assertEquals(aliasesOf(field, rules).includes(column), column !== field);
  }
});

Deno.test("newColumnName() gives no name if all are taken", () => {
  const taken = aliasesOf("xmin", rules);
  assertEquals(newColumnName("xmin", taken, rules), undefined);
});
