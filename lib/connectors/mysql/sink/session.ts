/** Writes each batch in one transaction. If the server refuses a row, the batch goes in halves until that row fails alone. */
import { systemClock } from "../../../base/clock.ts";
import { hasCode } from "../../../base/errors.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import type { SessionCall } from "../../shared/connection/session_writer.ts";
import type { StageContext } from "../../shared/contract/contract.ts";
import { unknownFault } from "../../shared/sink/unknown_fault.ts";
import type { FieldWarnings } from "../../shared/sql/field_warnings.ts";
import { inHalves } from "../../shared/sql/halves.ts";
import { valueRefusal } from "../../shared/sql/narrow_columns.ts";
import type { Rows } from "../../shared/sql/rows.ts";
import type {
  CommitCall,
  TablePart,
} from "../../shared/sql/shared_connections.ts";
import { TableChanged, TableKeeper } from "../../shared/sql/table_keeper.ts";
import type { Connection } from "../connection.ts";
import type { SinkOptions } from "../definition.ts";
import {
  isOfColumn,
  isOfRow,
  isServerError,
  isTemporary,
  mayBeOfRow,
  rowStates,
  unclearFault,
  wordsOf,
} from "../faults.ts";
import { mysqlLockTimeoutMs, mysqlScriptChars } from "../limits.ts";
import { CreatedTable } from "./created_table.ts";
import { statementsOf } from "./statements.ts";
import { type MySqlColumn, versionIn, versionOf } from "./table.ts";

/** In a cluster, the server ends a sink's transaction after this idle time. */
const mysqlSharedIdleMs = 5_000;

export class TableSession {
  readonly keeper: TableKeeper<MySqlColumn>;
  /** The time at which the search for refused rows leaves the rest of the batch to the next call. */
  #searchEndMs = 0;

  constructor(
    readonly connection: Connection,
    readonly options: SinkOptions,
    stage: StageContext,
    readonly warnings: FieldWarnings,
  ) {
    this.keeper = new TableKeeper(
      options,
      new CreatedTable(connection, options),
      stage,
    );
  }

  async write(batch: BatchView, call: SessionCall): Promise<void> {
    this.#searchEndMs = systemClock.monotonicMs() + call.timeoutMs / 2;
    let rows = await this.keeper.rowsAsBefore(batch);
    if (!rows || !await this.#writeAsBefore(rows, call)) {
      rows = await this.keeper.write(
        batch,
        call,
        (rows, indexes) => this.#writeInHalves(rows, indexes, call),
      );
    }
    if (rows) this.warnings.add(rows);
  }

  /** Guesses that the table is unchanged, and returns false if nothing was written. */
  async #writeAsBefore(
    rows: Rows<MySqlColumn>,
    call: SessionCall,
  ): Promise<boolean> {
    try {
      await this.#commit(rows, rows.accepted, call);
    } catch (error) {
      // A record that blocks at the known table may fit the present one.
      if (
        error instanceof TableChanged || hasCode(error, unknownFault) ||
        isServerError(error) && !isTemporary(error)
      ) return false;
      throw error;
    }
    for (const [i, refusal] of rows.refusals) call.refuse(i, refusal);
    return true;
  }

  async #writeInHalves(
    rows: Rows<MySqlColumn>,
    indexes: readonly number[],
    call: SessionCall,
  ): Promise<void> {
    try {
      await this.#commit(rows, indexes, call);
    } catch (error) {
      if (!mayBeOfRow(error)) throw error;
      if (indexes.length <= 1 || !rowStates.test(error.sqlState)) {
        await this.#requireVersion(rows, indexes);
      }
      if (!isOfRow(error)) throw unclearFault(this.options, error);
      if (indexes.length === 1) {
        const reason = error.errno === 1690 && error.message.includes("exp(if(")
          ? "another row has the same value in a second unique key"
          : wordsOf(error);
        const refusal = valueRefusal(
          `MySQL refused the row: ${reason}`,
          isOfColumn(error),
        );
        return call.refuse(indexes[0]!, rows.passable(indexes[0]!, refusal));
      }
      await inHalves(
        indexes,
        (half) => this.#writeInHalves(rows, half, call),
        this.#searchEndMs,
      );
    }
  }

  async #commit(
    rows: Rows<MySqlColumn>,
    indexes: readonly number[],
    call: SessionCall,
  ): Promise<void> {
    await commit(this.connection, [{ rows, indexes }], call);
    call.written(indexes.filter((i) => !rows.refusals.has(i)));
  }

  async #requireVersion(
    { table }: Rows,
    indexes: readonly number[],
  ): Promise<void> {
    if (await versionOf(this.connection, table.name) !== table.version) {
      throw new TableChanged(indexes[0]);
    }
  }
}

/** COMMIT has its own round trip, so a write that has timed out cannot commit after its retry. */
export async function commit(
  connection: Connection,
  parts: readonly TablePart<MySqlColumn>[],
  { timeoutMs, checkLease }: CommitCall,
): Promise<void> {
  const idleMs = Math.min(timeoutMs, checkLease ? mysqlSharedIdleMs : Infinity);
  const { packetBytes } = connection;
  // A character has up to three bytes.
  const charsMax = Math.min(mysqlScriptChars, packetBytes / 4);
  // The timeouts make the server release the locks of a sink that waits for a row, or has lost its connection.
  let script = `set wait_timeout = ${
    Math.ceil(idleMs / 1_000)
  }, innodb_lock_wait_timeout = ${mysqlLockTimeoutMs / 1_000}; begin`;
  const add = async (statement: string): Promise<void> => {
    if (script.length + statement.length > charsMax) {
      await connection.query(script);
      script = statement;
    } else script += `;${statement}`;
  };
  try {
    for (const { rows, indexes } of parts) {
      for (const each of statementsOf(rows, indexes, packetBytes)) {
        await add(each);
      }
    }
    // The transaction has the locks of the tables, so no change can follow their versions. DO makes the answer a list.
    const shows = parts.map(({ rows }) =>
      `show create table ${rows.table.name}`
    );
    await add(`do 0;${shows.join(";")}`);
    const answers = await connection.query<object[]>(script);
    for (const [n, { rows, indexes }] of parts.entries()) {
      const version = versionIn(answers.at(n - parts.length)!);
      if (version !== rows.table.version) throw new TableChanged(indexes[0]);
    }
    await checkLease?.();
  } catch (error) {
    // If the connection is closed, the first error has the reason.
    await connection.query("rollback; set wait_timeout = default").catch(
      () => {},
    );
    throw error;
  }
  await connection.query("commit; set wait_timeout = default");
}
