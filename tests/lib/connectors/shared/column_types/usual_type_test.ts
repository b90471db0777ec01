import { assertEquals } from "@std/assert";
import type { DataType } from "../../../../../lib/connectors/shared/column_types/data_type.ts";
import {
  nameOfType,
  typeNamed,
} from "../../../../../lib/connectors/shared/column_types/postgres_types.ts";
import {
  noRule,
  notedType,
  noteIn,
  noteOf,
  usualType,
} from "../../../../../lib/connectors/shared/column_types/usual_type.ts";

const text: DataType = { kind: "string" },
  double: DataType = { kind: "double" };
const auto = { id: "a1", namesType: false, namesColumn: false };
const declared = { id: "d1", namesType: true, namesColumn: true };

Deno.test("usualType() yields to a named type, unless a function has changed the values", () => {
  assertEquals(usualType({ type: double }, declared, true), undefined);
  assertEquals(usualType({ type: double }, declared, false), double);
  assertEquals(usualType({ type: text, usual: double }, auto, true), double);
});

Deno.test("usualType() frees a column of text only after an edit of its rule", () => {
  assertEquals(usualType(notedType(text, undefined, auto), auto, true), text);
  assertEquals(
    usualType(notedType(text, undefined, noRule), auto, true),
    undefined,
  );
  // A stored column can lack the rule.
  assertEquals(usualType({ type: text }, auto, true), text);
  assertEquals(
    usualType({ type: text }, { ...auto, namesColumn: true }, true),
    undefined,
  );
});

Deno.test("noteIn() reads the stored forms that noteOf() writes", () => {
  const notes = {
    "usually numeric(10,2)": { usual: typeNamed("numeric(10,2)") },
    "with types a1": { rule: "a1" },
  };
  for (const [stored, note] of Object.entries(notes)) {
    assertEquals(noteOf({ type: text, ...note }, nameOfType), stored);
    assertEquals(noteIn(stored, typeNamed), note);
  }
});
