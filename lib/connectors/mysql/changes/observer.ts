/** Sees the stream of a source that also copies rows. */
import type { BatchBuilder } from "../../../core/records/batch_builder.ts";
import type { TableName } from "../../shared/contract/contract.ts";
import type { GtidSet } from "../binlog/gtid_set.ts";
import type { Cells, Rows } from "../binlog/rows.ts";
import type { TableMap } from "../binlog/table_map.ts";
import type { Words } from "../binlog/words.ts";
import type { StreamTable } from "./stream_table.ts";
import type { Transaction } from "./transactions.ts";

/** Returns true if the cursor behind this row needs a new state. */
export type RowWatcher = (rows: Rows, before: Cells, after: Cells) => boolean;

/** Adds a notice about a table, before the record of the present row. */
export type NoticeWriter = (table: TableName, notice: string) => void;

export interface ChangeObserver {
  /** The id of the server that its queries go to. */
  readonly server: number;
  /** If it is there, it gets each row of this table, which need not be selected. */
  rowWatcher?(table: TableMap, add?: NoticeWriter): RowWatcher | undefined;
  /** Returns the table with the columns that are sent. Undefined if its changes make no records. */
  describe(table: StreamTable): StreamTable | undefined;
  /** If it is there, it gets the JSON of the old and of the new key of this change. */
  keyWatcher(table: StreamTable): ((key: Uint8Array) => void) | undefined;
  /** If it is there, it gets each row of this table. A row for which it returns true makes no record. */
  rowFilter?(table: StreamTable): RowWatcher | undefined;
  /** Adds to the record of a change. */
  finish(
    batch: BatchBuilder,
    table: TableName,
    transaction: Transaction,
  ): void;
  /** Gets each statement, also a TRUNCATE. After DDL, all tables are described again. */
  statement(words: Words, transaction: Transaction): void;
  /** True if the stream must pause behind these transactions. */
  pausesAt(done: GtidSet): boolean;
}
