/** Reads the rows of a complete file or object, which may be compressed. */
import { Buffer } from "node:buffer";
import { compressionOf, decompressed, magicBytes } from "./compression.ts";
import type { RowReader } from "./row_reader.ts";

/** Returns some bytes from this position on, and none at the end. */
export type ReadAt = (byte: number) => Uint8Array | Promise<Uint8Array>;

const mayBeMagic = /^(..|28b5(2f)?|5.2a(4d)?)$/;

/**
 * Reads in steps. After each step the caller can take rows from the reader's output, and it must if
 * the output is full. Positions in a compressed file count the decompressed bytes.
 * Throws DamagedFile for damaged compressed data, and for a binary file.
 */
export async function* readWholeFile(
  reader: RowReader,
  readAt: ReadAt,
): AsyncGenerator<void> {
  let bytes = await readAt(0);
  // A pipe can deliver the bytes that announce a compression one by one. Text need not wait for them.
  while (bytes.length < magicBytes && mayBeMagic.test(bytes.toHex())) {
    const more = await readAt(bytes.length);
    if (more.length === 0) break;
    bytes = Buffer.concat([bytes, more]);
  }
  const compression = compressionOf(bytes);
  if (compression) {
    const chunks = decompressed(chunksFrom(bytes, readAt), compression);
    let start = 0;
    for await (const chunk of chunks) {
      if (start === 0) reader.requireText(chunk);
      yield* reader.steps(chunk, start);
      start += chunk.length;
    }
  } else {
    reader.requireText(bytes);
    for (; bytes.length > 0; bytes = await readAt(reader.nextByte)) {
      yield* reader.steps(bytes, reader.nextByte);
    }
  }
  yield reader.finish();
}

async function* chunksFrom(
  first: Uint8Array,
  readAt: ReadAt,
): AsyncGenerator<Uint8Array> {
  for (let at = 0, bytes = first; bytes.length > 0;) {
    yield bytes;
    bytes = await readAt(at += bytes.length);
  }
}
