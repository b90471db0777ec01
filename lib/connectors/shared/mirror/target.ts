/**
 * What the engine needs from the server that keeps a mirror. A target only reads and writes.
 * The engine decides whether a table is written, skipped or refused. If only one table needs an operator, any
 * method may throw a `TableWait`.
 *
 * A target that can give each row a version only needs a `MirrorStore`.
 */
import type { SourceTables, TableName } from "../contract/contract.ts";
import type { Block } from "../../../core/records/blocks/block.ts";
import type {
  Notice,
  RowSet,
  TableNotice,
} from "../../../core/records/table_change.ts";
import type { RowOperation, RowReader } from "./changes/rows.ts";
import type { ChangeCursor } from "./cursor.ts";
import type { MigrationStep } from "./migrations/steps.ts";
import type { PendingTransaction } from "./whole/pending_transaction.ts";

type Soon<T> = T | Promise<T>;

/** A table with its next record, if that is a notice. */
export interface TableStart {
  readonly table: TableName;
  readonly notice: Notice | undefined;
}

/** One connection. It gets one call at a time, unless it allows more, and is closed after an error. */
export interface MirrorTarget {
  /** Names the server in errors. */
  readonly serverName: string;
  /** Names the copy of a table in a sentence: `the index "a"`. Tables with the same label share a copy. */
  labelOf(table: TableName): string;
  /** What to do if two tables have the same label. */
  readonly sharedWayOut: string;
  /** True if a sweep sets the rows aside that may be of old partitions. At other targets, such rows stay in their table. */
  readonly setsRowsAside?: boolean;
  /** With it, the engine gets only whole transactions of the source. Readers must not see a part of one. */
  readonly pendingTransaction?: PendingTransaction | undefined;
  /** For `apply`. Throws if the server or the login cannot work. Returns warnings. */
  check(source: SourceTables | undefined): Promise<readonly string[] | void>;
  /** For `apply`, which finds and checks this many tables at the same time. @default 1 */
  readonly checksAtOnce?: number;
  /** The engine may write this many places at the same time, and then their records again in turn. @default 1 */
  readonly lanes?: number;
  /**
   * Reads ahead what `find` needs for these tables, which the present write comes to. If a notice announces a
   * copy, `fit` follows, so the place may be created now. The fault of a table is thrown at its turn.
   */
  prepare?(starts: readonly TableStart[]): Promise<void>;
  /** Reads the copy of a table, which may be missing. `notice` is set if the engine follows it next. */
  find(table: TableName, notice?: Notice): Promise<TableCopy>;
  /**
   * Runs `apply`, which passes on the records from the cursor on that have one origin. Resolves when they
   * are durable. If `apply` fails, the target may move the cursor back and run it again.
   */
  write(changes: ChangeCursor, apply: () => Promise<void>): Promise<void>;
  /**
   * Carries out one step for the table of the notice at the cursor. All earlier changes are written. The step
   * must be durable when this resolves. After a crash the last step comes again, also if it was done in part or
   * in whole, but no earlier one does. `fit` follows the last step.
   *
   * "copy" says that the rows are not right yet, so the engine asks the source for all of them. A target
   * without this method gets a copy after each migration.
   */
  migrate?(
    changes: ChangeCursor,
    step: MigrationStep,
  ): Promise<"done" | "copy">;
  /** True if the target is known to have the record at the cursor. Any other repeat must be harmless. */
  hasPassed?(changes: ChangeCursor): boolean;
  /** True if the table at the cursor has later changes. It may be slow. @default `hasPassed` */
  isAhead?(changes: ChangeCursor): Promise<boolean>;
  /** During `write`: the position below which `hasPassed` is true. */
  readonly position?: string;
  /** Is asked during a long step without answers. True if the server says that it works on it, and waits for no lock. */
  isWorking?(): Promise<boolean>;
  /** Is called if a write gets no answer in time. The server may still carry it out. */
  onTimeout?(): void;
  close(): Soon<void>;
}

/** The place of one table at the target. A method with a cursor handles the record at the cursor. */
export interface TableCopy {
  /** The engine keeps a copy between batches, until this is true or a notice comes. */
  readonly isStale: boolean;
  /** True if this mirror has taken the place. */
  readonly isOwn: boolean;
  /** The message for a place that belongs to another mirror or table. */
  readonly otherOwner: string | undefined;
  /** The mirror that has claimed the place, as `pipeline/stage`, if the target knows that. */
  readonly claimedBy?: string | undefined;
  /**
   * For a place that skips records by positions of its own: the highest one of this origin, or an empty text. At the
   * notice of a table, any position since the last gap of the source will do.
   */
  reached?(changes: ChangeCursor): Soon<string>;
  /** The message for a place with rows that no mirror wrote. */
  foreignRows(): Soon<string | undefined>;
  /** Describes a loss of rows that the source does not send again. The sentence has no full stop. */
  loss(changes: ChangeCursor): Soon<string | undefined>;
  /** For `apply`. Throws if the mirror could not write here. Returns warnings. */
  check?(): Promise<readonly string[] | void>;
  /**
   * Takes the place, and creates it or adds what it lacks. The target may have later changes than the notice.
   * "copy" asks the source for all rows.
   */
  fit(changes: ChangeCursor, notice: TableNotice): Promise<void | "copy">;
  /** All rows of the table follow. */
  beginCopy?(changes: ChangeCursor): Promise<void>;
  /**
   * Removes the rows that were not written since this position, but not the `kept` rows of old partitions. If
   * `present` is set, a row outside these sets may be of an old partition too.
   */
  sweep(
    changes: ChangeCursor,
    since: string,
    kept?: readonly RowSet[],
    present?: readonly RowSet[],
  ): Promise<void>;
  open(changes: ChangeCursor): Soon<TableWriter>;
}

/** Takes the changes of one table. After a notice, the engine flushes and drops it. */
export interface TableWriter {
  /** The engine reads each change with it. */
  readonly reader: RowReader;
  /**
   * Takes the change that the reader has just read. It runs for each row, so it returns a promise only if
   * it must wait. It may take the next records too, and then leaves the cursor at the last one.
   */
  add(op: RowOperation): Promise<void> | undefined;
  /**
   * Writes the copied rows that follow the last one of `add`, which is durable. False if they must come as records,
   * also if some are written.
   */
  writeLines?(blocks: readonly Block[], timeoutMs: number): Promise<boolean>;
  truncate(): Promise<void>;
  /** Runs the cascade at the cursor, behind all changes that were flushed. `passed` has the tables of its earlier steps. */
  cascade?(passed: readonly TableWriter[]): Promise<void>;
  /** True if it drops all changes, because a copy will bring its table. */
  readonly isSkipping?: boolean;
  /** Gives `reader` a column for a field that a function has added. */
  addField(name: string): Soon<void>;
  /** Puts the changes that were added before all later ones. They need be durable only at the end of `write`. */
  flush(): Promise<void>;
}
