/** An update of a key makes one record, which has the new key. Only a mirror also removes the old key. */
import { systemClock } from "../../base/clock.ts";
import type { Log } from "../../base/log.ts";
import { RareWarnings } from "../../net/rare_warnings.ts";
import type { TableName } from "../contract.ts";

export type KeyUpdateWarning = (table: TableName) => void;

export function keyUpdateWarning(log: Log): KeyUpdateWarning {
  const warnings = new RareWarnings(systemClock, log);
  return ({ schema, name }) =>
    warnings.warn(
      'Key of a row was updated: a sink that is no mirror keeps the old key too. The record has that key in "before"',
      { table: `${schema}.${name}` },
    );
}
