import { assertEquals } from "@std/assert";
import type { SourceType } from "../../../../../../lib/core/records/table_change.ts";
import { compareTypes } from "../../../../../../lib/connectors/shared/mirror/migrations/type_definitions.ts";

const named = { schema: "public", name: "T" };
const domain = (base: string): SourceType => ({
  ...named,
  kind: "domain",
  base,
});
const labels = (...labels: string[]): SourceType => ({
  ...named,
  kind: "enum",
  labels,
});

Deno.test("compareTypes() calls a type wider only if each value keeps its text", () => {
  for (
    const [from, to, change] of [
      ["integer", "integer", "same"],
      ["integer", "bigint", "wider"],
      ["bigint", "integer", "other"],
      ["integer", "text", "other"],
      ["character varying(5)", "character varying(9)", "wider"],
      ["character varying(5)", "text", "wider"],
      ["numeric(8,2)", "numeric(12,2)", "wider"],
      ["numeric(8,2)", "numeric(14,6)", "other"],
      ["real", "double precision", "other"],
      ["timestamp without time zone", "timestamp with time zone", "other"],
    ] as const
  ) {
    assertEquals(
      compareTypes(["a", from], [], ["a", to], []),
      change,
      `${from} to ${to}`,
    );
  }
});

Deno.test("compareTypes() looks behind the name of a type", () => {
  const column = ["a", 'public."T"[]'] as const;
  const change = (from: SourceType, to: SourceType) =>
    compareTypes(column, [from], column, [to]);
  assertEquals(
    change(domain("numeric(10,2)"), domain("numeric(14,6)")),
    "other",
  );
  assertEquals(change(labels("a"), labels("b", "a")), "same");
  assertEquals(change(labels("a", "b"), labels("a", "c")), "other");
  assertEquals(
    compareTypes(
      column,
      [labels("a")],
      ["a", "public.u[]"],
      [{
        ...labels("a"),
        name: "u",
      }],
    ),
    "wider",
  );
});
