/** Reads the rows of a complete file or object, which may be compressed with gzip. */
import { pipeline, Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { messageOf } from "../base/errors.ts";
import { readChunkBytes } from "./limits.ts";
import type { Row } from "./row.ts";
import type { RowReader } from "./row_reader.ts";

/** Returns some bytes from this position on, and none at the end. */
export type ReadAt = (byte: number) => Uint8Array | Promise<Uint8Array>;

/** The rest of a file can never be read. */
export class DamagedFile extends Error {}

export function isGzip(start: Uint8Array): boolean {
  return start[0] === 0x1f && start[1] === 0x8b;
}

/** Positions in a compressed file count the decompressed bytes. */
export async function* rowsOfWholeFile(
  reader: RowReader,
  readAt: ReadAt,
): AsyncGenerator<readonly Row[]> {
  let bytes = await readAt(0);
  if (isGzip(bytes)) {
    let start = 0;
    for await (const chunk of gunzipped(bytes, readAt)) {
      yield* rowsOfChunk(reader, chunk, start);
      start += chunk.length;
    }
  } else {
    for (; bytes.length > 0; bytes = await readAt(reader.nextByte)) {
      yield* rowsOfChunk(reader, bytes, reader.nextByte);
    }
  }
  yield reader.finish();
}

function* rowsOfChunk(
  reader: RowReader,
  chunk: Uint8Array,
  start: number,
): Generator<readonly Row[]> {
  while (reader.nextByte < start + chunk.length) {
    const at = reader.nextByte - start;
    yield reader.push(chunk.subarray(at, at + readChunkBytes));
  }
}

async function* gunzipped(
  first: Uint8Array,
  readAt: ReadAt,
): AsyncGenerator<Uint8Array> {
  async function* compressed(): AsyncGenerator<Uint8Array> {
    for (let at = 0, bytes = first; bytes.length > 0;) {
      yield bytes;
      bytes = await readAt(at += bytes.length);
    }
  }
  try {
    // Unlike DecompressionStream, zlib reads files with several members, as log shippers write them.
    yield* pipeline(
      Readable.from(compressed(), { objectMode: false }),
      createGunzip({ chunkSize: readChunkBytes }),
      () => {},
    );
  } catch (error) {
    if (!String(Object(error).code).startsWith("Z_")) throw error;
    throw new DamagedFile(`the gzip data is damaged: ${messageOf(error)}`);
  }
}
