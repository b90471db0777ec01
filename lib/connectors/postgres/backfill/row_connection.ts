/**
 * A connection that returns rows as the bytes that the server sent. The library only logs in. An
 * answer that grows too large is cut, and the connection is closed, so the size of rows need not be known.
 */
import { Buffer } from "node:buffer";
import type { ByteWriter } from "../../../core/records/byte_writer.ts";
import { chunkBytesMax } from "../../shared/mirror/limits.ts";
import { PacedSocket } from "../../shared/connection/paced_socket.ts";
import { connect, disconnect, type Settings, type Sql } from "../database.ts";
import type { ServerOptions } from "../definition.ts";
import { leavesRoomSql } from "../further_connections.ts";
import { postgresSmallReadBytes } from "../limits.ts";
import { errorOf, frame, FrameReader } from "../wire/frames.ts";
import { parseOf, requestOf } from "../wire/request.ts";
import type { Rows } from "./chunk.ts";

/** Bytes of a row of a chunk. After a larger one, the next chunk is read as records on one connection, which needs less memory. */
const postgresLineBytesMax = 256 * 1024;

export interface Answer extends Rows {
  readonly bytes: number;
  /** True if the query has more rows. */
  readonly isCut: boolean;
  readonly hasSmallRows: boolean;
  /** Ends the use of the rows, so that a later answer can have their memory. */
  release(): void;
}

export class RowConnection {
  isClosed = false;
  readonly #socket = new PacedSocket();
  readonly #sql: Sql;
  readonly #frames = new FrameReader();
  readonly #unsent: Uint8Array[] = [];
  readonly #unanswered: PromiseWithResolvers<Answer>[] = [];
  /** The memory of released answers. */
  readonly #spares: ByteWriter[] = [];
  #opening: Promise<void> | undefined;
  /** Of the answer that is arriving: its position among the frames, and those of its rows in it. */
  #first = 0;
  #starts: number[] = [];
  #areLines = false;
  #error: Error | undefined;
  readonly #rowsMin: number;

  /** A cut answer has at least `rowsMin` rows, of any size. */
  constructor(options: ServerOptions, settings: Settings, rowsMin = 1) {
    this.#sql = connect(options, settings, { transport: this.#socket });
    this.#rowsMin = rowsMin;
  }

  async leavesRoom(): Promise<boolean> {
    return (await this.query(leavesRoomSql)).starts.length > 0;
  }

  /**
   * Each value has one character for each byte. A query need not wait for the one before it: each is a
   * transaction of its own, and they are answered in order. Those behind a cut answer fail.
   */
  query(text: string, values: readonly string[] = []): Promise<Answer> {
    return this.#send(requestOf(text, values));
  }

  /**
   * The same with the rows as lines. COPY takes its snapshot before it waits for its lock, and a table that a migration
   * has rewritten meanwhile would look empty. So the lock is taken first.
   */
  lines(query: string): Promise<Answer> {
    const copy = requestOf(`copy (${query}) to stdout`, []);
    return this.#send(Buffer.concat([parseOf(query), copy]));
  }

  close(): Promise<void> {
    this.#fail(closed());
    this.#socket.close();
    return disconnect(this.#sql);
  }

  #send(request: Uint8Array): Promise<Answer> {
    if (this.isClosed) return Promise.reject(closed());
    const answer = Promise.withResolvers<Answer>();
    this.#unanswered.push(answer);
    if (this.#unsent.push(request) === 1) {
      (this.#opening ??= this.#open()).then(
        () => this.#socket.write(Buffer.concat(this.#unsent.splice(0))),
        (error) => this.#fail(error),
      );
    }
    return answer.promise;
  }

  async #open(): Promise<void> {
    await this.#sql.reserve();
    this.#socket.takeOver({
      data: (bytes) => this.#receive(bytes),
      pace: () => undefined,
      end: (error) => this.#fail(this.#error ?? error ?? closed()),
    });
  }

  #fail(error: Error): void {
    this.isClosed = true;
    for (const { reject } of this.#unanswered.splice(0)) reject(error);
  }

  #receive(bytes: Uint8Array): void {
    if (this.isClosed) return;
    const frames = this.#frames;
    frames.add(bytes);
    while (frames.hasFrame && !this.#isTooLarge) {
      const type = frames.next();
      if (isRow(type)) {
        this.#starts.push(frames.start - this.#first);
        this.#areLines = type === frame.copyData;
      } else if (type === frame.error) this.#error = errorOf(frames.body);
      else if (type === frame.ready) this.#settle(false);
    }
    if (this.#isTooLarge) {
      this.#settle(true);
      void this.close();
    }
  }

  get #isTooLarge(): boolean {
    return this.#frames.nextEnd - this.#first > chunkBytesMax &&
      isRow(this.#frames.nextType) && this.#starts.length >= this.#rowsMin;
  }

  #settle(isCut: boolean): void {
    const frames = this.#frames, first = this.#first, starts = this.#starts;
    const bytes = frames.end - first, waiting = this.#unanswered.shift();
    const { buffer } = frames.view;
    // Small answers are copied, and the others take the reader's memory with them.
    let memory = frames.end < postgresSmallReadBytes
      ? undefined
      : frames.take(this.#spares.pop());
    const view = memory
      ? new DataView(buffer, first)
      : new DataView(buffer.slice(first, first + bytes));
    const release = (): void => {
      // The memory of a very large row is not kept.
      if (memory && memory.bytes.length > 2 * chunkBytesMax) memory.free();
      else if (memory) this.#spares.push(memory);
      memory = undefined;
    };
    const areLines = this.#areLines;
    const hasSmallRows = starts.every((start, n) =>
      (starts[n + 1] ?? bytes) - start <= postgresLineBytesMax
    );
    const rows = { view, starts, areLines, hasSmallRows };
    if (this.#error) waiting?.reject(this.#error);
    else waiting?.resolve({ ...rows, bytes, isCut, release });
    this.#first = frames.end;
    this.#starts = [];
    this.#error = undefined;
  }
}

/** COPY sends each row in a frame of its own. */
function isRow(type: number | undefined): boolean {
  return type === frame.row || type === frame.copyData;
}

function closed(): Error {
  return new Error("the server closed the connection");
}
