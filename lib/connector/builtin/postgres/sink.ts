/**
 * Writes each batch to a table in one transaction, with two round trips. If the server refuses a row,
 * the sink writes the batch in halves until that row fails alone.
 */
import { Code } from "../../../base/errors.ts";
import type { BatchView } from "../../../data/batch_view.ts";
import { ByteWriter } from "../../../data/byte_writer.ts";
import {
  type Session,
  type SessionCall,
  sessionWriter,
} from "../../connection/session_writer.ts";
import type { SinkDriver, StageContext } from "../../contract.ts";
import { FieldWarnings } from "../../sql/field_warnings.ts";
import { keyWarnings } from "../../sql/table.ts";
import { TableKeeper } from "../../sql/table_keeper.ts";
import { requireCreate, tableStore } from "./created_table.ts";
import {
  connect,
  disconnect,
  isRepeatedKey,
  rowFault,
  serverFault,
  serverOf,
  type Sql,
  textParameter,
  withDatabase,
  writeFault,
} from "./database.ts";
import type { SinkOptions } from "./definition.ts";
import {
  argumentOf,
  conversionOf,
  insertOf,
  type Parameter,
} from "./inserts.ts";
import {
  postgresKeptBytesMax,
  postgresNewRowsMin,
  postgresPlainInsertRowsMin,
} from "./limits.ts";
import { parametersOf } from "./parameters.ts";
import { rightsWarnings } from "./rights.ts";
import { type PostgresColumn, type Rows, versionSql } from "./table.ts";

export const driver: SinkDriver<SinkOptions> = {
  check,
  open: async (options, stage) => {
    await withDatabase(options, (sql) => keeperOf(sql, options, stage).check());
    const warnings = new FieldWarnings(stage);
    return sessionWriter(
      serverOf(options),
      () => new TableSession(options, stage, warnings),
      Code.DeadlineExceeded,
    );
  },
};

async function check(
  options: SinkOptions,
  stage: StageContext,
): Promise<readonly string[]> {
  return await withDatabase(options, async (sql) => {
    const table = await keeperOf(sql, options, stage).check();
    if (!table) return await requireCreate(sql, options).then(() => []);
    return [
      ...await rightsWarnings(sql, table),
      ...keyWarnings(options, table),
    ];
  });
}

function keeperOf(
  sql: Sql,
  options: SinkOptions,
  stage: StageContext,
): TableKeeper<PostgresColumn> {
  return new TableKeeper(options, tableStore(sql, options), stage);
}

/** The timeouts make the server release the locks of a sink that has lost its connection. */
const openingSql = `
  select ${versionSql} as version,
    set_config('statement_timeout', $2, true),
    set_config('idle_in_transaction_session_timeout', $2, true),
    case current_setting('synchronous_commit')
      when 'off' then set_config('synchronous_commit', 'on', true) end`;

/** What a transaction takes for granted. If the version is wrong, the transaction is rolled back. */
interface Guess {
  readonly version: string;
  readonly allRowsAreNew: boolean;
}

class TableSession implements Session {
  readonly #options: SinkOptions;
  readonly #warnings: FieldWarnings;
  readonly #sql: Sql;
  readonly #keeper: TableKeeper<PostgresColumn>;
  #parameterBytes = new ByteWriter();
  /** The rows since the last conflict, and the number from which no conflict is expected. */
  #newRows = 0;
  #newRowsMin = postgresNewRowsMin;
  /** True if the current batch has keys that only the server knows to be equal. */
  #oneRowEach = false;

  constructor(
    options: SinkOptions,
    stage: StageContext,
    warnings: FieldWarnings,
  ) {
    this.#warnings = warnings;
    this.#options = options;
    this.#sql = connect(options);
    this.#keeper = keeperOf(this.#sql, options, stage);
  }

  async write(batch: BatchView, call: SessionCall): Promise<void> {
    this.#oneRowEach = false;
    try {
      let rows = await this.#keeper.rowsAsBefore(batch);
      if (!rows || !await this.#writeAsBefore(rows, call)) {
        rows = await this.#keeper.rows(batch, call);
        if (!rows) return;
        await this.#writeInHalves(rows, rows.accepted, call);
      }
      for (const [i, refusal] of rows.refusals) call.refuse(i, refusal);
      this.#warnings.add(rows);
    } catch (error) {
      throw serverFault(this.#options, error);
    }
  }

  close(): Promise<void> {
    return disconnect(this.#sql);
  }

  /**
   * Guesses that the table is unchanged, and returns false if nothing was written. ON CONFLICT DO
   * NOTHING is a third of the server's work, so the clause is omitted while no row needs it.
   */
  async #writeAsBefore(rows: Rows, call: SessionCall): Promise<boolean> {
    const { accepted, table: { version, onConflict } } = rows;
    const allRowsAreNew = onConflict === "nothing" &&
      this.#newRows >= this.#newRowsMin &&
      accepted.length >= postgresPlainInsertRowsMin;
    try {
      return await this.#commit(rows, accepted, call, {
        version,
        allRowsAreNew,
      });
    } catch (error) {
      if (serverFault(this.#options, error).code === Code.Unavailable) {
        throw error;
      }
      if (allRowsAreNew) this.#newRowsMin *= 2;
      return false;
    }
  }

  async #writeInHalves(
    rows: Rows,
    indexes: readonly number[],
    call: SessionCall,
  ): Promise<void> {
    try {
      await this.#commit(rows, indexes, call);
    } catch (error) {
      if (isRepeatedKey(error) && !this.#oneRowEach) {
        this.#oneRowEach = true;
        return await this.#writeInHalves(rows, indexes, call);
      }
      const convert = () =>
        this.#sql.batch(this.#queries(rows, indexes, conversionOf));
      const refusal = indexes.length > 0 && await rowFault(error, convert);
      if (!refusal) throw writeFault(this.#options, error);
      if (indexes.length === 1) return call.refuse(indexes[0]!, refusal);
      const half = indexes.length >> 1;
      await this.#writeInHalves(rows, indexes.slice(0, half), call);
      await this.#writeInHalves(rows, indexes.slice(half), call);
    }
  }

  /** COMMIT has its own round trip, so a write that has timed out cannot commit after its retry. */
  async #commit(
    rows: Rows,
    indexes: readonly number[],
    { timeoutMs, written }: SessionCall,
    guess?: Guess,
  ): Promise<boolean> {
    const { table } = rows;
    const onConflict = guess?.allRowsAreNew ? "error" : table.onConflict;
    // A client that is not reserved could reconnect, and then commit nothing without an error.
    using sql = await this.#sql.reserve();
    const settings = [this.#options.table, `${timeoutMs}`];
    const [, [opening], ...inserts] = await sql.batch([
      sql`begin`,
      sql.unsafe(openingSql, settings.map((text) => textParameter(sql, text))),
      ...this.#queries(
        rows,
        indexes,
        (each) => insertOf(each, table, onConflict),
      ),
    ]).catch(async (error) => {
      // If the connection is closed, the first error has the reason.
      await sql`rollback`.catch(() => {});
      throw error;
    });
    if (guess && opening!.version !== guess.version) {
      await sql`rollback`;
      return false;
    }
    await sql`commit`;
    written(indexes);
    const added = inserts.reduce((sum, { count }) => sum + count, 0);
    this.#newRows = added === indexes.length ? this.#newRows + added : 0;
    return true;
  }

  /** The queries must be sent before the next call, which reuses their memory. */
  #queries(
    rows: Rows,
    indexes: readonly number[],
    textOf: (parameters: readonly Parameter[]) => string,
  ): ReturnType<Sql["unsafe"]>[] {
    const sql = this.#sql;
    const out = this.#parameterBytes;
    out.length = 0;
    const statements = parametersOf(rows, indexes, out, this.#oneRowEach);
    if (out.length > postgresKeptBytesMax) {
      this.#parameterBytes = new ByteWriter();
    }
    return statements.map((parameters) =>
      sql.unsafe(
        textOf(parameters),
        parameters.map((each) => textParameter(sql, argumentOf(each))),
      )
    );
  }
}
