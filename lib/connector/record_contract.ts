/** The contract of the drivers that still exchange records as objects. */
import type { Driver, Listener, ReadStart } from "./contract.ts";
import type { CursorRecord } from "./kit/cursor_record.ts";
import type { SinkHandlers } from "./kit/serve_sink.ts";

export type SinkDriver<Options> = Driver<Options, OpenSink>;
export type SourceDriver<Options> = Driver<Options, Reader | Listener>;

export interface OpenSink {
  /**
   * Resolves when the records are durable. Each record has `id.idempotencyKey`. Each lane of the
   * stage makes one call at a time, but a call that timed out can overlap with its retry.
   */
  readonly writeBatch: NonNullable<SinkHandlers["writeBatch"]>;
  close?(): void | Promise<void>;
}

/** A source that fetches records. One router at a time reads each partition. */
export interface Reader {
  /** The number of partitions. Every router asks every few seconds. @default 1 */
  partitions?(): number | Promise<number>;
  /**
   * Yields the records after the cursor, in arrays of any size. If it throws or ends, the host
   * reads again after a pause, from the cursor of the last settled record. The first array, even
   * an empty one, clears the previous error from the status. A cursor must not lie beyond
   * a later record, and records that share a cursor need an `id.idempotencyKey` each.
   */
  read(start: ReadStart): AsyncIterable<readonly CursorRecord[]>;
  /**
   * The cluster has stored this cursor, so the server may forget the records up to it. After a
   * partition has moved between routers, `read` can still get an earlier cursor.
   */
  stored?(partition: number, cursor: string): void | Promise<void>;
  close?(): void | Promise<void>;
}
