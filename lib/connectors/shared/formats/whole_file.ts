/** Reads the rows of a complete file or object, which may be compressed. */
import { Buffer } from "node:buffer";
import { compressionOf, magicBytes } from "./compression.ts";
import { ContentChunks, type ReadAt } from "./content_chunks.ts";
import type { Reached } from "./row.ts";
import type { RowReader } from "./row_reader.ts";

export type { ReadAt };

const mayBeMagic = /^(..|28b5(2f)?|5.2a(4d)?)$/;

/**
 * Reads in steps. After each step the caller can take rows from the reader's output, and it must if
 * the output is full. Positions in a compressed file count the decompressed bytes.
 * Throws DamagedFile for damaged compressed data, and for a binary file.
 */
export async function* readWholeFile(
  reader: RowReader,
  readAt: ReadAt,
  reached?: Reached,
): AsyncGenerator<void> {
  let bytes = await readAt(0);
  // A pipe can deliver the bytes that announce a compression one by one. Text need not wait for them.
  while (
    bytes.length < reader.firstBytesMin ||
    bytes.length < magicBytes && mayBeMagic.test(bytes.toHex())
  ) {
    const more = await readAt(bytes.length);
    if (more.length === 0) break;
    bytes = Buffer.concat([bytes, more]);
  }
  await using content = new ContentChunks(
    (byte) => byte === 0 ? bytes : readAt(byte),
    compressionOf(bytes),
    reader.firstBytesMin,
  );
  const report = () => reached?.(reader.nextByte * content.packing.ratio);
  for (;;) {
    const byte = reader.nextByte;
    const chunk = await content.at(byte, reader.keptByte);
    report();
    if (chunk === undefined) {
      yield reader.finish();
      report();
      if (reader.nextByte >= byte) return;
    } else {
      if (byte === 0) reader.requireText(chunk.bytes);
      for (const _ of reader.steps(chunk.bytes, chunk.start)) yield report();
    }
  }
}
