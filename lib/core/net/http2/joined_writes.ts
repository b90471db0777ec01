/**
 * Copies pieces into reused buffers, and gives a socket one buffer at a time.
 *
 * For example, with writes of 48 KiB, a message of 100 KiB leaves in three writes. Each begins when the socket has
 * ended the one before it. A ping that is added meanwhile shares the third write with the message's last 4 KiB.
 */
import type { Writable } from "node:stream";
import { joinBuffersKept, joinedBytesMax } from "../limits.ts";

/** Free buffers, shared by all connections. */
const free: Uint8Array[] = [];

/** Pieces that wait, and the position of their first byte that is not copied. */
interface Waiting {
  readonly pieces: readonly Uint8Array[];
  readonly done: () => void;
  index: number;
  offset: number;
}

export class JoinedWrites {
  readonly #socket: Writable;
  readonly #writeBytes: number;
  readonly #waiting: Waiting[] = [];
  #openWrites = 0;

  /** `writeBytes` is at most `joinedBytesMax`. */
  constructor(socket: Writable, writeBytes: number) {
    this.#socket = socket;
    this.#writeBytes = writeBytes;
  }

  /** The pieces must not change until `done` is called. It is also called if the socket fails. */
  add(pieces: readonly Uint8Array[], done: () => void): void {
    this.#waiting.push({ pieces, done, index: 0, offset: 0 });
    this.#continue();
  }

  /** Gives the socket all that waits, so that another write or the end can follow. */
  flush(): void {
    while (this.#waiting.length > 0) this.#write();
  }

  #continue(): void {
    if (this.#openWrites === 0 && this.#waiting.length > 0) this.#write();
  }

  #write(): void {
    const buffer = free.pop() ?? new Uint8Array(joinedBytesMax);
    let size = 0, count = 0;
    for (const each of this.#waiting) {
      size = this.#copy(each, buffer, size);
      if (each.index < each.pieces.length) break;
      count++;
    }
    const copied = this.#waiting.splice(0, count);
    this.#openWrites++;
    this.#socket.write(buffer.subarray(0, size), () => {
      this.#openWrites--;
      if (free.length < joinBuffersKept) free.push(buffer);
      for (const { done } of copied) done();
      this.#continue();
    });
  }

  /** Copies what fits behind `start`, and returns the end in `buffer`. */
  #copy(from: Waiting, buffer: Uint8Array, start: number): number {
    let at = start;
    for (; from.index < from.pieces.length; from.index++, from.offset = 0) {
      const piece = from.pieces[from.index]!;
      const end = Math.min(piece.length, from.offset + this.#writeBytes - at);
      const size = end - from.offset;
      const isWhole = size === piece.length;
      buffer.set(isWhole ? piece : piece.subarray(from.offset, end), at);
      at += size;
      from.offset = end;
      if (end < piece.length) break;
    }
    return at;
  }
}
