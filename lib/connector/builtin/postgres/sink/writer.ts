/**
 * Writes each batch to a table in one transaction: with INSERT in two round trips, or with COPY in four.
 * If the server refuses a row, the sink inserts the batch in halves until that row fails alone.
 */
import { systemClock } from "../../../../base/clock.ts";
import { Code } from "../../../../base/errors.ts";
import type { BatchView } from "../../../../data/batch_view.ts";
import { ByteWriter } from "../../../../data/byte_writer.ts";
import type { SessionCall } from "../../../connection/session_writer.ts";
import type { SinkDriver, StageContext } from "../../../contract.ts";
import type { TargetDriver } from "../../../names/target_writer.ts";
import type { FieldWarnings } from "../../../sql/field_warnings.ts";
import { inHalves } from "../../../sql/halves.ts";
import {
  openOneTable,
  sharedConnections,
} from "../../../sql/shared_connections.ts";
import { TableChanged, type TableKeeper } from "../../../sql/table_keeper.ts";
import { BatchCopy, isLarge } from "./copied_rows.ts";
import {
  isRepeatedKey,
  rowFault,
  serverFault,
  type Sql,
  textParameter,
  withDatabase,
  writeFault,
} from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import {
  argumentOf,
  conversionOf,
  insertOf,
  type Parameter,
} from "./inserts.ts";
import {
  postgresCopyPauseBatches,
  postgresKeptBytesMax,
  postgresLockTimeoutMs,
  postgresNewRowsMin,
  postgresPlainInsertRowsMin,
  postgresSetupTimeoutMs,
  postgresSharedIdleMs,
} from "../limits.ts";
import { parametersOf } from "./parameters.ts";
import { joinDatabase } from "../pool.ts";
import { checkSink, checkTable, keeperOf } from "./check.ts";
import { type PostgresColumn, type Rows, versionSql } from "./table.ts";

export const driver: SinkDriver<SinkOptions> = {
  check: (options, stage) =>
    withDatabase(options, (sql) => checkSink(sql, options, stage)),
  open: (options, stage) => openOneTable(share(options, stage), options, stage),
};

export function share(
  options: SinkOptions,
  stage: StageContext,
): Required<TargetDriver<SinkOptions>> {
  return sharedConnections({
    connections: joinDatabase(options),
    lateCode: Code.DeadlineExceeded,
    checkMs: postgresSetupTimeoutMs,
    check: ({ sql }, own) => checkTable(sql, own, stage),
    session: ({ sql }, own, warnings) =>
      new TableSession(sql, own, stage, warnings),
  });
}

/** The timeouts make the server release the locks of a sink that waits for a row, or has lost its connection. */
const openingSql = `
  select set_config('statement_timeout', $1, true), set_config('lock_timeout', '${postgresLockTimeoutMs}', true),
    set_config('idle_in_transaction_session_timeout', $2, true),
    case current_setting('synchronous_commit')
      when 'off' then set_config('synchronous_commit', 'on', true) end`;

/** The memory for the parameters of each connection, which can serve many tables. */
const parameterBytes = new WeakMap<Sql, ByteWriter>();

class TableSession {
  readonly #options: SinkOptions;
  readonly #warnings: FieldWarnings;
  readonly #sql: Sql;
  readonly #keeper: TableKeeper<PostgresColumn>;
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
    options: SinkOptions,
    stage: StageContext,
    warnings: FieldWarnings,
  ) {
    this.#warnings = warnings;
    this.#options = options;
    this.#sql = sql;
    this.#keeper = keeperOf(this.#sql, options, stage);
  }

  async write(batch: BatchView, call: SessionCall): Promise<void> {
    this.#oneRowEach = false;
    this.#searchEndMs = systemClock.monotonicMs() + call.timeoutMs / 2;
    try {
      if (await this.#copy(batch, call)) return;
      let rows = await this.#keeper.rowsAsBefore(batch);
      if (!rows || !await this.#writeAsBefore(rows, call)) {
        rows = await this.#keeper.write(
          batch,
          call,
          (rows, indexes) => this.#writeInHalves(rows, indexes, call),
        );
      }
      if (rows) this.#warnings.add(rows);
    } catch (error) {
      throw serverFault(this.#options, error);
    }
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
      await BatchCopy.of(batch, (slice) => this.#keeper.rowsAsBefore(slice));
    if (!copy) return false;
    try {
      // The server reads the texts of COPY by the types that the columns have, so it needs no lock first.
      await this.#transaction(copy.slices[0]!, call, () => [], copy);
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
    for (const rows of copy.slices) this.#warnings.add(rows);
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
      const convert = () =>
        this.#sql.batch(this.#queries(rows, indexes, conversionOf));
      const refusal = indexes.length > 0 && await rowFault(error, convert);
      if (!refusal) {
        const fault = writeFault(this.#options, error);
        const isChanged = fault.code === Code.Aborted &&
          (await this.#version(this.#sql))[0]!.version !== rows.table.version;
        throw isChanged ? new TableChanged(indexes[0]) : fault;
      }
      if (indexes.length === 1) return call.refuse(indexes[0]!, refusal);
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
    const { table } = rows;
    const onConflict = allRowsAreNew ? "error" : table.onConflict;
    const inserts = () =>
      this.#queries(rows, indexes, (each) => insertOf(each, table, onConflict));
    const added = await this.#transaction(rows, call, inserts).catch((error) =>
      Promise.reject(
        error instanceof TableChanged ? new TableChanged(indexes[0]) : error,
      )
    );
    call.written(indexes);
    this.#newRows = added === indexes.length ? this.#newRows + added : 0;
  }

  /**
   * Resolves with the number of inserted rows. COMMIT has its own round trip, so a write that has timed out
   * cannot commit after its retry. Throws `TableChanged` if the rows were made for another version of the table.
   */
  async #transaction(
    { table }: Rows,
    { timeoutMs, checkLease }: SessionCall,
    inserts: () => ReturnType<Sql["unsafe"]>[],
    copy?: BatchCopy,
  ): Promise<number> {
    // A client that is not reserved could reconnect, and then commit nothing without an error.
    using sql = await this.#sql.reserve();
    const idleMs = Math.min(
      timeoutMs,
      checkLease ? postgresSharedIdleMs : Infinity,
    );
    let added: number;
    try {
      // After an INSERT the transaction has the table's lock, so no change can follow the version.
      const [, , ...results] = await sql.batch([
        sql`begin`,
        sql.unsafe(
          openingSql,
          [timeoutMs, idleMs].map((ms) => textParameter(sql, `${ms}`)),
        ),
        ...inserts(),
        this.#version(sql),
      ]);
      if (results.pop()![0]!.version !== table.version) {
        throw new TableChanged();
      }
      added = results.reduce((sum, { count }) => sum + count, 0);
      await copy?.run(sql);
      // The rows are locked by now. If the lease ends before the commit, the next owner waits for it.
      if (checkLease) await checkLease();
    } catch (error) {
      // If the connection is closed, the first error has the reason.
      await sql`rollback`.catch(() => {});
      throw error;
    }
    await sql`commit`;
    return added;
  }

  #version(sql: Pick<Sql, "unsafe" | "typed">): ReturnType<Sql["unsafe"]> {
    return sql.unsafe(`select ${versionSql} as version`, [
      textParameter(sql, this.#options.table),
    ]);
  }

  /** The queries must be sent before the next call, which reuses their memory. */
  #queries(
    rows: Rows,
    indexes: readonly number[],
    textOf: (parameters: readonly Parameter[]) => string,
  ): ReturnType<Sql["unsafe"]>[] {
    const sql = this.#sql;
    const out = parameterBytes.get(sql) ?? new ByteWriter();
    out.length = 0;
    const statements = parametersOf(rows, indexes, out, this.#oneRowEach);
    if (out.length > postgresKeptBytesMax) parameterBytes.delete(sql);
    else parameterBytes.set(sql, out);
    return statements.map((parameters) =>
      sql.unsafe(
        textOf(parameters),
        parameters.map((each) => textParameter(sql, argumentOf(each))),
      )
    );
  }
}
