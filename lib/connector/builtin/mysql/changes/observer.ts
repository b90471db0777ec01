/** Sees the stream of a source that also copies rows. */
import type { BatchBuilder } from "../../../../data/batch_builder.ts";
import type { Statement } from "../binlog/events.ts";
import type { GtidSet } from "../binlog/gtid_set.ts";
import type { StreamTable } from "./stream_table.ts";
import type { Transaction } from "./transactions.ts";

export interface ChangeObserver {
  /** Returns the table with the columns that are sent. Undefined if its changes make no records. */
  describe(table: StreamTable): StreamTable | undefined;
  /** If it is there, it gets the JSON of the old and of the new key of this change. */
  keyWatcher(table: StreamTable): ((key: Uint8Array) => void) | undefined;
  /** Adds to the record of a change. */
  finish(
    batch: BatchBuilder,
    table: StreamTable,
    transaction: Transaction,
  ): void;
  /** Gets each statement, also a TRUNCATE. Afterwards all tables are described again. */
  statement(statement: Statement, transaction: Transaction): void;
  /** True if the stream must pause behind these transactions. */
  pausesAt(done: GtidSet): boolean;
}
