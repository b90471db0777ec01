/** Reads and writes gzip and zstd. zlib is loaded on first use, because it adds to the memory of each Worker. */
import { messageOf } from "../base/errors.ts";
import { nextTurn } from "../base/pause.ts";
import { ByteWriter } from "../data/byte_writer.ts";
import { type Compression, DamagedFile } from "./format.ts";
import { readChunkBytes, zstdFrameBytes } from "./limits.ts";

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
  const { zstdFrame } = await import("./zstd.ts");
  const out = new ByteWriter();
  for (let at = 0;; await nextTurn()) {
    out.raw(zstdFrame(bytes.subarray(at, at += zstdFrameBytes)));
    if (at >= bytes.length) return out.written;
  }
}

/** Throws DamagedFile, also if the data is cut off. */
export async function* decompressed(
  chunks: AsyncIterable<Uint8Array>,
  compression: Compression,
): AsyncGenerator<Uint8Array> {
  if (compression === "gzip") return yield* gunzipped(chunks);
  using decoder = (await import("./zstd.ts")).zstdDecoder();
  for await (const packed of chunks) {
    for (const chunk of decoder.push(packed)) {
      yield chunk.slice();
      await nextTurn();
    }
  }
  decoder.finish();
}

async function* gunzipped(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const { pipeline, Readable } = await import("node:stream");
  const { createGunzip } = await import("node:zlib");
  try {
    // Unlike DecompressionStream, zlib reads files with several members, as log shippers write them.
    yield* pipeline(
      Readable.from(chunks, { objectMode: false }),
      createGunzip({ chunkSize: readChunkBytes }),
      () => {},
    );
  } catch (error) {
    if (!String(Object(error).code).startsWith("Z_")) throw error;
    throw new DamagedFile(`the gzip data is damaged: ${messageOf(error)}`);
  }
}
