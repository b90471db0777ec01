/** Reads and writes gzip and zstd. zlib is loaded on first use, because it adds to the memory of each Worker. */
import { messageOf } from "../../../base/errors.ts";
import { nextTurn } from "../../../base/pause.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { type Compression, DamagedFile } from "./format.ts";
import { readChunkBytes } from "./limits.ts";

/** Bytes that are compressed into one frame of zstd. Other work of the thread runs between frames. */
const zstdFrameBytes = 16 * 1024 * 1024;
/** Bytes of zstd that are unpacked at a time. After each step, a run knows how well its input is compressed. */
const zstdStepBytes = 16 * 1024;

/** The number of bytes that `compressionOf` needs. */
export const magicBytes = 4;

export function compressionOf(start: Uint8Array): Compression | undefined {
  if (start[0] === 0x1f && start[1] === 0x8b) return "gzip";
  // A zstd file can begin with a frame that readers skip.
  return /^(28b52ffd|5.2a4d18)/.test(start.subarray(0, magicBytes).toHex())
    ? "zstd"
    : undefined;
}

/** Compresses in steps, so that other work of the thread goes on. */
export async function compressed(
  bytes: Uint8Array,
  compression: Compression,
): Promise<Uint8Array> {
  if (compression === "zstd") return await zstdFrames(bytes);
  const { gzip } = await import("node:zlib");
  return new Promise((resolve, reject) =>
    gzip(
      bytes,
      { chunkSize: readChunkBytes },
      (error, result) => error ? reject(error) : resolve(result),
    )
  );
}

async function zstdFrames(bytes: Uint8Array): Promise<Uint8Array> {
  const { freeFrame, zstdFrame } = await import("./zstd.ts");
  const out = new ByteWriter();
  for (let at = 0;; await nextTurn()) {
    const frame = zstdFrame(bytes.subarray(at, at += zstdFrameBytes));
    out.raw(frame);
    freeFrame(frame);
    if (at >= bytes.length) return out.written;
  }
}

export interface Packing {
  /** The stored bytes for each byte of the content so far. Zero while that is not known. */
  ratio: number;
}

/** Keeps `packing` up to date. Throws DamagedFile, also if the data is cut off. */
export async function* decompressed(
  chunks: AsyncIterable<Uint8Array>,
  compression: Compression,
  packing: Packing = { ratio: 0 },
): AsyncGenerator<Uint8Array> {
  packing.ratio = 0;
  if (compression === "gzip") return yield* gunzipped(chunks, packing);
  using decoder = (await import("./zstd.ts")).zstdDecoder();
  let taken = 0, made = 0;
  for await (const packed of chunks) {
    for (let at = 0; at < packed.length; at += zstdStepBytes) {
      const step = packed.subarray(at, at + zstdStepBytes), before = made;
      for (const chunk of decoder.push(step)) {
        made += chunk.length;
        yield chunk.slice();
        await nextTurn();
      }
      taken += step.length;
      if (made > before) packing.ratio = taken / made;
    }
  }
  decoder.finish();
}

async function* gunzipped(
  chunks: AsyncIterable<Uint8Array>,
  packing: Packing,
): AsyncGenerator<Uint8Array> {
  const { pipeline, Readable } = await import("node:stream");
  const { createGunzip } = await import("node:zlib");
  try {
    // Unlike DecompressionStream, zlib reads files with several members, as log shippers write them.
    const gunzip = pipeline(
      Readable.from(chunks, { objectMode: false }),
      createGunzip({ chunkSize: readChunkBytes }),
      () => {},
    );
    let made = 0;
    for await (const chunk of gunzip) {
      made += chunk.length;
      packing.ratio = gunzip.bytesWritten / (made + gunzip.readableLength);
      yield chunk;
    }
  } catch (error) {
    if (!String(Object(error).code).startsWith("Z_")) throw error;
    throw new DamagedFile(`the gzip data is damaged: ${messageOf(error)}`);
  }
}
