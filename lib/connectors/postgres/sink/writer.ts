/**
 * Writes each batch of records to a table in one transaction, with INSERT or with COPY.
 * If the server refuses a row, the sink inserts the batch in halves until that row fails alone.
 */
import postgres from "postgres";
import { systemClock } from "../../../base/clock.ts";
import { Code } from "../../../base/errors.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import { poolSpareShare } from "../../shared/connection/limits.ts";
import type { Connections } from "../../shared/connection/pool.ts";
import type { SessionCall } from "../../shared/connection/session_writer.ts";
import type {
  SinkDriver,
  StageContext,
} from "../../shared/contract/contract.ts";
import { BlockWrites } from "../../shared/sql/block_writes.ts";
import type { FieldWarnings } from "../../shared/sql/field_warnings.ts";
import { inHalves } from "../../shared/sql/halves.ts";
import {
  openOneTable,
  sharedConnections,
  type SharedDriver,
} from "../../shared/sql/shared_connections.ts";
import {
  TableChanged,
  type TableKeeper,
} from "../../shared/sql/table_keeper.ts";
import { LineCopy } from "./copied_lines.ts";
import { BatchCopy, isLarge } from "./copied_rows.ts";
import {
  isRepeatedKey,
  rowFault,
  serverFault,
  type Sql,
  withDatabase,
  writeFault,
} from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { conversionOf } from "./inserts.ts";
import { postgresCopyPauseBatches, postgresSetupTimeoutMs } from "../limits.ts";
import { connectionsOf, joinDatabase, type PooledClient } from "../pool.ts";
import { checkSink, checkTable, keeperOf } from "./check.ts";
import type { PostgresColumn, Rows } from "./table.ts";
import { commit, queriesOf, versionOf } from "./transaction.ts";

/**
 * After this many rows without a conflict, a sink omits ON CONFLICT DO NOTHING for batches of at least
 * this size. If such a batch fails, it is written again with the clause, and the first number doubles.
 */
export const postgresNewRowsMin = 20_000;
const postgresPlainInsertRowsMin = 100;

export const driver: SinkDriver<SinkOptions> = {
  check: (options, stage) =>
    withDatabase(options, (sql) => checkSink(sql, options, stage)),
  open: (options, stage) => openOneTable(share(options), options, stage),
};

export function share(options: SinkOptions): SharedDriver<SinkOptions> {
  // A share of each pool is spare, and no stage gets it for further connections.
  const size = Math.ceil(connectionsOf(options) / (1 - poolSpareShare));
  const connections = joinDatabase(options, {}, size);
  return sharedConnections<SinkOptions, PooledClient, PostgresColumn>({
    connections,
    lateCode: Code.DeadlineExceeded,
    checkMs: postgresSetupTimeoutMs,
    check: ({ sql }, own, { keeper }) => checkTable(sql, own, keeper),
    session: ({ sql }, own, warnings, stage) =>
      new TableSession(sql, connections, own, stage, warnings),
    transaction: {
      commit: ({ sql }, parts, call) => commit(sql, parts, call),
      isRefusal: (error) =>
        error instanceof postgres.PostgresError && error.severity === "ERROR",
    },
  });
}

class TableSession {
  readonly keeper: TableKeeper<PostgresColumn>;
  readonly #options: SinkOptions;
  readonly #warnings: FieldWarnings;
  readonly #sql: Sql;
  readonly #blocks: BlockWrites<PostgresColumn>;
  /** The rows since the last conflict, and the number from which no conflict is expected. */
  #newRows = 0;
  #newRowsMin = postgresNewRowsMin;
  /** The batches until COPY is tried again. */
  #copyPause = 0;
  /** True if the current batch has keys that only the server knows to be equal. */
  #oneRowEach = false;
  /** The time at which the search for refused rows leaves the rest of the batch to the next call. */
  #searchEndMs = 0;

  constructor(
    sql: Sql,
    pool: Connections<PooledClient>,
    options: SinkOptions,
    stage: StageContext,
    warnings: FieldWarnings,
  ) {
    this.#warnings = warnings;
    this.#options = options;
    this.#sql = sql;
    this.keeper = keeperOf(this.#sql, options, stage);
    this.#blocks = new BlockWrites(
      this.keeper,
      warnings,
      new LineCopy(sql, pool, options),
      (batch, call) => this.#writeRecords(batch, call),
    );
  }

  async write(batch: BatchView, call: SessionCall): Promise<void> {
    this.#searchEndMs = systemClock.monotonicMs() + call.timeoutMs / 2;
    try {
      await this.#blocks.write(batch, call, this.#searchEndMs);
    } catch (error) {
      throw serverFault(this.#options, error);
    }
  }

  async #writeRecords(batch: BatchView, call: SessionCall): Promise<void> {
    this.#oneRowEach = false;
    if (await this.#copy(batch, call)) return;
    let rows = await this.keeper.rowsAsBefore(batch);
    if (!rows || !await this.#writeAsBefore(rows, call)) {
      rows = await this.keeper.write(
        batch,
        call,
        (rows, indexes) => this.#writeInHalves(rows, indexes, call),
      );
    }
    if (rows) this.#finish(rows);
  }

  #finish(rows: Rows): void {
    this.#warnings.add(rows);
    rows.cells.free();
  }

  /** ON CONFLICT DO NOTHING is a third of the server's work, so the clause is omitted while no row needs it. */
  get #expectsNewRows(): boolean {
    return this.#options.on_conflict === "nothing" &&
      this.#newRows >= this.#newRowsMin;
  }

  /** Guesses that COPY can store a large batch, and returns false if nothing was written. */
  async #copy(batch: BatchView, call: SessionCall): Promise<boolean> {
    const allRowsAreNew = this.#expectsNewRows;
    const mayCopy = (allRowsAreNew || this.#options.on_conflict === "error") &&
      this.#copyPause-- <= 0 && isLarge(batch);
    const copy = mayCopy &&
      await BatchCopy.of(batch, (slice) => this.keeper.rowsAsBefore(slice));
    if (!copy) return false;
    try {
      // The server reads the texts of COPY by the types that the columns have, so it needs no lock first.
      const part = { rows: copy.slices[0]!, indexes: [] };
      await commit(this.#sql, [part], call, copy);
    } catch (error) {
      if (this.#blamesGuess(error, allRowsAreNew)) {
        this.#copyPause = postgresCopyPauseBatches;
      }
      return false;
    }
    const { refusals } = copy;
    call.written(copy.accepted());
    this.#newRows += batch.count - refusals.length;
    for (const [i, refusal] of refusals) call.refuse(i, refusal);
    for (const rows of copy.slices) this.#finish(rows);
    return true;
  }

  /** Guesses that the table is unchanged, and returns false if nothing was written. */
  async #writeAsBefore(rows: Rows, call: SessionCall): Promise<boolean> {
    const allRowsAreNew = this.#expectsNewRows &&
      rows.accepted.length >= postgresPlainInsertRowsMin;
    try {
      await this.#insert(rows, rows.accepted, call, allRowsAreNew);
    } catch (error) {
      this.#blamesGuess(error, allRowsAreNew);
      return false;
    }
    for (const [i, refusal] of rows.refusals) call.refuse(i, refusal);
    return true;
  }

  /** Learns from a guess that has failed. Returns false if the table has changed, and throws if the server is away. */
  #blamesGuess(error: unknown, allRowsAreNew: boolean): boolean {
    if (error instanceof TableChanged) return false;
    if (serverFault(this.#options, error).code === Code.Unavailable) {
      throw error;
    }
    if (allRowsAreNew) this.#newRowsMin *= 2;
    return true;
  }

  async #writeInHalves(
    rows: Rows,
    indexes: readonly number[],
    call: SessionCall,
  ): Promise<void> {
    try {
      await this.#insert(rows, indexes, call);
    } catch (error) {
      if (error instanceof TableChanged) throw error;
      if (isRepeatedKey(error) && !this.#oneRowEach) {
        this.#oneRowEach = true;
        return await this.#writeInHalves(rows, indexes, call);
      }
      const part = { rows, indexes, oneRowEach: this.#oneRowEach };
      const convert = () =>
        this.#sql.batch(
          queriesOf(this.#sql, [part], (it) => [conversionOf(it)]),
        );
      const refusal = indexes.length > 0 && await rowFault(error, convert);
      if (!refusal) {
        const fault = writeFault(this.#options, error);
        const isChanged = fault.code === Code.Aborted &&
          (await versionOf(this.#sql, rows.table))[0]!.version !==
            rows.table.version;
        throw isChanged ? new TableChanged(indexes[0]) : fault;
      }
      if (indexes.length === 1) {
        return call.refuse(indexes[0]!, rows.passable(indexes[0]!, refusal));
      }
      await inHalves(
        indexes,
        (half) => this.#writeInHalves(rows, half, call),
        this.#searchEndMs,
      );
    }
  }

  async #insert(
    rows: Rows,
    indexes: readonly number[],
    call: SessionCall,
    allRowsAreNew = false,
  ): Promise<void> {
    const part = { rows, indexes, allRowsAreNew, oneRowEach: this.#oneRowEach };
    const added = await commit(this.#sql, [part], call);
    call.written(indexes);
    this.#newRows = added === indexes.length ? this.#newRows + added : 0;
  }
}
