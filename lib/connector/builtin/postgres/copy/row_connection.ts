/**
 * A connection that returns rows as the bytes that the server sent. The library only logs in. An
 * answer that grows too large is cut, and the connection is closed, so the size of rows need not be known.
 */
import { ByteWriter } from "../../../../data/byte_writer.ts";
import { chunkBytesMax } from "../../../../mirror/limits.ts";
import { PacedSocket } from "../../../connection/paced_socket.ts";
import { connect, disconnect, type Settings, type Sql } from "../database.ts";
import type { ServerOptions } from "../definition.ts";
import { requestOf } from "../wire/request.ts";
import { errorOf } from "../wire/wal_stream.ts";
import type { Rows } from "./chunk.ts";

export interface Answer extends Rows {
  readonly bytes: number;
  /** True if the query has more rows. The answer has at least one then. */
  readonly isCut: boolean;
}

/** A frame starts with its type and its length. */
const headBytes = 5;
const frame = { row: 68, error: 69, ready: 90 };

export class RowConnection {
  isClosed = false;
  readonly #socket = new PacedSocket();
  readonly #sql: Sql;
  #isOpen = false;
  #received = new ByteWriter();
  /** The start of the first unread frame. */
  #at = 0;
  #starts: number[] = [];
  #error: Error | undefined;
  #answer: PromiseWithResolvers<Answer> | undefined;

  constructor(options: ServerOptions, settings: Settings) {
    this.#sql = connect(options, settings, { transport: this.#socket });
  }

  /** Each value has one character for each byte. The answer is valid until the next query. */
  async query(text: string, values: readonly string[] = []): Promise<Answer> {
    if (!this.#isOpen) await this.#open();
    if (this.isClosed) throw closed();
    this.release();
    this.#at = this.#received.length = 0;
    this.#starts = [];
    this.#error = undefined;
    this.#answer = Promise.withResolvers();
    this.#socket.write(requestOf(text, values));
    return await this.#answer.promise;
  }

  /** Ends the use of the last answer. The memory of a very large row is freed. */
  release(): void {
    const received = this.#received;
    if (received.bytes.length > 2 * chunkBytesMax) received.free();
  }

  close(): Promise<void> {
    this.isClosed = true;
    this.#socket.close();
    return disconnect(this.#sql);
  }

  async #open(): Promise<void> {
    await this.#sql.unsafe("select");
    this.#isOpen = true;
    this.#socket.takeOver({
      data: (bytes) => this.#receive(bytes),
      pace: () => undefined,
      end: (error) => {
        this.isClosed = true;
        this.#answer?.reject(this.#error ?? error ?? closed());
      },
    });
  }

  #receive(data: Uint8Array): void {
    if (this.isClosed) return;
    const received = this.#received;
    const { view, bytes, length } = received.raw(data);
    while (length - this.#at >= headBytes) {
      const start = this.#at, type = bytes[start];
      const end = start + 1 + view.getUint32(start + 1);
      const isLarge = type === frame.row && end > chunkBytesMax;
      if (isLarge && this.#starts.length > 0) return this.#end(true);
      // One allocation for a large row, with room for the start of the next.
      if (end > length) return void received.reserve(end - length + 2 ** 18);
      this.#at = end;
      if (type === frame.row) this.#starts.push(start + headBytes);
      else if (type === frame.ready) this.#end(false);
      else if (type === frame.error) {
        this.#error = errorOf(bytes.subarray(start + headBytes, end));
      }
    }
  }

  #end(isCut: boolean): void {
    const { view } = this.#received, starts = this.#starts;
    if (this.#error) this.#answer?.reject(this.#error);
    else this.#answer?.resolve({ view, starts, bytes: this.#at, isCut });
    if (isCut) void this.close();
  }
}

function closed(): Error {
  return new Error("the server closed the connection");
}
