import { assertEquals } from "@std/assert";
import { viewOfRecords } from "../../../../lib/core/records/record_view.ts";

Deno.test("a view has the parts of its records", () => {
  const payload = Uint8Array.of(49), metadata = { table: "orders" };
  const batch = viewOfRecords([{ payload }, { metadata }]);
  assertEquals(
    [batch.count, batch.payload(0), batch.metadata(1)],
    [2, payload, metadata],
  );
});
