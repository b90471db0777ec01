/**
 * Commits the records of one batch, in order. Their statements are collected, and sent as one transaction in
 * one round trip. Between two notices, each key is written once. If the server refuses that, as when two rows
 * swap a unique value, each notice gets a transaction of its own, and the changes are applied in halves.
 * `makeWay` handles a change that is refused alone. If a commit falls inside a transaction of the source, it is
 * only a savepoint.
 */
import { ConveyorError } from "../../../base/errors.ts";
import type { SourceTable } from "../../../core/records/table_change.ts";
import {
  MalformedChange,
  type RowOperation,
} from "../../shared/mirror/changes/rows.ts";
import type { ChangeCursor } from "../../shared/mirror/cursor.ts";
import { tableLabel } from "../../shared/mirror/stops.ts";
import {
  postgresCopyPauseBatches,
  postgresCopyRowsMin,
  postgresKeptBytesMax,
  postgresSinkCopyBytesMin,
  postgresSinkCopyRowsMin,
} from "../limits.ts";
import { reasonOf } from "./advice.ts";
import { isRefusal } from "./alteration.ts";
import { canCopy } from "./conversions.ts";
import { Misfit } from "./converted_rows.ts";
import { makeWay } from "./refusals.ts";
import {
  muting,
  type Statement,
  type TablePair,
  TableStatements,
} from "./table_statements.ts";
import type { PostgresTarget } from "./target.ts";
import { readTarget } from "./target_table.ts";

/** Notices that share a transaction of a mirror. Each takes a few of the server's locks. More go into the next. */
const postgresSharedNoticesMax = 300;

/** The server has refused a transaction. The cursor is back at its first change. */
class Refused extends Error {}

export const uniqueViolation = "23505";

export class Transactions {
  readonly #target: PostgresTarget;
  readonly changes: ChangeCursor;
  /** The open transaction: its statements, the rows that follow them, and the indexes of its first and last record. */
  #statements: Statement[] = [];
  readonly #tables = new Map<TablePair, TableStatements>();
  #first = -1;
  #last = -1;
  #notices = 0;
  #hasCascade = false;
  /** 0 if the open transaction leaves the position as it is. */
  #lastPositionAt = 0;
  /** Set if the last record is a copied row. */
  #copiedTable: SourceTable | undefined;
  /** The most records of the next transaction. */
  #size: number;
  #hasFailed = false;

  constructor(target: PostgresTarget, changes: ChangeCursor) {
    this.#target = target;
    this.changes = changes;
    this.#size = changes.batch.count;
  }

  /** Runs the engine's loop. False if it must run again, with smaller transactions. */
  async attempt(apply: () => Promise<void>): Promise<boolean> {
    try {
      await apply().catch(async (error) => {
        // The changes before a record that stops the mirror are written.
        if (error instanceof ConveyorError) await this.commit();
        if (!(error instanceof Misfit)) throw error;
        await error.makeWay();
        throw new Refused();
      });
      await this.commit();
      return true;
    } catch (error) {
      if (error instanceof Refused) return false;
      throw error;
    }
  }

  /** Includes the open transaction. */
  get position(): string {
    const at = this.#lastPositionAt;
    return at ? this.changes.positionIn(at) : this.#target.ledger.position;
  }

  /** A buffer can repeat records in the middle of a batch. */
  hasPassed(): boolean {
    return this.#lastPositionAt === 0
      ? this.changes.isBefore(this.#target.ledger.position)
      : this.changes.isBeforeDigits(this.#lastPositionAt);
  }

  /** False after a refusal. Only a transaction of its own can tell which notice was refused. */
  get takesNotices(): boolean {
    return !this.#hasFailed;
  }

  /** Adds the statements of the notice at the cursor. The notice of a table can be older than the position. */
  async addNotice(texts: readonly string[]): Promise<void> {
    this.finishRows();
    this.#statements.push(...texts.map((text) => ({ text })));
    this.#include(this.changes.notice!.kind !== "table");
    if (++this.#notices >= postgresSharedNoticesMax) await this.commit();
  }

  /** Adds the statements of the cascade at the cursor, behind all earlier changes. It can take any time. */
  addCascade(statements: readonly Statement[]): Promise<void> | undefined {
    this.#hasCascade = true;
    this.finishRows();
    this.#statements.push(...statements);
    return this.#added();
  }

  /** Turns the rows that were added into statements. */
  finishRows(): void {
    for (const table of this.#tables.values()) {
      for (const statement of table.finish()) this.#statements.push(statement);
    }
    this.#tables.clear();
  }

  /** Lets queries see the work of the notices so far. */
  async commitNotices(): Promise<void> {
    if (this.#notices > 0) await this.commit();
  }

  add(pair: TablePair, op: RowOperation): Promise<void> | undefined {
    const { batch, index, isCopied, table } = this.changes;
    const isFirst = this.#tables.size === 0;
    if (this.#hasFailed) return this.#add(pair, op);
    if (
      isFirst && op !== "delete" &&
      batch.payload(index).length > postgresKeptBytesMax
    ) return this.#replaceLarge(pair, op);
    return isCopied && (isFirst || table !== this.#copiedTable) &&
        op === "insert" &&
        this.#startsCopy(pair)
      ? this.#copyRows(pair)
      : this.#add(pair, op);
  }

  async truncate(pair: TablePair, texts: readonly string[]): Promise<void> {
    await this.commit();
    const { session, ledger } = this.#target, changes = this.changes;
    const statements = muting(pair, texts.map((text) => ({ text })));
    await session.takeTime(
      `truncating table ${tableLabel(changes.table)}`,
      this.#upTo(
        changes.index,
        () =>
          ledger.commit({
            position: changes.position,
            statements,
            timeoutMs: 0,
          }),
      ),
    ).catch((error) => {
      throw isRefusal(error) ? changes.refusal(reasonOf(error)) : error;
    });
  }

  /** After an error, the cursor is at the first change of the transaction. */
  async commit(): Promise<void> {
    const changes = this.changes, first = this.#first, last = this.#last;
    // The engine may have skipped the rest of a transaction, as for a table that waits.
    const reached = Math.max(last, changes.index - 1);
    if (first < 0) return await this.#upTo(reached);
    this.finishRows();
    const statements = this.#statements, hasNotices = this.#notices > 0;
    const at = this.#lastPositionAt,
      position = at ? changes.positionIn(at) : "";
    const longStep = this.#hasCascade
      ? "running a cascade"
      : hasNotices && "preparing tables";
    const timeoutMs = longStep ? 0 : changes.timeoutMs;
    this.#hasCascade = false;
    this.#statements = [];
    this.#first = this.#last = -1;
    this.#notices = this.#lastPositionAt = 0;
    try {
      const { ledger, session, pendingTransaction } = this.#target;
      const isLast = last === changes.batch.count - 1 && !this.#hasFailed;
      if (isLast) statements.push(...pendingTransaction.pending);
      const work = this.#upTo(
        reached,
        () => ledger.commit({ position, statements, timeoutMs }),
      );
      await (longStep ? session.takeTime(longStep, work) : work);
      if (isLast) pendingTransaction.pending = [];
      this.#size = Math.min(changes.batch.count, 2 * this.#size);
    } catch (error) {
      changes.moveTo(first);
      if (!isRefusal(error)) throw error;
      if (this.#hasFailed) {
        if (first === last) {
          await makeWay(this.#target, changes, error, statements);
        } else this.#size = last - first + 1 >> 1;
      } else if (hasNotices || error.code !== uniqueViolation) {
        // The target may have been migrated, and lacks the work of the notices.
        this.#target.forgetTables();
      }
      this.#hasFailed = true;
      throw new Refused();
    }
  }

  /** `work` writes the records up to `last`. Readers see them when their transaction of the source is complete. */
  async #upTo(last: number, work?: () => Promise<void>): Promise<void> {
    const { ledger, pendingTransaction } = this.#target;
    const goesOn = pendingTransaction.isApplying ||
      this.changes.goesOnAfter(last);
    if (goesOn && work) await ledger.hold();
    await work?.();
    if (!goesOn) await ledger.release();
  }

  #add(pair: TablePair, op: RowOperation): Promise<void> | undefined {
    const { batch } = this.changes;
    let table = this.#tables.get(pair);
    if (!table) {
      table = new TableStatements(batch, pair, this.#hasFailed);
      this.#tables.set(pair, table);
    }
    table.add(op);
    return this.#added();
  }

  #added(): Promise<void> | undefined {
    this.#include(true);
    const isFull = this.#last - this.#first + 1 >= this.#size;
    return isFull ? this.commit() : undefined;
  }

  /** Makes the record at the cursor the last one of the open transaction. */
  #include(movesPosition: boolean): void {
    const { index, positionAt, isCopied, table } = this.changes;
    if (this.#first < 0) this.#first = index;
    this.#last = index;
    if (movesPosition) this.#lastPositionAt = positionAt;
    this.#copiedTable = isCopied ? table : undefined;
  }

  /** Writes a large row with little memory, if that loses no value. */
  async #replaceLarge(pair: TablePair, op: RowOperation): Promise<void> {
    await this.commit();
    const { batch, index, position, timeoutMs } = this.changes;
    const { sql, ledger } = this.#target;
    // The target may have got a column of its own.
    const table = await readTarget(sql, pair.target.sqlName);
    const copy = table?.columns.length === pair.reader.names.length &&
      new TableStatements(batch, pair, false).replacement();
    try {
      if (copy) {
        return await this.#upTo(
          index,
          () => ledger.commitCopy(copy, () => position, timeoutMs),
        );
      }
    } catch (error) {
      if (!isRefusal(error)) throw error;
    }
    await this.#add(pair, op);
  }

  /** True if many rows of a chunk start at the cursor, and the target probably lacks them. */
  #startsCopy({ hasOldRows, reader, muted, conversions }: TablePair): boolean {
    if (!canCopy(conversions)) return false;
    const changes = this.changes, { batch, index, table } = changes;
    // A COPY has a commit of its own, which a few rows are not worth unless they end the batch.
    const rows = Math.min(
      postgresSinkCopyRowsMin,
      Math.ceil(postgresSinkCopyBytesMin / batch.payload(index).length),
      batch.count - index,
    );
    const last = index + Math.max(rows, postgresCopyRowsMin) - 1;
    if (hasOldRows || reader.hasOmitted || muted.length > 0) return false;
    if (this.#target.copyPause > 0 || last >= batch.count) return false;
    const isLong = changes.read(last) && changes.isCopied &&
      changes.table === table;
    changes.moveTo(index);
    return isLong;
  }

  /** Sends rows with COPY while it reads them, so the server works meanwhile. */
  async #copyRows(pair: TablePair): Promise<void> {
    await this.commit();
    const changes = this.changes, { reader } = pair;
    const { batch, table, index: from, timeoutMs } = changes;
    let i = from, lastPositionAt = changes.positionAt;
    const readNext = (): boolean => {
      if (
        i === batch.count || !changes.read(i) || changes.table !== table ||
        !changes.isCopied || changes.notice ||
        changes.isBeforeDigits(lastPositionAt) || !isWholeInsert(pair, i)
      ) return false;
      lastPositionAt = changes.positionAt;
      i++;
      return true;
    };
    try {
      await this.#target.ledger.commitCopy(
        new TableStatements(batch, pair, false).copy(readNext),
        () => changes.positionIn(lastPositionAt),
        timeoutMs,
      );
      changes.moveTo(i - 1);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      this.#target.copyPause = postgresCopyPauseBatches;
      changes.moveTo(from).operation(reader);
      await this.#add(pair, "insert");
    }
  }
}

function isWholeInsert({ reader }: TablePair, i: number): boolean {
  try {
    return reader.read(i) === "insert" && !reader.hasOmitted &&
      reader.unknownField === undefined;
  } catch (error) {
    if (error instanceof MalformedChange || error instanceof Misfit) {
      return false;
    }
    throw error;
  }
}
