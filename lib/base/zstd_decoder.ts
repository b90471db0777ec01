/**
 * Reads Zstandard. The runtime's own functions are not safe for that: they stop after the first frame,
 * accept data that is cut off, and their stream can throw where no caller can catch it. So this file
 * drives the runtime's decoder itself.
 */
import { createZstdDecompress } from "node:zlib";
import { messageOf } from "./errors.ts";
import { sameBytes } from "./same_bytes.ts";

/** Bytes that the decoder of Zstandard yields at a time. */
const zstdChunkBytes = 64 * 1024;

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
  readonly #out = new Uint8Array(zstdChunkBytes);
  readonly #damaged: (message: string) => Error;

  /** `damaged` makes the error for bytes that cannot be decoded. */
  constructor(damaged: (message: string) => Error) {
    this.#damaged = (reason) => damaged(`the zstd data is damaged: ${reason}`);
  }

  /** Each chunk is valid until the next one. */
  *push(bytes: Uint8Array): Generator<Uint8Array> {
    const { _handle: handle, _writeState: state } = this.#engine;
    const out = this.#out;
    for (let left = bytes.length, room = 0; left > 0 || room === 0;) {
      try {
        const at = bytes.length - left;
        handle.writeSync(0, bytes, at, left, out, 0, out.length);
      } catch (error) {
        throw this.#damaged(messageOf(error).replace(/^Zstd.*?: /, ""));
      }
      if (state[0] === out.length && state[1] === left && left > 0) {
        throw this.#damaged("it cannot be decoded");
      }
      room = state[0]!, left = state[1]!;
      if (room < out.length) yield out.subarray(0, out.length - room);
    }
  }

  /** Throws unless the input has ended with a whole frame. */
  finish(): void {
    try {
      const [chunk] = this.push(probe);
      if (chunk && sameBytes(chunk, probeContent)) return;
    } catch { /* The probe has continued an open frame. */ }
    throw this.#damaged("unexpected end of file");
  }

  [Symbol.dispose](): void {
    this.#engine.close();
  }
}
