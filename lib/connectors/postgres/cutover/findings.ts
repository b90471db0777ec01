/** What a pair of schemas says about the mirror's tables, and about the two servers. */
import type { SourceTable } from "../../../core/records/table_change.ts";
import { listed } from "../../shared/mirror/name_list.ts";
import type { Obstacle } from "../../shared/cutover/move.ts";
import type { Coverage } from "./coverage.ts";
import { tableKey } from "./dumps.ts";
import { plainName } from "./schema/sql_text.ts";
import type { SchemaPair, Side } from "./schema_pair.ts";

/** A column that the cutover added itself would lack its values. */
export function hasFollowed(
  { found }: SchemaPair,
  table: SourceTable,
): boolean {
  const names = found.get(tableKey(table))?.columns?.map(({ name }) =>
    plainName(name)
  );
  return table.columns.every(([name]) => names?.includes(name));
}

export function tableObstacles(
  { wanted, mirrored }: SchemaPair,
  tables: readonly SourceTable[],
  { withheld }: Coverage,
): Obstacle[] {
  const keys = new Set(tables.map(tableKey));
  return [
    ...wanted.filter(({ key, parent }) => parent && keys.has(key)).map((
      { key },
    ) => ({
      object: key,
      reason: "It is a partition, and the pipeline must mirror its whole table",
    })),
    ...withheld.map(tableKey).filter((key) => mirrored.includes(key)).map((
      key,
    ) => ({
      object: key,
      reason:
        "The mirror no longer follows it, so its rows are old. The status of the pipeline says why",
    })),
  ];
}

export function warningsOf(
  { foreign }: SchemaPair,
  source: Side,
  target: Side,
): string[] {
  const names = foreign.map(({ key }) => key);
  return [
    ...source.locale === target.locale ? [] : [
      `Texts can sort and compare in another way: the source has ${source.locale}, and the target has ${target.locale}`,
    ],
    ...names.length > 0
      ? [`Only the target has these, and they stay: ${listed(names)}`]
      : [],
  ];
}
