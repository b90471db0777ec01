/** The driver of the sink, for one table or for each table that the records name. */
import { Code } from "../../base/errors.ts";
import type { SinkDriver } from "../shared/contract/contract.ts";
import {
  openOneTable,
  sharedConnections,
  type SharedDriver,
} from "../shared/sql/shared_connections.ts";
import { keyWarnings } from "../shared/sql/table.ts";
import { tableDriver } from "../shared/sql/table_driver.ts";
import type { TableKeeper } from "../shared/sql/table_keeper.ts";
import { type Connection, quoted, withConnection } from "./connection.ts";
import type { SinkOptions } from "./definition.ts";
import { isServerError } from "./faults.ts";
import { mysqlSetupTimeoutMs } from "./limits.ts";
import { joinDatabase } from "./pool.ts";
import { openBuilder } from "./sink/builder.ts";
import { checkKeyless } from "./sink/created_table.ts";
import { withDatabases } from "./sink/databases.ts";
import { drafts } from "./sink/drafts.ts";
import { stringOf } from "./sink/literals.ts";
import { commit, TableSession } from "./sink/session.ts";
import { conflictClause } from "./sink/statements.ts";
import { type MySqlColumn, nameOf } from "./sink/table.ts";
import { tableNaming } from "./sink/table_names.ts";

const oneTable: SinkDriver<SinkOptions> = {
  async check(options, stage) {
    const tables = share(options);
    try {
      return await tables.check(options, stage);
    } finally {
      await tables.close();
    }
  },
  open: (options, stage) => openOneTable(share(options), options, stage),
};

export const driver: SinkDriver<SinkOptions> = withDatabases(
  tableDriver(oneTable, drafts, openBuilder, {
    naming: tableNaming,
    checkServer: (options) =>
      withConnection(options, (each) => each.query("do 1")),
    share,
  }),
);

function share(options: SinkOptions): SharedDriver<SinkOptions> {
  return sharedConnections({
    connections: joinDatabase(options),
    lateCode: Code.DeadlineExceeded,
    checkMs: mysqlSetupTimeoutMs,
    check: (connection, own, { keeper }) =>
      checkTable(connection, own, keeper, own.table === options.table),
    session: (connection, own, warnings, stage) =>
      new TableSession(connection, own, stage, warnings),
    transaction: { commit, isRefusal: isServerError },
  });
}

/** Tries the statements of the stage without a row, so the server itself checks the rights. */
async function checkTable(
  connection: Connection,
  options: SinkOptions,
  keeper: TableKeeper<MySqlColumn>,
  isOnly: boolean,
): Promise<readonly string[]> {
  const table = await keeper.check();
  const name = nameOf(options);
  if (!table) {
    await connection.query(
      `prepare trial from ${
        stringOf(`create table ${name} (n int)`)
      }; drop prepare trial`,
    );
    // With several tables, a refusal would make dead letters. The first write stops instead.
    if (isOnly) await checkKeyless(connection, options);
    return [];
  }
  const kept = table.onConflict === "update" ? table.requiredColumns : [];
  const names = [
    ...new Set([...table.columns, ...kept].map((each) => quoted(each.name))),
  ];
  if (table.columns.length > 0) {
    await connection.query(
      `insert into ${name} (${names}) select ${
        names.map(() => "null")
      } from dual where false ${conflictClause(table.columns, table)}`,
    );
  }
  if (table.deletesRows) {
    await connection.query(`delete from ${name} where false`);
  }
  return keyWarnings(options, table);
}
