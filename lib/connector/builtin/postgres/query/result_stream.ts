/**
 * A connection that passes the rows of a result on as the bytes that the server sent. It reads its socket
 * only while the rows are taken, so a result of any size needs little memory. The library only logs in.
 */
import { Buffer } from "node:buffer";
import { abortable } from "../../../../base/abortable.ts";
import { ByteWriter } from "../../../../data/byte_writer.ts";
import { PacedSocket } from "../../../connection/paced_socket.ts";
import { connect, disconnect, type Sql } from "../database.ts";
import type { ServerOptions } from "../definition.ts";
import { postgresReadAheadBytes } from "../limits.ts";
import { requestOf } from "../wire/request.ts";
import { errorOf } from "../wire/wal_stream.ts";

export interface ResultColumn {
  readonly name: string;
  readonly type: number;
  readonly modifier: number;
}

/** Gets a row that starts at `at` with the number of its values. The bytes are valid only during the call. */
export type RowTaker = (view: DataView, at: number) => void;

/** A frame starts with its type and its length. */
const headBytes = 5;
const frame = { row: 68, error: 69, columns: 84, ready: 90 };

export class ResultStream {
  /** The columns of the latest result. They are known before its first row. */
  columns: readonly ResultColumn[] = [];
  /** Grows with each read of the socket, and with each call. */
  steps = 0;
  /** True while a call waits for the server. */
  isWaiting = false;
  readonly #socket = new PacedSocket();
  readonly #sql: Sql;
  readonly #ending = new AbortController();
  readonly #received = new ByteWriter();
  /** The size of the frame at the start of `#received`, as far as it is known. */
  #needed = headBytes;
  #isOpen = false;
  #wakeReader: () => void = () => {};
  #wakeSocket: () => void = () => {};

  constructor(options: ServerOptions) {
    this.#sql = connect(options, {}, { transport: this.#socket });
  }

  /** Aborts with the reason why the connection has ended. */
  get ended(): AbortSignal {
    return this.#ending.signal;
  }

  async send(statement: string): Promise<void> {
    if (!this.#isOpen) await abortable(this.#open(), this.ended);
    this.#socket.write(requestOf(statement, [], "described"));
  }

  /** Passes on the rows that have arrived, or waits for some. Returns false at the end of the result. */
  async read(take: RowTaker): Promise<boolean> {
    const received = this.#received;
    this.steps++;
    while (received.length < this.#needed) {
      this.ended.throwIfAborted();
      this.isWaiting = true;
      await new Promise<void>((wake) => this.#wakeReader = wake);
      this.isWaiting = false;
    }
    const { view, bytes, length } = received;
    let at = 0, hasMore = true;
    for (this.#needed = headBytes; hasMore && length - at >= headBytes;) {
      const type = bytes[at], end = at + 1 + view.getUint32(at + 1);
      if (end > length) {
        this.#needed = end - at;
        break;
      }
      if (type === frame.row) take(view, at + headBytes);
      else hasMore = this.#note(type, bytes.subarray(at + headBytes, end));
      at = end;
    }
    bytes.copyWithin(0, at, length);
    received.length -= at;
    // One allocation for a large row.
    received.reserve(this.#needed - received.length);
    this.#wakeSocket();
    return hasMore;
  }

  /** The reader still gets the rows that have arrived, and then an error with this reason. */
  end(reason = "the server closed the connection"): void {
    this.#fail(new Error(reason));
    this.#socket.close();
  }

  close(): Promise<void> {
    this.end();
    return disconnect(this.#sql);
  }

  /** Returns false if the frame ends the result. */
  #note(type: number | undefined, body: Uint8Array): boolean {
    if (type === frame.error) throw errorOf(body);
    if (type === frame.columns) this.columns = columnsIn(body);
    return type !== frame.ready;
  }

  async #open(): Promise<void> {
    this.isWaiting = true;
    await this.#sql.unsafe("select");
    this.#isOpen = true;
    this.#socket.takeOver({
      data: (bytes) => {
        this.steps++;
        this.#received.raw(bytes);
        this.#wakeReader();
      },
      pace: () =>
        this.ended.aborted ||
          this.#received.length < Math.max(postgresReadAheadBytes, this.#needed)
          ? undefined
          : new Promise((wake) => this.#wakeSocket = wake),
      end: (error) =>
        this.#fail(error ?? new Error("the server closed the connection")),
    });
  }

  #fail(error: Error): void {
    this.#ending.abort(error);
    this.#wakeReader();
    this.#wakeSocket();
  }
}

/** Each column has its name and 18 bytes: table, number, type, size, modifier and format. */
function columnsIn(body: Uint8Array): ResultColumn[] {
  const bytes = Buffer.from(body);
  let at = 2;
  return Array.from({ length: bytes.readUint16BE() }, () => {
    const end = bytes.indexOf(0, at), name = bytes.toString("utf8", at, end);
    at = end + 19;
    const type = bytes.readUint32BE(end + 7);
    return { name, type, modifier: bytes.readInt32BE(end + 13) };
  });
}
