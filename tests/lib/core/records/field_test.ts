import { assertEquals, assertThrows } from "@std/assert";
import { BatchBuilder } from "../../../../lib/core/records/batch_builder.ts";
import { BatchView } from "../../../../lib/core/records/batch_view.ts";
import {
  fieldNamed,
  fieldText,
  payloadJson,
  scanPayload,
} from "../../../../lib/core/records/field.ts";

Deno.test("fieldNamed() reads the parts of a record, and says why a payload is unreadable", () => {
  const builder = new BatchBuilder();
  builder.payload.text('{"a":{"id":12345678901234567890},"n":7.0,"e":1e400}');
  builder.add({ metadata: { tier: "é" } });
  builder.add({ payload: Uint8Array.of(255) });
  builder.add({});
  const batch = new BatchView(
    builder.serialize({ sourceId: "s", partition: 0, sequenceNumber: 5n }),
  );
  const texts = {
    "json.a.id": "12345678901234567890",
    "json.n": "7",
    "json.e": "1e400",
    "json.constructor": undefined,
    "metadata.tier": "é",
    sequence: "5",
    event_time: undefined,
  };
  for (const [name, text] of Object.entries(texts)) {
    assertEquals(fieldText(fieldNamed(name)!(batch, 0)), text, name);
  }
  for (const read of [payloadJson, scanPayload]) {
    assertThrows(() => read(batch, 1), Error, "must be UTF-8");
    assertThrows(() => read(batch, 2), Error, "must be JSON: Unexpected end");
  }
});
