import { assert, assertEquals, assertThrows } from "@std/assert";
import { sharedBlockBytes } from "../../clients/limits.ts";
import { withPayload } from "../../clients/records.ts";

const payloadOf = (json: unknown) => withPayload({ json }).payload!;
const parsed = (bytes: Uint8Array) =>
  JSON.parse(new TextDecoder().decode(bytes));

Deno.test("payloads of all sizes keep their bytes, and hold at most one block", () => {
  const texts = Array.from(
    { length: 300 },
    (_, n) => `é${n}`.repeat(n ** 3 % (n % 9 ? 50 : 5_000)),
  );
  const payloads = texts.map(payloadOf);
  assertEquals(payloads.map(parsed), texts);
  for (const { buffer, length } of payloads) {
    assert(buffer.byteLength <= Math.max(sharedBlockBytes, length));
  }
});

Deno.test("a payload is whole after an error, a transfer, and a toJSON that makes another", () => {
  assertThrows(() => payloadOf([1, NaN]));
  (payloadOf(1).buffer as ArrayBuffer).transfer();
  const inner = { toJSON: () => parsed(payloadOf("inner")) };
  assertEquals(parsed(payloadOf([1, inner, 2])), [1, "inner", 2]);
});
