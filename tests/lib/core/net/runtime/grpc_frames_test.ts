import { assert, assertEquals, assertRejects } from "@std/assert";
import { CompressionFilterFactory } from "@grpc/grpc-js/build/src/compression-filter.js";
import { takeMessage } from "../../../../../lib/base/byte_pool.ts";
import {
  framed,
  frameWritten,
  watchFrames,
} from "../../../../../lib/core/net/runtime/grpc_frames.ts";
import { bufferOf } from "../../../../../lib/core/net/runtime/message_stream.ts";
import { releaseBytes } from "../../../../../lib/core/net/runtime/release_bytes.ts";

watchFrames();

async function filtered(
  request: Uint8Array,
  options: Readonly<Record<string, number>> = {},
): Promise<Uint8Array> {
  const filter = new CompressionFilterFactory(undefined!, {
    "grpc.enable_retries": 0,
    ...options,
  }).createFilter();
  const sent = Promise.resolve({ message: bufferOf(request) });
  return (await filter.sendMessage(sent)).message;
}

Deno.test("framed() sends a request without a copy, and keeps it if its call ends before it is written", () => {
  const request = takeMessage(0x1_0203).fill(9);
  const [first, retry] = [framed(request), framed(request)];
  assert(first.buffer === request.buffer);
  frameWritten(first);
  frameWritten(first);
  releaseBytes(request);
  assertEquals([...retry.subarray(0, 6)], [0, 0, 1, 2, 3, 9]);
  frameWritten(retry);
  assertEquals(request.length, 0x1_0203);
  releaseBytes(request);
  assertEquals(request.length, 0);
});

Deno.test("watchFrames() leaves compression, the size limit and retries to grpc-js", async () => {
  const request = takeMessage(50_000).fill(9);
  const zipped = await filtered(request, {
    "grpc.default_compression_algorithm": 2,
  });
  assertEquals(zipped[0], 1);
  await assertRejects(() =>
    filtered(request, { "grpc.max_send_message_length": 49_999 })
  );
  const kept = await filtered(request, { "grpc.enable_retries": 1 });
  frameWritten(kept);
  releaseBytes(request);
  assertEquals(kept.length, 50_005);
});

Deno.test("framed() copies any other request, and frees the copy once it is written", () => {
  const request = new Uint8Array(0x1_0203).fill(9);
  const frame = framed(request);
  assertEquals([...frame.subarray(0, 6)], [0, 0, 1, 2, 3, 9]);
  frameWritten(frame);
  assertEquals([frame.length, request.length], [0, 0x1_0203]);
});
