import { assertEquals, assertThrows } from "@std/assert";
import { LookupResultView } from "../../../../lib/core/records/lookup_result_view.ts";
import { LookupStatus } from "../../../../proto/messages/lookup.ts";
import { WireError } from "../../../../proto/wire.ts";
import {
  type Fields,
  lookupResponseMessage,
  recordMessage,
} from "../../../fixtures/wire/record_messages.ts";

const encoder = new TextEncoder();

function viewOf(...results: readonly Fields[]): LookupResultView {
  const bytes = lookupResponseMessage.encode({ results });
  return new LookupResultView().reset(bytes).addResponse();
}

/** The metadata of a record with these entries. */
function metadataOf(entries: Uint8Array | undefined): unknown {
  return (recordMessage.decode(entries!) as { metadata: unknown }).metadata;
}

Deno.test("LookupResultView returns the results as metadata with the prefix", () => {
  const view = viewOf(
    { originalId: { sequenceNumber: 7 }, status: LookupStatus.Found },
    {
      originalId: { sequenceNumber: 8 },
      status: LookupStatus.Found,
      lookupData: {
        city: encoder.encode("Łódź"),
        state: new Uint8Array(0),
      },
    },
    { originalId: { sequenceNumber: 9 }, status: LookupStatus.NotFound },
    { originalId: { sequenceNumber: 10 }, notTried: true },
  );
  assertEquals(view.notTried.slice(0, 4), [false, false, false, true]);
  assertEquals(view.statuses.slice(0, 3), [
    LookupStatus.Found,
    LookupStatus.Found,
    LookupStatus.NotFound,
  ]);
  assertEquals(view.ids.sequence(1), 8n);
  assertEquals(view.metadata(0, "x."), new Uint8Array(0));
  assertEquals(metadataOf(view.metadata(1, "air.")), {
    "air.city": "Łódź",
    "air.state": "",
  });
  assertEquals(view.metadata(2, ""), new Uint8Array(0));
});

Deno.test("LookupResultView returns nothing if a value is not text", () => {
  const view = viewOf({
    status: LookupStatus.Found,
    lookupData: { good: encoder.encode("a"), bad: Uint8Array.of(0xff) },
  });
  assertEquals(view.metadata(0, ""), undefined);
});

Deno.test("LookupResultView forgets everything at the next use, and refuses truncated bytes", () => {
  const view = viewOf({
    status: LookupStatus.Found,
    lookupData: { city: encoder.encode("a") },
  });
  const bytes = lookupResponseMessage.encode({ results: [{}] });
  view.reset(bytes).addResponse();
  assertEquals([view.count, view.statuses[0]], [1, 0 as LookupStatus]);
  assertEquals(view.metadata(0, ""), new Uint8Array(0));
  const whole = lookupResponseMessage.encode({
    results: [{ lookupData: { city: encoder.encode("abc") } }],
  });
  for (let length = 1; length < whole.length; length++) {
    assertThrows(
      () => view.reset(whole.subarray(0, length)).addResponse(),
      WireError,
    );
  }
});
