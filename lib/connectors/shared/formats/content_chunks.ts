/**
 * The chunks of a file's content, unpacked. A reader can go back to a line whose quote was stray. The
 * recent chunks stay in memory for that, because a compressed file must otherwise be unpacked from its start.
 */
import { Buffer } from "node:buffer";
import { decompressed, type Packing } from "./compression.ts";
import type { Compression } from "./format.ts";
import { keptContentBytesMax } from "./limits.ts";

/** Returns some bytes from this position on, and none at the end. The caller may keep them. */
export type ReadAt = (byte: number) => Uint8Array | Promise<Uint8Array>;

export interface Chunk {
  readonly bytes: Uint8Array;
  readonly start: number;
}

export class ContentChunks implements AsyncDisposable {
  readonly packing: Packing = { ratio: 1 };
  readonly #readAt: ReadAt;
  readonly #compression: Compression | undefined;
  readonly #firstBytesMin: number;
  /** In the order of their positions. */
  #kept: Chunk[] = [];
  #unpacked: AsyncGenerator<Uint8Array> | undefined;
  /** The position after the last chunk that was read. */
  #end = 0;

  /** The first unpacked chunk has `firstBytesMin` bytes, if the content has so many. */
  constructor(
    readAt: ReadAt,
    compression: Compression | undefined,
    firstBytesMin = 0,
  ) {
    this.#firstBytesMin = firstBytesMin;
    this.#readAt = readAt;
    this.#compression = compression;
  }

  /** The chunk that has this position, or undefined at the end. Chunks before `keptByte` are dropped. */
  async at(byte: number, keptByte: number): Promise<Chunk | undefined> {
    const kept = this.#kept;
    const from = Math.max(keptByte, byte - keptContentBytesMax);
    while (kept.length > 0 && endOf(kept[0]!) <= from) kept.shift();
    if (byte < this.#end) {
      const found = kept.find((each) =>
        each.start <= byte && byte < endOf(each)
      );
      if (found) return found;
      await this[Symbol.asyncDispose]();
    }
    const chunk = this.#compression
      ? await this.#unpack(byte, this.#compression)
      : { bytes: await this.#readAt(byte), start: byte };
    if (!chunk?.bytes.length) return undefined;
    this.#kept.push(chunk);
    this.#end = endOf(chunk);
    return chunk;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#unpacked?.return(undefined);
    [this.#unpacked, this.#kept, this.#end] = [undefined, [], 0];
  }

  async #unpack(
    byte: number,
    compression: Compression,
  ): Promise<Chunk | undefined> {
    this.#unpacked ??= withLargeFirst(
      decompressed(this.#packed(), compression, this.packing),
      this.#firstBytesMin,
    );
    for (;;) {
      const { done, value: bytes } = await this.#unpacked.next();
      if (done) return undefined;
      const start = this.#end;
      if ((this.#end += bytes.length) > byte) return { bytes, start };
    }
  }

  async *#packed(): AsyncGenerator<Uint8Array> {
    for (let at = 0;;) {
      const bytes = await this.#readAt(at);
      if (bytes.length === 0) return;
      yield bytes;
      at += bytes.length;
    }
  }
}

async function* withLargeFirst(
  chunks: AsyncIterable<Uint8Array>,
  bytesMin: number,
): AsyncGenerator<Uint8Array> {
  const first: Uint8Array[] = [];
  let size = 0;
  try {
    for await (const chunk of chunks) {
      if (size >= bytesMin) yield chunk;
      else {
        first.push(chunk);
        size += chunk.length;
        if (size >= bytesMin) yield Buffer.concat(first.splice(0));
      }
    }
  } finally {
    // The rows before a damage still arrive.
    if (first.length > 0) yield Buffer.concat(first);
  }
}

function endOf({ bytes, start }: Chunk): number {
  return start + bytes.length;
}
