/** The driver of the sink: the writer of one table, for a draft or for each table that the records name. */
import type { SinkDriver, StageContext } from "../shared/contract/contract.ts";
import { filledIn } from "../shared/placeholders/template.ts";
import { tableDriver } from "../shared/sql/table_driver.ts";
import { withDatabase } from "./database.ts";
import type { SinkOptions } from "./definition.ts";
import { drafts } from "./replace/drafts.ts";
import { openBuilder } from "./sink/builder.ts";
import { requirePrimary } from "./sink/rights.ts";
import { driver as oneTable, share } from "./sink/writer.ts";
import { tableNaming } from "./sink/table_names.ts";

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

/** With `create`, a name that stands for all shows if the options and the rights allow a new table. */
function checkServer(
  options: SinkOptions,
  stage: StageContext,
): Promise<unknown> {
  const hasOneSchema = !/\0.*\./s.test(filledIn(options.table, () => "\0"));
  const table = filledIn(options.table, () => "_");
  return options.create && hasOneSchema
    ? oneTable.check!({ ...options, table }, stage)
    : withDatabase(options, (sql) => requirePrimary(sql, options));
}
