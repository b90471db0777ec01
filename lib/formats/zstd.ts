/**
 * Reads and writes Zstandard. The runtime's own functions are not safe for reading: they stop after the
 * first frame, accept data that is cut off, and their stream can throw where no caller can catch it.
 * So this file drives the runtime's decoder itself.
 */
import { constants, createZstdDecompress, zstdCompressSync } from "node:zlib";
import { messageOf } from "../base/errors.ts";
import { sameBytes } from "../base/same_bytes.ts";
import { ByteWriter } from "../data/byte_writer.ts";
import { DamagedFile } from "./format.ts";
import { readChunkBytes, zstdLevel } from "./limits.ts";

/** One frame. */
export function zstdFrame(bytes: Uint8Array, hasChecksum = true): Uint8Array {
  return zstdCompressSync(bytes, {
    chunkSize: readChunkBytes,
    params: {
      [constants.ZSTD_c_compressionLevel]: zstdLevel,
      [constants.ZSTD_c_checksumFlag]: Number(hasChecksum),
    },
  });
}

/** Throws DamagedFile, or the RangeError of zlib if the result is larger than `bytesMax`. */
export function unzstd(
  bytes: Uint8Array,
  bytesMax: number,
  expected = 256,
): Uint8Array {
  using decoder = new ZstdDecoder();
  const out = new ByteWriter(new Uint8Array(expected));
  for (const chunk of decoder.push(bytes)) {
    if (out.length + chunk.length > bytesMax) {
      const error = new RangeError(`it has more than ${bytesMax} bytes`);
      throw Object.assign(error, { code: "ERR_BUFFER_TOO_LARGE" });
    }
    out.raw(chunk);
  }
  decoder.finish();
  return out.written;
}

interface Engine {
  /** After a write: the room that is left in the output, and the bytes that are left of the input. */
  readonly _writeState: Uint32Array;
  readonly _handle: {
    writeSync(
      flush: number,
      ...ranges: [Uint8Array, number, number, Uint8Array, number, number]
    ): void;
  };
  close(): void;
}

/** A frame that gives 77 times the byte 0xc5, but only if it follows a whole frame. */
const probe = Uint8Array.fromHex("28b52ffd204d6b0200c5");
const probeContent = new Uint8Array(77).fill(0xc5);

export class ZstdDecoder implements Disposable {
  readonly #engine = createZstdDecompress() as unknown as Engine;
  readonly #out = new Uint8Array(readChunkBytes);

  /** Each chunk is valid until the next one. Throws DamagedFile. */
  *push(bytes: Uint8Array): Generator<Uint8Array> {
    const { _handle: handle, _writeState: state } = this.#engine;
    const out = this.#out;
    for (let left = bytes.length, room = 0; left > 0 || room === 0;) {
      try {
        const at = bytes.length - left;
        handle.writeSync(0, bytes, at, left, out, 0, out.length);
      } catch (error) {
        throw damaged(messageOf(error).replace(/^Zstd.*?: /, ""));
      }
      if (state[0] === out.length && state[1] === left && left > 0) {
        throw damaged("it cannot be decoded");
      }
      room = state[0]!, left = state[1]!;
      if (room < out.length) yield out.subarray(0, out.length - room);
    }
  }

  /** Throws DamagedFile unless the input has ended with a whole frame. */
  finish(): void {
    try {
      const [chunk] = this.push(probe);
      if (chunk && sameBytes(chunk, probeContent)) return;
    } catch (error) {
      if (!(error instanceof DamagedFile)) throw error;
    }
    throw damaged("unexpected end of file");
  }

  [Symbol.dispose](): void {
    this.#engine.close();
  }
}

function damaged(reason: string): DamagedFile {
  return new DamagedFile(`the zstd data is damaged: ${reason}`);
}
