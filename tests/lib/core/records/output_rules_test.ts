import { assertEquals, assertThrows } from "@std/assert";
import { checkStrayData } from "../../../../lib/core/records/output_rules.ts";

Deno.test("checkStrayData() passes a record that loses no data", () => {
  for (
    const record of [{}, { cells: "" }, { total: undefined }, { close() {} }]
  ) {
    assertEquals(checkStrayData(record, "sent"), undefined);
  }
});

Deno.test("checkStrayData() refuses stray data, also beside a payload", () => {
  for (
    const record of [
      { key: Uint8Array.of(1), a: 1 },
      { payload: new Uint8Array(), a: 1 },
      { a: null },
      { id: "7" },
      { metadata: {}, a: 1 },
      [{}],
    ]
  ) {
    assertThrows(
      () => checkStrayData(record, "sent"),
      TypeError,
      "write { json: data }",
    );
  }
});
