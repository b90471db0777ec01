import { assertEquals, assertThrows } from "@std/assert";
import { checkStrayData } from "../../../lib/data/output_rules.ts";

function warningsOf(record: object): number {
  let count = 0;
  checkStrayData(record, "sent", () => count++);
  return count;
}

Deno.test("checkStrayData() is silent if no data is lost", () => {
  const records = [{}, { cells: "" }, { total: undefined }, { close() {} }];
  assertEquals(records.map(warningsOf), [0, 0, 0, 0]);
});

Deno.test("checkStrayData() lets stray data pass only beside a payload", () => {
  assertEquals(warningsOf({ payload: new Uint8Array(), a: 1 }), 1);
  for (
    const record of [
      { key: Uint8Array.of(1), a: 1 },
      { a: null },
      { id: "7" },
      { metadata: {}, a: 1 },
      [{}],
    ]
  ) {
    assertThrows(() => warningsOf(record), TypeError, "write { json: data }");
  }
});
