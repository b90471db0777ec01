import { assert, assertEquals } from "@std/assert";
import {
  endLoan,
  freeSpare,
  keepBuffer,
  keepSpare,
  lendWithPrefix,
  pooledBuffersMax,
  pooledBytesMax,
  returnBytes,
  takeBytes,
  takeMessage,
  takeSpare,
} from "../../../lib/base/byte_pool.ts";
import { pooledBytesMin } from "../../../lib/base/limits.ts";

Deno.test("returnBytes() empties old views, and the next user sees no old bytes outside its message", () => {
  const first = takeBytes(100_000).fill(7);
  const part = first.subarray(10, 20);
  returnBytes(first);
  returnBytes(first);
  assertEquals([first.length, part.length], [0, 0]);
  const whole = new Uint8Array(takeMessage(90_000).fill(0).buffer);
  assertEquals([whole.length, whole.includes(7)], [100_000, false]);
  assertEquals(takeBytes(90_000).buffer.byteLength, 90_000);
});

Deno.test("returnBytes() leaves parts of a message, and bytes that are not from the pool", () => {
  const bytes = takeBytes(50_000);
  returnBytes(bytes.subarray(6));
  returnBytes(bytes.subarray(0, -1));
  assertEquals(bytes.length, 50_000);
  assertEquals(returnBytes(new Uint8Array(50_000)), false);
});

Deno.test("takeBytes() does not use a large buffer for a small message", () => {
  returnBytes(takeBytes(400_000));
  assertEquals(takeBytes(300_000).buffer.byteLength, 300_000);
});

Deno.test("returnBytes() keeps a limited number of buffers and bytes", () => {
  for (
    const [size, kept] of [
      [pooledBytesMin, pooledBuffersMax],
      [pooledBytesMax / 4, 4],
    ] as const
  ) {
    const takeAll = () =>
      Array.from({ length: kept + 3 }, () => takeBytes(size));
    for (const bytes of takeAll()) returnBytes(bytes.fill(1, 9, 10));
    assertEquals(takeAll().filter((bytes) => bytes[9] === 1).length, kept);
  }
});

Deno.test("lendWithPrefix() keeps a message until all loans have ended", () => {
  const message = takeMessage(50_000);
  for (const lent of [lendWithPrefix(message), lendWithPrefix(message)]) {
    returnBytes(message);
    assert(lent?.length === 50_005);
    endLoan(lent);
  }
  returnBytes(message);
  assertEquals(message.length, 0);
});

Deno.test("lendWithPrefix() lends only whole messages with room for a prefix", () => {
  for (
    const bytes of [
      takeBytes(50_000).subarray(5),
      takeMessage(50_000).subarray(1),
      takeMessage(50_000).subarray(0, -1),
      new Uint8Array(50_000).subarray(5),
    ]
  ) {
    assertEquals(lendWithPrefix(bytes), undefined);
  }
});

Deno.test("keepBuffer() reuses a buffer that has come from another thread", () => {
  const sent = takeMessage(300_000).buffer as ArrayBuffer;
  const back = structuredClone(sent, { transfer: [sent] });
  keepBuffer(back);
  assertEquals(back.byteLength, 0);
  assertEquals(takeMessage(290_000).buffer.byteLength, 300_005);
});

Deno.test("keepBuffer() frees a buffer that is larger than the pool, and keeps the others", () => {
  const large = new ArrayBuffer(pooledBytesMax + 1);
  keepBuffer(new ArrayBuffer(700_000));
  keepBuffer(large);
  assertEquals(large.byteLength, 0);
  assertEquals(takeBytes(690_000).buffer.byteLength, 700_000);
});

Deno.test("takeSpare() gives a large buffer to one next message, if it fits and was not freed", () => {
  const size = 2 * pooledBytesMax;
  const keep = (): void => {
    const bytes = takeSpare(size).fill(1, 0, 1);
    keepSpare(bytes.buffer as ArrayBuffer);
    assertEquals(bytes.length, 0);
  };
  keep();
  assertEquals([takeSpare(size + 9)[0], takeSpare(size)[0]], [1, 0]);
  keep();
  assertEquals(takeSpare(2 * size).length, 2 * size);
  keep();
  freeSpare();
  assertEquals(takeSpare(size)[0], 0);
});
