/**
 * Writes each batch to a table in one transaction. If SQLite refuses a row, the sink writes the batch
 * again row by row, and still commits once.
 */
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import { nextTurn } from "../../../base/pause.ts";
import type { BatchView } from "../../../data/batch_view.ts";
import {
  type Session,
  type SessionCall,
  sessionWriter,
} from "../../connection/session_writer.ts";
import type { SinkDriver, StageContext } from "../../contract.ts";
import { unknownFault } from "../../sink/unknown_fault.ts";
import { FieldWarnings } from "../../sql/field_warnings.ts";
import { keyWarnings } from "../../sql/table.ts";
import { TableKeeper } from "../../sql/table_keeper.ts";
import { Database, isFailedExpression, labelOf, rowFault } from "./database.ts";
import type { SinkOptions } from "./definition.ts";
import { Inserts } from "./inserts.ts";
import { type SqliteColumn, tableStore } from "./table.ts";

export const driver: SinkDriver<SinkOptions> = {
  check,
  open: async (options, stage) => {
    await check(options, stage);
    const warnings = new FieldWarnings(stage);
    return sessionWriter(
      labelOf(options.path),
      () => new TableSession(options, stage, warnings),
    );
  },
};

async function check(
  options: SinkOptions,
  stage: StageContext,
): Promise<readonly string[]> {
  using database = new Database(options.path, stage, "write");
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

class TableSession implements Session {
  readonly #database: Database;
  readonly #keeper: TableKeeper<SqliteColumn>;
  readonly #warnings: FieldWarnings;

  constructor(
    options: SinkOptions,
    stage: StageContext,
    warnings: FieldWarnings,
  ) {
    const access = options.create ? "create" : "write";
    this.#database = new Database(options.path, stage, access);
    this.#keeper = keeperOf(this.#database, options, stage);
    this.#warnings = warnings;
  }

  async write(batch: BatchView, call: SessionCall): Promise<void> {
    const database = this.#database;
    try {
      let rows = await this.#keeper.rowsAsBefore(batch);
      const isCurrent = rows && database.exists &&
        rows.table.version === await database.read(() => database.version());
      if (!isCurrent) rows = await this.#keeper.rows(batch, call);
      if (!rows) return;
      const inserts = new Inserts(database, rows), { accepted } = rows;
      await database.write(() => inserts.run(accepted)).catch((error) => {
        if (!refusalOf(error)) throw this.#writeFault(error);
        return this.#writeEach(inserts, accepted, call);
      });
      for (const [i, refusal] of rows.refusals) call.refuse(i, refusal);
      this.#warnings.add(rows);
    } catch (error) {
      throw database.fault(error);
    }
  }

  close(): void {
    this.#database.close();
  }

  /** A deferred constraint or RAISE(ROLLBACK) fails the whole transaction. Then the rows go in halves. */
  async #writeEach(
    inserts: Inserts,
    indexes: readonly number[],
    call: SessionCall,
  ): Promise<void> {
    try {
      const refusals = await this.#database.write(() =>
        indexes.map((i) => this.#insertAlone(inserts, i))
      );
      refusals.forEach((refusal, at) => {
        if (refusal) call.refuse(indexes[at]!, refusal);
      });
      call.written(indexes);
    } catch (error) {
      const refusal = refusalOf(error);
      if (!refusal) throw this.#writeFault(error);
      if (indexes.length === 1) return call.refuse(indexes[0]!, refusal);
      await nextTurn();
      const half = indexes.length >> 1;
      await this.#writeEach(inserts, indexes.slice(0, half), call);
      await this.#writeEach(inserts, indexes.slice(half), call);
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

  #writeFault(error: unknown): unknown {
    if (!isFailedExpression(error)) return error;
    return new ConveyorError(
      unknownFault,
      `Cannot write to ${this.#database.label}: ${messageOf(error)}`,
      { cause: error },
    );
  }
}

function refusalOf(error: unknown): Error | undefined {
  return error instanceof ConveyorError && error.code === Code.InvalidArgument
    ? error
    : rowFault(error);
}
