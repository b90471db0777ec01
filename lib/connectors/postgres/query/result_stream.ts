/**
 * A connection that passes the rows of a result on as the bytes that the server sent. It reads its socket
 * only while the rows are taken, so a result of any size needs little memory. The library only logs in.
 */
import { Buffer } from "node:buffer";
import { abortable } from "../../../base/abortable.ts";
import { pause } from "../../../base/pause.ts";
import { PacedSocket } from "../../shared/connection/paced_socket.ts";
import { connect, disconnect, type Sql } from "../database.ts";
import type { ServerOptions } from "../definition.ts";
import { postgresReadAheadBytes, postgresSmallReadBytes } from "../limits.ts";
import { errorOf, frame, FrameReader } from "../wire/frames.ts";
import { requestOf } from "../wire/request.ts";

/** Pause of a connection that reads ranges, after a small read of its socket. */
const postgresRangePauseMs = 2;

export interface ResultColumn {
  readonly name: string;
  readonly type: number;
  readonly modifier: number;
}

/** Gets a row that starts with the number of its values, or a line of COPY. The bytes are valid only during the call. */
export type RowTaker = (view: DataView, start: number, end: number) => void;

export class ResultStream {
  /** The columns of the latest result. They are known before its first row. */
  columns: readonly ResultColumn[] = [];
  /** Grows with each read of the socket, and with each call. */
  steps = 0;
  /** True while a call waits for the server. */
  isWaiting = false;
  /** The rows that were passed on. */
  rows = 0;
  readonly #socket = new PacedSocket();
  readonly #sql: Sql;
  readonly #ending = new AbortController();
  readonly #frames = new FrameReader();
  #isOpen = false;
  /** The error of a statement. All later reads fail with it. */
  #error: Error | undefined;
  #wakeReader: () => void = () => {};
  #wakeSocket: () => void = () => {};

  constructor(options: ServerOptions) {
    this.#sql = connect(options, {}, { transport: this.#socket });
  }

  /** Aborts with the reason why the connection has ended. */
  get ended(): AbortSignal {
    return this.#ending.signal;
  }

  /** The results come in order. Several statements must be in a transaction, because of poolers. */
  async send(...statements: readonly string[]): Promise<void> {
    if (!this.#isOpen) await abortable(this.#open(), this.ended);
    this.#socket.write(
      Buffer.concat(statements.map((it) => requestOf(it, [], "described"))),
    );
  }

  /** Passes on the rows that have arrived, or waits for some. Returns false at the end of the result. */
  async read(take: RowTaker): Promise<boolean> {
    if (this.#error) throw this.#error;
    const frames = this.#frames;
    this.steps++;
    while (!frames.hasFrame) {
      this.ended.throwIfAborted();
      this.isWaiting = true;
      await new Promise<void>((wake) => this.#wakeReader = wake);
      this.isWaiting = false;
    }
    let hasMore = true;
    const { view } = frames, last = frames.end + postgresReadAheadBytes;
    while (hasMore && frames.end < last && frames.hasFrame) {
      const type = frames.next();
      if (type === frame.row || type === frame.copyData) {
        take(view, frames.start, frames.end);
        this.rows++;
      } else if (type === frame.error) throw this.#error = errorOf(frames.body);
      else if (type === frame.columns) this.columns = columnsIn(frames.body);
      else hasMore = type !== frame.ready;
    }
    // A drop moves the bytes that wait.
    if (frames.end >= frames.waitingBytes) frames.drop();
    if (!frames.isFull) this.#wakeSocket();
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

  /** Lets more bytes wait for the reader. */
  readAhead(bytes: number): void {
    this.#frames.aheadBytes = bytes;
  }

  async #open(): Promise<void> {
    this.isWaiting = true;
    await this.#sql.reserve();
    this.#isOpen = true;
    this.#socket.takeOver({
      data: (bytes) => {
        this.steps++;
        this.#frames.add(bytes);
        this.#wakeReader();
      },
      pace: (size) => this.#pace(size),
      end: (error) =>
        this.#fail(error ?? new Error("the server closed the connection")),
    });
  }

  /** The server sends 8 KiB at a time. If other connections work meanwhile, its packets may collect in the kernel. */
  #pace(size: number): Promise<void> | undefined {
    const { isFull, aheadBytes } = this.#frames;
    if (this.ended.aborted) return undefined;
    if (isFull) return new Promise((wake) => this.#wakeSocket = wake);
    return aheadBytes > postgresReadAheadBytes && size < postgresSmallReadBytes
      ? pause(postgresRangePauseMs, this.ended)
      : undefined;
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
