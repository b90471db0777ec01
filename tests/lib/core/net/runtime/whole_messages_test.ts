import { Buffer } from "node:buffer";
import { assertEquals, assertStrictEquals, assertThrows } from "@std/assert";
import { StreamDecoder } from "@grpc/grpc-js/build/src/stream-decoder.js";
import { installWholeMessages } from "../../../../../lib/core/net/runtime/whole_messages.ts";
import { grpcMessage } from "../../../../fixtures/net/http2_ends.ts";

installWholeMessages();
const message = (length: number): Buffer => Buffer.from(grpcMessage(length));

Deno.test("installWholeMessages() returns a single complete message without a copy, and assembles all others", () => {
  const decoder = new StreamDecoder(10);
  const one = message(10);
  assertStrictEquals(decoder.write(one)[0], one);
  const two = Buffer.concat([one, message(3)]);
  assertEquals(decoder.write(two), [one, message(3)]);
  assertEquals(decoder.write(one.subarray(0, 5)), []);
  // This looks like a message, but is the middle of one.
  const inner = message(5);
  assertEquals(decoder.write(inner), [
    Buffer.concat([one.subarray(0, 5), inner]),
  ]);
  assertThrows(() => decoder.write(message(11)), Error, "larger than max");
});
