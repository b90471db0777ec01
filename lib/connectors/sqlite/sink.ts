/**
 * Writes each batch to a table in one transaction. If SQLite refuses a row, the sink writes the batch
 * again row by row, and still commits once.
 */
import { Code, ConveyorError } from "../../base/errors.ts";
import { nextTurn } from "../../base/pause.ts";
import type { BatchView } from "../../core/records/batch_view.ts";
import {
  type Session,
  type SessionCall,
  sessionWriter,
} from "../shared/connection/session_writer.ts";
import type { SinkDriver, StageContext } from "../shared/contract/contract.ts";
import {
  BlockWrites,
  type Lines,
  type LinesCall,
  rowsIn,
} from "../shared/sql/block_writes.ts";
import { FieldWarnings } from "../shared/sql/field_warnings.ts";
import type { Rows } from "../shared/sql/rows.ts";
import { keyWarnings, type Table } from "../shared/sql/table.ts";
import { TableChanged, TableKeeper } from "../shared/sql/table_keeper.ts";
import { tableStore } from "./created_table.ts";
import { Database, isFailedExpression, labelOf, rowFault } from "./database.ts";
import type { SinkOptions } from "./definition.ts";
import { Inserts } from "./inserts.ts";
import { insertLines, storedType } from "./inserted_lines.ts";
import type { SqliteColumn } from "./table.ts";
import { tryInsert, tryWrite } from "./write_trial.ts";

export const driver: SinkDriver<SinkOptions> = {
  check,
  open: async (options, stage) => {
    using database = new Database(options.path, stage, "write");
    await checkTable(database, options, stage);
    const warnings = new FieldWarnings(stage);
    return sessionWriter(
      labelOf(options.path),
      () => new TableSession(connect(options, stage), options, stage, warnings),
    );
  },
};

async function check(
  options: SinkOptions,
  stage: StageContext,
): Promise<readonly string[]> {
  using database = new Database(options.path, stage, "write");
  try {
    const table = await keeperOf(database, options, stage).check();
    if (table) await tryInsert(database, options, table);
    await tryWrite(database, options, stage);
    return table ? keyWarnings(options, table) : [];
  } catch (error) {
    throw database.fault(error);
  }
}

/** A connection for a `TableSession`. */
export function connect(options: SinkOptions, stage: StageContext): Database {
  return new Database(options.path, stage, options.create ? "create" : "write");
}

export async function checkTable(
  database: Database,
  options: SinkOptions,
  stage: StageContext,
): Promise<readonly string[]> {
  const table = await keeperOf(database, options, stage).check()
    .catch((error) => Promise.reject(database.fault(error)));
  return table ? keyWarnings(options, table) : [];
}

function keeperOf(
  database: Database,
  options: SinkOptions,
  stage: StageContext,
): TableKeeper<SqliteColumn> {
  return new TableKeeper(options, tableStore(database, options), stage);
}

export class TableSession implements Session {
  readonly #database: Database;
  readonly keeper: TableKeeper<SqliteColumn>;
  readonly #warnings: FieldWarnings;
  readonly #blocks: BlockWrites<SqliteColumn>;

  constructor(
    database: Database,
    options: SinkOptions,
    stage: StageContext,
    warnings: FieldWarnings,
  ) {
    this.#database = database;
    this.keeper = keeperOf(this.#database, options, stage);
    this.#warnings = warnings;
    this.#blocks = new BlockWrites(
      this.keeper,
      warnings,
      {
        typeOf: storedType,
        write: (lines, call) => this.#writeLines(lines, call),
      },
      (batch, call) => this.#writeRecords(batch, call),
    );
  }

  async write(batch: BatchView, call: SessionCall): Promise<void> {
    try {
      await this.#blocks.write(batch, call);
    } catch (error) {
      throw this.#database.fault(error);
    }
  }

  close(): void {
    this.#database.close();
  }

  async #writeLines(
    lines: Lines<SqliteColumn>,
    call: LinesCall,
  ): Promise<number> {
    const database = this.#database, count = rowsIn(lines.blocks);
    if (!database.exists) return count;
    try {
      await this.#inTransaction(
        lines.table,
        0,
        call,
        () => insertLines(database, lines),
      );
    } catch (error) {
      if (error instanceof TableChanged || refusalOf(error)) return count;
      if (isFailedExpression(error)) return count;
      throw error;
    }
    call.committed(count);
    return 0;
  }

  async #writeRecords(batch: BatchView, call: SessionCall): Promise<void> {
    let rows = await this.keeper.rowsAsBefore(batch);
    if (!rows || !await this.#writeAsBefore(rows, call)) {
      rows = await this.keeper.write(
        batch,
        call,
        (rows, indexes) => this.#writeAll(rows, indexes, call),
      );
    }
    if (rows) this.#warnings.add(rows);
  }

  /** Guesses that the table is unchanged and takes all rows. Returns false if nothing was written. */
  async #writeAsBefore(
    rows: Rows<SqliteColumn>,
    call: SessionCall,
  ): Promise<boolean> {
    if (!this.#database.exists) return false;
    try {
      const { accepted } = rows;
      await this.#commit(
        rows,
        accepted,
        call,
        (inserts) => inserts.run(accepted),
      );
    } catch (error) {
      if (error instanceof TableChanged || refusalOf(error)) return false;
      throw error;
    }
    for (const [i, refusal] of rows.refusals) call.refuse(i, refusal);
    return true;
  }

  async #writeAll(
    rows: Rows<SqliteColumn>,
    indexes: readonly number[],
    call: SessionCall,
  ): Promise<void> {
    try {
      await this.#commit(
        rows,
        indexes,
        call,
        (inserts) => inserts.run(indexes),
      );
    } catch (error) {
      if (!refusalOf(error)) throw error;
      await this.#writeEach(rows, indexes, call);
    }
  }

  #commit<T>(
    rows: Rows<SqliteColumn>,
    indexes: readonly number[],
    call: SessionCall,
    work: (inserts: Inserts) => T,
  ): Promise<T> {
    return this.#inTransaction(
      rows.table,
      indexes[0],
      call,
      () => work(new Inserts(this.#database, rows)),
    );
  }

  /** Throws `TableChanged` if the rows, which begin at `from`, were made for another version of the table. */
  #inTransaction<T>(
    { version }: Table,
    from: number | undefined,
    { checkLease }: Pick<SessionCall, "checkLease">,
    work: () => T,
  ): Promise<T> {
    const database = this.#database;
    return database.write(async () => {
      // The file is locked by now. If the lease ends before the commit, the next owner waits for it.
      if (checkLease) await checkLease();
      if (database.version() !== version) throw new TableChanged(from);
      return work();
    });
  }

  /** A deferred constraint or RAISE(ROLLBACK) fails the whole transaction. Then the rows go in halves. */
  async #writeEach(
    rows: Rows<SqliteColumn>,
    indexes: readonly number[],
    call: SessionCall,
  ): Promise<void> {
    try {
      const refusals = await this.#commit(
        rows,
        indexes,
        call,
        (inserts) =>
          indexes.map((i) => {
            const refusal = this.#insertAlone(inserts, i);
            return refusal && rows.passable(i, refusal);
          }),
      );
      refusals.forEach((refusal, at) => {
        if (refusal) call.refuse(indexes[at]!, refusal);
      });
      call.written(indexes);
    } catch (error) {
      const refusal = refusalOf(error);
      if (!refusal) throw error;
      if (indexes.length === 1) {
        return call.refuse(indexes[0]!, rows.passable(indexes[0]!, refusal));
      }
      await nextTurn();
      const half = indexes.length >> 1;
      await this.#writeEach(rows, indexes.slice(0, half), call);
      await this.#writeEach(rows, indexes.slice(half), call);
    }
  }

  /** Returns the refusal of the row. The savepoint also undoes what RAISE(FAIL) would keep. */
  #insertAlone(inserts: Inserts, i: number): Error | undefined {
    const database = this.#database;
    let refusal: Error | undefined;
    database.prepared("savepoint one").run();
    try {
      inserts.run([i]);
    } catch (error) {
      refusal = refusalOf(error);
      if (!refusal || !database.isInTransaction) throw error;
      database.prepared("rollback to one").run();
    }
    database.prepared("release one").run();
    return refusal;
  }
}

function refusalOf(error: unknown): Error | undefined {
  return error instanceof ConveyorError && error.code === Code.InvalidArgument
    ? error
    : rowFault(error);
}
