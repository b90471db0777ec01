// Pure
/** Decides how the rows of each table of the source reach the target, and which of them do not. */
import type { SourceTable } from "../../../../data/table_change.ts";
import type { Obstacle } from "../../../move.ts";
import type { SourceOptions } from "../definition.ts";
import { matcherOf } from "../table_patterns.ts";
import type { SourceRelation } from "./source_side.ts";

export interface Coverage {
  /** The tables that the pipeline names and the mirror cannot follow, with the columns to copy. */
  readonly copies: readonly SourceRelation[];
  /** The tables that stay empty. */
  readonly unnamed: readonly SourceRelation[];
  /** The columns and rows that the other tables lack. */
  readonly omissions: readonly Obstacle[];
}

export function coverageOf(
  tables: readonly SourceRelation[],
  mirrored: readonly Pick<SourceTable, "schema" | "name" | "columns">[],
  options: Pick<SourceOptions, "tables" | "exclude" | "exclude_columns">,
  hasFunctions: boolean,
): Coverage {
  const [isNamed, isExcluded, isHidden] = [
    matcherOf(options.tables),
    matcherOf(options.exclude),
    matcherOf(options.exclude_columns),
  ];
  const sent = new Map(mirrored.map(({ schema, name, columns }) => [
    JSON.stringify([schema, name]),
    columns.map(([column]) => column),
  ]));
  const copies: SourceRelation[] = [], unnamed: SourceRelation[] = [];
  const omissions: Obstacle[] = [];
  if (hasFunctions) {
    const reason = "A function of the pipeline can change or drop them";
    omissions.push({ object: "the original rows", reason });
  }
  for (const table of tables) {
    const { schema, name, sqlName, isPublished, hasFilter } = table;
    let columns = sent.get(JSON.stringify([schema, name]));
    const isCopied = !columns && !hasFunctions && !hasFilter &&
      (isPublished || isNamed(schema, name) && !isExcluded(schema, name));
    if (isCopied) {
      columns = table.columns.filter((each) => !isHidden(schema, name, each));
      copies.push({ ...table, columns });
    }
    if (!columns) unnamed.push(table);
    else if (hasFilter) {
      const reason = "The publication has a row filter";
      omissions.push({ object: `rows of table ${sqlName}`, reason });
    }
    for (const column of columns ? table.columns : []) {
      if (columns!.includes(column)) continue;
      const reason = "The pipeline does not send it";
      omissions.push({ object: `column ${sqlName}.${column}`, reason });
    }
  }
  return { copies, unnamed, omissions };
}
