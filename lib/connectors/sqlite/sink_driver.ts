/** The driver of the sink: the writer of one table, for a draft or for each table that the records name. */
import { ownSessions } from "../shared/connection/pool.ts";
import type { SinkDriver, StageContext } from "../shared/contract/contract.ts";
import type { TargetDriver } from "../shared/placeholders/target_writer.ts";
import { tableDriver } from "../shared/sql/table_driver.ts";
import { sharedConnections } from "../shared/sql/shared_connections.ts";
import { openBuilder } from "./builder.ts";
import { Database, labelOf } from "./database.ts";
import type { SinkOptions } from "./definition.ts";
import { sqliteLockWaitMs } from "./limits.ts";
import { drafts } from "./replace/drafts.ts";
import {
  checkTable,
  connect,
  driver as oneTable,
  TableSession,
} from "./sink.ts";
import { tableNaming } from "./table_names.ts";
import { tryWrite } from "./write_trial.ts";

export const driver: SinkDriver<SinkOptions> = tableDriver(
  oneTable,
  drafts,
  openBuilder,
  {
    naming: tableNaming,
    checkServer,
    share,
  },
);

async function checkServer(
  options: SinkOptions,
  stage: StageContext,
): Promise<unknown> {
  // No table has the name of the template, so this checks the options of a new table.
  if (options.create) return await oneTable.check!(options, stage);
  using database = new Database(options.path, stage, "write");
  return await database.read(() => database.version())
    .then(() => tryWrite(database, options, stage))
    .catch((error) => Promise.reject(database.fault(error)));
}

function share(
  options: SinkOptions,
  stage: StageContext,
): TargetDriver<SinkOptions> {
  return sharedConnections({
    connections: ownSessions(
      labelOf(options.path),
      () => connect(options, stage),
    ),
    checkMs: 10 * sqliteLockWaitMs,
    check: (database, own) => checkTable(database, own, stage),
    session: (database, own, warnings, stage) =>
      new TableSession(database, own, stage, warnings),
  });
}
