// Pure
/** The frames of PostgreSQL's protocol, for the connections that handle its bytes without the library. */
import { Buffer } from "node:buffer";
import postgres from "postgres";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { socketReadBytes } from "../../shared/connection/limits.ts";
import { postgresReadAheadBytes } from "../limits.ts";

/** A frame starts with its type and its length. */
const headBytes = 5;

export const frame = {
  complete: 67,
  row: 68,
  error: 69,
  notice: 78,
  query: 81,
  columns: 84,
  ready: 90,
  copyDone: 99,
  copyData: 100,
} as const;

/** Collects the server's bytes, and passes over one frame after another. It makes no object for a frame. */
export class FrameReader {
  /** The body of the frame that was passed last, as positions in `view`. */
  start = 0;
  end = 0;
  /** The bytes that may wait before `isFull`. */
  aheadBytes = postgresReadAheadBytes;
  #received = new ByteWriter();

  /** Valid until bytes are added or dropped. */
  get view(): DataView {
    return this.#received.view;
  }

  get body(): Uint8Array {
    return this.#received.bytes.subarray(this.start, this.end);
  }

  /** The type of the next frame, as soon as its head has arrived. */
  get nextType(): number | undefined {
    const { bytes, length } = this.#received;
    return length - this.end < headBytes ? undefined : bytes[this.end];
  }

  /** Where the next frame ends, or its head if that has not arrived. */
  get nextEnd(): number {
    const { view, length } = this.#received, at = this.end;
    return at +
      (length - at < headBytes ? headBytes : 1 + view.getUint32(at + 1));
  }

  get hasFrame(): boolean {
    return this.nextEnd <= this.#received.length;
  }

  /** The bytes after the frame that was passed last. */
  get waitingBytes(): number {
    return this.#received.length - this.end;
  }

  /** True if the socket should rest until frames are passed and dropped. */
  get isFull(): boolean {
    return this.waitingBytes >= this.aheadBytes && this.hasFrame;
  }

  add(bytes: Uint8Array): void {
    const received = this.#received.raw(bytes);
    const missing = this.nextEnd - received.length;
    // One allocation for a large frame, with room for the start of the next.
    if (missing > postgresReadAheadBytes) {
      received.reserve(missing + socketReadBytes);
    }
  }

  /** Passes the next frame, which must have arrived, and returns its type. */
  next(): number {
    const { view } = this.#received, at = this.end;
    this.start = at + headBytes;
    this.end = at + 1 + view.getUint32(at + 1);
    return view.getUint8(at);
  }

  /** Forgets the frames that were passed. The memory of a very large one is not kept. */
  drop(): void {
    const received = this.#received;
    if (this.end > 4 * this.aheadBytes) return this.take().free();
    received.bytes.copyWithin(0, this.end, received.length);
    received.length -= this.end;
    this.start = this.end = 0;
  }

  /** Gives away the memory with the frames that were passed, and goes on in `spare`. */
  take(spare: ByteWriter = new ByteWriter()): ByteWriter {
    const taken = this.#received;
    spare.length = 0;
    this.#received = spare.raw(taken.written.subarray(this.end));
    taken.length = this.end;
    this.start = this.end = 0;
    return taken;
  }
}

export function headOf(type: number, bodyBytes: number): Uint8Array {
  const head = Buffer.alloc(headBytes, type);
  head.writeUint32BE(4 + bodyBytes, 1);
  return head;
}

export function frameOf(type: number, body: Uint8Array): Uint8Array {
  return Buffer.concat([headOf(type, body.length), body]);
}

/** Each field of an error or notice is a letter, a text and a zero byte. */
export function errorOf(body: Uint8Array): postgres.PostgresError {
  const fields = new TextDecoder().decode(body).split("\0");
  const field = (letter: string): string =>
    fields.find((text) => text[0] === letter)?.slice(1) ?? "";
  return new postgres.PostgresError({
    code: field("C"),
    message: field("M"),
    detail: field("D"),
    routine: field("R"),
  });
}
