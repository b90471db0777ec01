/**
 * A connection that passes the rows of a result on as the bytes that the server sent. It reads its socket
 * only while the rows are taken, so a result of any size needs little memory. The library only logs in.
 */
import { Buffer } from "node:buffer";
import { inTime } from "../../../../base/pause.ts";
import { ByteWriter } from "../../../../data/byte_writer.ts";
import { connect, disconnect, type Sql } from "../database.ts";
import type { ServerOptions } from "../definition.ts";
import { postgresQuerySilenceMs, postgresReadAheadBytes } from "../limits.ts";
import { ReplicationSocket } from "../replication_socket.ts";
import { requestOf } from "../request.ts";
import { errorOf } from "../wal_stream.ts";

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
  readonly #socket = new ReplicationSocket();
  readonly #sql: Sql;
  readonly #onSilence: (count: number) => Promise<void>;
  readonly #received = new ByteWriter();
  /** The size of the frame at the start of `#received`, as far as it is known. */
  #needed = headBytes;
  #isOpen = false;
  #error: Error | undefined;
  #wakeReader: () => void = () => {};
  #wakeSocket: () => void = () => {};

  /** `onSilence` is called after each `postgresQuerySilenceMs` without a byte, and throws to give up. */
  constructor(
    options: ServerOptions,
    onSilence: (count: number) => Promise<void>,
  ) {
    this.#sql = connect(options, {}, this.#socket);
    this.#onSilence = onSilence;
  }

  async send(statement: string): Promise<void> {
    if (!this.#isOpen) await this.#open();
    this.#socket.write(requestOf(statement, [], "described"));
  }

  /** Passes on the rows that have arrived, or waits for some. Returns false at the end of the result. */
  async read(take: RowTaker): Promise<boolean> {
    const received = this.#received;
    for (let silences = 0; received.length < this.#needed;) {
      if (this.#error) throw this.#error;
      const woken = new Promise<true>((wake) =>
        this.#wakeReader = () => wake(true)
      );
      this.#wakeSocket();
      if (await inTime(postgresQuerySilenceMs, woken)) silences = 0;
      else await this.#onSilence(++silences);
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

  close(): Promise<void> {
    this.#socket.close();
    return disconnect(this.#sql);
  }

  /** Returns false if the frame ends the result. */
  #note(type: number | undefined, body: Uint8Array): boolean {
    if (type === frame.error) throw errorOf(body);
    if (type === frame.columns) this.columns = columnsIn(body);
    return type !== frame.ready;
  }

  async #open(): Promise<void> {
    await this.#sql.unsafe("select");
    this.#isOpen = true;
    this.#socket.takeOver({
      data: (bytes) => {
        this.#received.raw(bytes);
        this.#wakeReader();
      },
      pace: () =>
        this.#received.length <
            Math.max(postgresReadAheadBytes, this.#needed) ||
          this.#error
          ? undefined
          : new Promise((wake) => this.#wakeSocket = wake),
      end: (error) => {
        this.#error ??= error ?? new Error("the server closed the connection");
        this.#wakeReader();
        this.#wakeSocket();
      },
    });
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
