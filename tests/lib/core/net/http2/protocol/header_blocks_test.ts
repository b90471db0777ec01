import { assertEquals, assertThrows } from "@std/assert";
import { headerListBytesMax } from "../../../../../../lib/core/net/limits.ts";
import { HpackEncoder } from "../../../../../../lib/core/net/http2/hpack/encoder.ts";
import {
  ConnectionError,
  errorCodes,
} from "../../../../../../lib/core/net/http2/protocol/codes.ts";
import {
  headerBlockFramesMax,
  HeaderBlocks,
} from "../../../../../../lib/core/net/http2/protocol/header_blocks.ts";

const fields = [":method", "POST", "a", "b"];
const block = (): Uint8Array => new HpackEncoder().encode(fields).slice();
const endHeaders = 4;

Deno.test("HeaderBlocks decodes a block in one frame, with padding and priority removed", () => {
  const expected = { streamId: 3, isEnd: true, fields, fault: undefined };
  assertEquals(new HeaderBlocks().begin(3, endHeaders | 1, block()), expected);
  const padded = Uint8Array.of(2, 0, 0, 0, 9, 1, ...block(), 0, 0);
  const flags = endHeaders | 1 | 8 | 32;
  assertEquals(new HeaderBlocks().begin(3, flags, padded), expected);
  assertThrows(
    () => new HeaderBlocks().begin(3, endHeaders | 8, Uint8Array.of(9, 1)),
    ConnectionError,
    "padding",
  );
});

Deno.test("HeaderBlocks decodes a block in several frames", () => {
  const blocks = new HeaderBlocks();
  const bytes = block();
  assertEquals(blocks.begin(5, 0, bytes.subarray(0, 2)), undefined);
  assertEquals(blocks.openStreamId, 5);
  assertEquals(blocks.continue(0, bytes.subarray(2, 3)), undefined);
  const { fields: found } = blocks.continue(endHeaders, bytes.subarray(3))!;
  assertEquals([found, blocks.openStreamId], [fields, 0]);
});

Deno.test("HeaderBlocks limits the frames of a block before it decodes them", () => {
  const blocks = new HeaderBlocks();
  blocks.begin(1, 0, new Uint8Array(0));
  const error = assertThrows(() => {
    for (let i = 0; i < headerBlockFramesMax; i++) {
      blocks.continue(0, new Uint8Array(0));
    }
  }, ConnectionError);
  assertEquals((error as ConnectionError).code, errorCodes.enhanceYourCalm);
});

Deno.test("HeaderBlocks resets the stream if its decoded headers are too large, and reads the next block", () => {
  const blocks = new HeaderBlocks();
  const encoder = new HpackEncoder();
  const large = encoder.encode(["a", "x".repeat(headerListBytesMax)]);
  const { fault } = blocks.begin(1, endHeaders, large)!;
  assertEquals(fault?.code, errorCodes.enhanceYourCalm);
  const next = blocks.begin(3, endHeaders, encoder.encode(fields))!;
  assertEquals([next.fields, next.fault], [fields, undefined]);
});
