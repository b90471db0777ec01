/** The reasons for which a mirror stops before it harms its target. */
import {
  mirrorStop,
  tableLabel,
  tableStop,
} from "../../shared/mirror/stops.ts";
import type {
  SourceTables,
  TableName,
} from "../../shared/contract/contract.ts";
import { matcherOf } from "../../shared/placeholders/table_patterns.ts";

export function wouldRead(
  { tables, patterns, excluded }: SourceTables,
  { schema, name }: TableName,
): boolean {
  return tables.some((each) => each.schema === schema && each.name === name) ||
    matcherOf(patterns)(schema, name) && !matcherOf(excluded)(schema, name);
}

export function misfitStop(source: TableName): Error {
  return tableStop(
    source,
    "its copy must be built again. Set on_misfit: continue, or give the target's table the source's columns, types and key",
  );
}

export function loopStop(source: TableName, target: TableName): Error {
  return mirrorStop(
    `Cannot mirror table ${tableLabel(source)} to ${
      tableLabel(target)
    }: the source reads that table of the same database, so each change would come back without end. ` +
      'Choose another database, or a "table" that the source does not read',
  );
}
