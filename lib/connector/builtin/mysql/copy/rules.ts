/** What the options of a source with `existing_rows` mean on its server. */
import { cascadeRule } from "../changes/cascades.ts";
import { selectionOf } from "../changes/selection.ts";
import type { Connection } from "../connection.ts";
import type { SourceOptions } from "../source_definition.ts";
import type { Rules } from "./copy_state.ts";

/** Names a random text in the memory of the stage, which ends with its pipeline. */
export const pipelineName = "pipeline";

export async function rulesOf(
  db: Connection,
  options: SourceOptions,
): Promise<Rules> {
  const [row] = await db.lists<[string]>("select @@lower_case_table_names");
  return {
    ...options,
    isSelected: await selectionOf(db, options),
    foldsCase: Number(row![0]) > 0,
    cascades: await cascadeRule(db, options),
  };
}
