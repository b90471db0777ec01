/** The records of a source whose position is not a sequence number. */
import type { MessageInit } from "../../proto/codec.ts";
import type { Record } from "../../proto/messages/common.ts";

/** A record with its position. The kit numbers it. Of `id`, only `idempotencyKey` counts. */
export type CursorRecord = MessageInit<Record> & {
  /**
   * The position after this record: an LSN, a page token, a file and a byte. It should also name
   * the thing that it is a position in. The idempotency key is made from it, so records that share
   * a cursor need an `id.idempotencyKey` of their own.
   */
  readonly cursor: string;
  /** True if only the cursor moves, and there is no record. @default false */
  readonly skip?: boolean;
};
