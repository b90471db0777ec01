// Pure
/** Finds the data of the source that the mirror does not bring. */
import type { SourceTable } from "../../../core/records/table_change.ts";
import type { Comparison, Obstacle } from "../../shared/cutover/move.ts";
import { nameKey } from "../../shared/placeholders/table_patterns.ts";
import type { FoundTable } from "./source_side.ts";

export function coverageOf(
  found: readonly Omit<FoundTable, "counter">[],
  mirrored: readonly Pick<SourceTable, "schema" | "name" | "columns">[],
  hasFunctions: boolean,
): Pick<Comparison, "obstacles" | "omissions"> {
  const sent = new Map(mirrored.map((it) => [nameKey(it), it.columns]));
  const obstacles: Obstacle[] = [], omissions: Obstacle[] = [];
  if (hasFunctions) {
    const reason = "A function of the pipeline can change or drop them";
    omissions.push({ object: "the original rows", reason });
  }
  for (const table of found) {
    const columns = sent.get(nameKey(table));
    const label = `${table.schema}.${table.name}`;
    if (columns) {
      for (const column of table.columns) {
        if (columns.some(([name]) => name === column)) continue;
        const reason = "The pipeline does not send it";
        omissions.push({ object: `column ${label}.${column}`, reason });
      }
    } else if (table.isSelected) {
      const reason =
        'The mirror leaves it out, and the status of the pipeline says why. Mend that, or name it in "exclude"';
      obstacles.push({ object: `table ${label}`, reason });
    } else {
      const reason = "The pipeline does not mirror it";
      omissions.push({ object: `table ${label}`, reason });
    }
  }
  return { obstacles, omissions };
}
