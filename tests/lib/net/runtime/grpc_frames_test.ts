import { assert, assertEquals, assertRejects } from "@std/assert";
import { CompressionFilterFactory } from "@grpc/grpc-js/build/src/compression-filter.js";
import { takeMessage } from "../../../../lib/base/byte_pool.ts";
import {
  frameWritten,
  watchFrames,
} from "../../../../lib/net/runtime/grpc_frames.ts";
import { bufferOf } from "../../../../lib/net/runtime/message_stream.ts";
import { releaseBytes } from "../../../../lib/net/runtime/release_bytes.ts";

watchFrames();

async function framed(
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

Deno.test("watchFrames() sends a request without a copy, and keeps it if its call ends before it is written", async () => {
  const request = takeMessage(0x1_0203).fill(9);
  const [first, retry] = [await framed(request), await framed(request)];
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
  const zipped = await framed(request, {
    "grpc.default_compression_algorithm": 2,
  });
  assertEquals(zipped[0], 1);
  await assertRejects(() =>
    framed(request, { "grpc.max_send_message_length": 49_999 })
  );
  const kept = await framed(request, { "grpc.enable_retries": 1 });
  frameWritten(kept);
  releaseBytes(request);
  assertEquals(kept.length, 50_005);
});
