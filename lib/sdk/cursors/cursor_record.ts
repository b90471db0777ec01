/** The records of a source whose position is not a sequence number. */
import type { RecordInit } from "../../../clients/records.ts";

/** A record with its position. The kit numbers it. Of `id`, only `idempotencyKey` counts. */
export type CursorRecord<R = RecordInit> = R & {
  /**
   * The position after this record: an LSN, a page token, a file and a byte. It should also name
   * its topic, table or file. The idempotency key is made from it. If the records of a page
   * share the cursor after that page, yield them in one array.
   */
  readonly cursor: string;
  /** True if only the cursor moves, and there is no record. @default false */
  readonly skip?: boolean;
};

/** A source with cursors. The kit keeps the cursor of the last settled record in the cluster. */
export interface CursorSource<R = RecordInit, Start = CursorStart> {
  /**
   * Yields the records after the cursor, one by one or in arrays. An empty array shows that the
   * source works. If it throws or ends, it is called again after a pause.
   */
  readonly read: (
    start: Start,
  ) => AsyncIterable<CursorRecord<R> | readonly CursorRecord<R>[]>;
  /**
   * The cluster has stored this cursor, so the source may forget the records up to it. After a
   * partition has moved between routers, `read` can still get an earlier cursor.
   * @default ignored
   */
  readonly stored?: (partition: number, cursor: string) => void | Promise<void>;
  /** Number of partitions. Each has its own cursor, and routers share them. @default 1 */
  readonly partitions?: number;
}

/** A request to read one partition. */
export interface CursorStart {
  /** The partition, from 0. */
  readonly partition: number;
  /** The cursor of the last settled record. Undefined at the first start, and after a reset. */
  readonly cursor: string | undefined;
  /** Aborts when the source must stop reading. */
  readonly signal: AbortSignal;
}
