// Pure
/** Decides how the rows of each table of the source reach the target, and which of them do not. */
import type { SourceTable } from "../../../core/records/table_change.ts";
import type { Obstacle } from "../../shared/cutover/move.ts";
import { matcherOf } from "../../shared/placeholders/table_patterns.ts";
import type { SourceOptions } from "../definition.ts";
import type { SourceRelation } from "./source_side.ts";

export interface Coverage {
  /** The tables that the pipeline names and the mirror cannot follow. The switch copies them, or else withholds them. */
  readonly copies: readonly SourceRelation[];
  readonly withheld: readonly SourceRelation[];
  /** The tables that get no rows, also the withheld ones. */
  readonly unnamed: readonly SourceRelation[];
  /** The columns and rows that the mirrored tables lack. */
  readonly omissions: readonly Obstacle[];
}

export function coverageOf(
  tables: readonly SourceRelation[],
  mirrored: readonly Pick<SourceTable, "schema" | "name" | "columns">[],
  options: Pick<SourceOptions, "tables" | "exclude" | "exclude_columns">,
  hasFunctions: boolean,
): Coverage {
  const isNamed = matcherOf(options.tables),
    isExcluded = matcherOf(options.exclude);
  const isHiding = hidesData(options, hasFunctions);
  const sent = new Map(mirrored.map(({ schema, name, columns }) => [
    JSON.stringify([schema, name]),
    columns.map(([column]) => column),
  ]));
  const copies: SourceRelation[] = [], withheld: SourceRelation[] = [];
  const unnamed: SourceRelation[] = [], omissions: Obstacle[] = [];
  if (hasFunctions) {
    const reason = "A function of the pipeline can change or drop them";
    omissions.push({ object: "the original rows", reason });
  }
  for (const table of tables) {
    const { schema, name, sqlName, isPublished, hasFilter } = table;
    const columns = sent.get(JSON.stringify([schema, name]));
    if (!columns) {
      const isDue = isPublished ||
        isNamed(schema, name) && !isExcluded(schema, name);
      const isCopied = isDue && !isHiding && !hasFilter &&
        !table.hasColumnList;
      (isCopied ? copies : unnamed).push(table);
      if (isDue && !isCopied) withheld.push(table);
      continue;
    }
    if (hasFilter) {
      const reason = "The publication has a row filter";
      omissions.push({ object: `rows of table ${sqlName}`, reason });
    }
    for (const column of table.columns) {
      if (columns.includes(column)) continue;
      const reason = "The pipeline does not send it";
      omissions.push({ object: `column ${sqlName}.${column}`, reason });
    }
  }
  return { copies, withheld, unnamed, omissions };
}

/** A table that stays behind is not copied. Its rows are missed, unless the user has named it. */
export function without(
  coverage: Coverage,
  stays: (table: SourceRelation) => boolean,
  isWaived: (table: SourceRelation) => boolean,
): Coverage {
  const { copies, unnamed } = coverage;
  return {
    ...coverage,
    copies: copies.filter((table) => !stays(table)),
    unnamed: [...unnamed, ...copies.filter(stays)].filter((table) =>
      !isWaived(table)
    ),
  };
}

/** If the pipeline changes or excludes values, no data may pass it by. Only the mirror knows an excluded column after a rename. */
export function hidesData(
  options: Pick<SourceOptions, "exclude_columns">,
  hasFunctions: boolean,
): boolean {
  return hasFunctions || Boolean(options.exclude_columns?.length);
}
