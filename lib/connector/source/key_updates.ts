/** An update of a key makes one record, which has the new key. Only a mirror also removes the old key. */
import { systemClock } from "../../base/clock.ts";
import { RareWarnings } from "../../net/rare_warnings.ts";
import type { StageContext, TableName } from "../contract.ts";

export type KeyUpdateWarning = (table: TableName) => void;

export function keyUpdateWarning(
  { log, sinksBehind }: StageContext,
): KeyUpdateWarning {
  const warnings = new RareWarnings(systemClock, {
    // An edit of the pipeline can add a sink while the source runs, so each warning asks again.
    warn: async (message, fields) => {
      if ((await sinksBehind?.().catch(() => {}))?.areMirrors) return;
      log.warn(message, fields);
    },
  });
  return ({ schema, name }) =>
    warnings.warn(
      'Key of a row was updated: a sink that is no mirror keeps the old key too. The record has that key in "before"',
      { table: `${schema}.${name}` },
    );
}
