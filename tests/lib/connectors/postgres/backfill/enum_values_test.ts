import { assertEquals } from "@std/assert";
import { EnumValues } from "../../../../../lib/connectors/postgres/backfill/enum_values.ts";

Deno.test("EnumValues notes each label of single values and of arrays once", () => {
  const values = new EnumValues([
    { index: 0, type: 1, isArray: false },
    { index: 1, type: 2, isArray: true },
  ]);
  for (
    const [index, text] of [
      [0, "{a}"],
      [0, "{a}"],
      [1, '[0:1][1:2]={{b,NULL},{"NULL","c, \\"é"}}'],
    ] as const
  ) {
    const bytes = new TextEncoder().encode(`.....${text}`),
      view = new DataView(bytes.buffer);
    view.setInt32(1, bytes.length - 5);
    values.note(view, Int32Array.of(-1, -1).with(index, 1));
  }
  assertEquals(
    values.labels,
    new Map([[1, new Set(["{a}"])], [2, new Set(["b", "NULL", 'c, "é'])]]),
  );
  assertEquals(values.count, 4);
});
