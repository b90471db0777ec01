import type { Buffer } from "node:buffer";
import { assertEquals } from "@std/assert";
import { seededRandom } from "../../../../../fixtures/seeded_random.ts";
import {
  assembledMessageBytesMax,
  MessageAssembler,
} from "../../../../../../lib/core/net/http2/protocol/message_assembler.ts";
import { grpcMessage } from "../../../../../fixtures/net/http2_ends.ts";
import { concat } from "../../../../../fixtures/net/http2_frames.ts";
import { below } from "../../../../../fixtures/wire/mutations.ts";

/** The output for `bytes` in pieces of at most `most`. */
function assembled(bytes: Uint8Array, most: number): Buffer[] {
  const found: Buffer[] = [];
  const assembler = new MessageAssembler();
  const random = seededRandom(most);
  for (let at = 0; at < bytes.length;) {
    const end = Math.min(bytes.length, at + 1 + below(most, random));
    assembler.take(bytes, at, end, { onData: (data) => found.push(data) });
    at = end;
  }
  return found;
}

Deno.test("MessageAssembler returns each message as one buffer, however it arrives", () => {
  const messages = [0, 1, 300, 0, 70_000, 5_000].map(grpcMessage);
  const bytes = concat(...messages);
  for (const most of [1, 7, 1_000, 16_384, bytes.length]) {
    const found = assembled(bytes, most);
    assertEquals(found.length, messages.length);
    found.forEach((data, i) => assertEquals(data.compare(messages[i]!), 0));
  }
});

Deno.test("MessageAssembler passes on a large message in pieces, and continues with the next", () => {
  const large = grpcMessage(assembledMessageBytesMax + 1);
  const bytes = concat(large, grpcMessage(3));
  const found = assembled(bytes, 500_000);
  assertEquals(found[0]!.length, 5);
  assertEquals(found.at(-1)!.compare(grpcMessage(3)), 0);
  assertEquals(concat(...found).length, bytes.length);
});

Deno.test("MessageAssembler allocates no memory for a length alone", () => {
  const assembler = new MessageAssembler();
  const prefix = grpcMessage(assembledMessageBytesMax).subarray(0, 6);
  const before = Deno.memoryUsage().external;
  const held = Array.from({ length: 100 }, () => {
    const one = new MessageAssembler();
    one.take(prefix, 0, prefix.length, { onData: () => {} });
    return one;
  });
  const used = Deno.memoryUsage().external - before;
  assertEquals([held.length, used < assembledMessageBytesMax], [100, true]);
  assembler.take(prefix, 0, 0, { onData: () => {} });
});
