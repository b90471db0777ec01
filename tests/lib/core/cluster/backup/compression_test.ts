import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import {
  compressed,
  decompressed,
} from "../../../../../lib/core/cluster/backup/compression.ts";
import { CompressionType } from "../../../../../proto/messages/backup.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import { allOf, inPieces } from "../../../../fixtures/store/backups.ts";

const bytes = new Uint8Array(1_000_000).map((_, at) => at % 251);
const { None, Gzip, Zstd } = CompressionType;

Deno.test("decompressed() reverses compressed() for every compression type", async () => {
  for (const form of [None, Gzip, Zstd]) {
    const small = await allOf(compressed(inPieces(bytes, 70_000), form));
    assertEquals(small.length < bytes.length / 10, form !== None);
    const back = await allOf(decompressed(inPieces(small, 10_000)));
    assertEquals(back, bytes);
  }
  assertEquals(
    await allOf(decompressed(inPieces(new Uint8Array(0)))),
    new Uint8Array(0),
  );
});

Deno.test("compressed() writes gzip that the runtime can read", async () => {
  const small = await allOf(compressed(inPieces(bytes), Gzip));
  const stream = ReadableStream.from([small as Uint8Array<ArrayBuffer>])
    .pipeThrough(new DecompressionStream("gzip"));
  assertEquals(await allOf(stream), bytes);
});

Deno.test("decompressed() fails with DATA_LOSS for damaged or truncated gzip", async () => {
  const small = await allOf(compressed(inPieces(bytes), Gzip));
  const damaged = small.slice();
  damaged[small.length >> 1]! ^= 0xff;
  for (const bad of [damaged, small.subarray(0, small.length >> 1)]) {
    await rejection(allOf(decompressed(inPieces(bad))), Code.DataLoss);
  }
});

Deno.test("decompressed() fails with DATA_LOSS for damaged or truncated Zstandard", async () => {
  const small = await allOf(compressed(inPieces(bytes), Zstd));
  const damaged = small.slice().fill(0xff, 6);
  for (const bad of [damaged, small.subarray(0, small.length >> 1)]) {
    await rejection(allOf(decompressed(inPieces(bad))), Code.DataLoss);
  }
});

Deno.test("compressed() and decompressed() pass on errors of their source", async () => {
  const broken = async function* () {
    yield await Promise.resolve(bytes);
    throw new TypeError("the source broke");
  };
  for (const form of [None, Gzip, Zstd]) {
    let reported = "";
    await allOf(compressed(broken(), form)).catch((e) => reported = e.message);
    assertEquals(reported, "the source broke");
  }
  const error = await rejection(
    (async () => await allOf(compressed(inPieces(bytes), 9 as never)))(),
    Code.InvalidArgument,
  );
  assert(error.message.includes("compression"), error.message);
});
