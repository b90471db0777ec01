/** Reads and writes gzip. zlib is loaded on first use, because it adds to the memory of each Worker. */
import { messageOf } from "../base/errors.ts";
import { DamagedFile } from "./format.ts";
import { readChunkBytes } from "./limits.ts";

export function isGzip(start: Uint8Array): boolean {
  return start[0] === 0x1f && start[1] === 0x8b;
}

/** Compresses in steps, so that other work of the thread goes on. */
export async function gzipped(bytes: Uint8Array): Promise<Uint8Array> {
  const { gzip } = await import("node:zlib");
  return new Promise((resolve, reject) =>
    gzip(
      bytes,
      { chunkSize: readChunkBytes },
      (error, result) => error ? reject(error) : resolve(result),
    )
  );
}

export async function* gunzipped(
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
