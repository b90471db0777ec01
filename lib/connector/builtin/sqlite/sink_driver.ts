/** The driver of the sink: the writer of one table, for each table that the records name. */
import type { SinkDriver, StageContext } from "../../contract.ts";
import { withTargets } from "../../names/target_writer.ts";
import { Database } from "./database.ts";
import type { SinkOptions } from "./definition.ts";
import { driver as oneTable } from "./sink.ts";
import { tableNaming } from "./table_names.ts";

export const driver: SinkDriver<SinkOptions> = withTargets(oneTable, {
  naming: tableNaming,
  template: ({ table }) => table,
  optionsFor: (options, table) => ({ ...options, table }),
  checkServer,
});

async function checkServer(
  options: SinkOptions,
  stage: StageContext,
): Promise<unknown> {
  // No table has the name of the template, so this checks the options of a new table.
  if (options.create) return await oneTable.check!(options, stage);
  using database = new Database(options.path, stage, "write");
  return await database.read(() => database.version())
    .catch((error) => Promise.reject(database.fault(error)));
}
