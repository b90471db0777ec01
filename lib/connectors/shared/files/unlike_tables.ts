/** Warns if the files, members or sheets of one source have different columns, because a sink joins them. */
import { quote } from "../../../base/errors.ts";
import { guess, ofSource } from "../../../base/problem.ts";
import type { StageContext } from "../contract/contract.ts";

/** Warnings of one source about inputs with other columns. Further inputs are not named. */
const unlikeTablesMax = 10;

export interface InputTable {
  /** JSON and text have none. */
  readonly names: readonly string[];
  /** True for Parquet and Avro, whose later files often have more columns. */
  readonly hasSchema?: true;
}

/** The first input of each source, and the differences that were reported. */
const firstTables = new WeakMap<
  StageContext,
  { place: string; names: Set<string>; reported: Set<string> }
>();

export function compareTable(
  stage: StageContext,
  place: string,
  table: InputTable,
): void {
  const names = new Set(table.names.filter(Boolean));
  const first = firstTables.get(stage) ?? { place, names, reported: new Set() };
  firstTables.set(stage, first);
  const added = listOf(names.difference(first.names));
  const missing = listOf(first.names.difference(names));
  const mayGrow = table.hasSchema && first.names.size > 0;
  if (mayGrow ? !added || !missing : !added && !missing) return;
  const { reported } = first, key = `${added};${missing}`;
  if (reported.has(key) || reported.size >= unlikeTablesMax) return;
  reported.add(key);
  stage.log.warn(
    "Inputs with different columns are read as one table",
    { first: first.place, other: place, added, missing },
    guess(
      ofSource("To read them apart, narrow the path,", "members"),
      ofSource("or", "sheet"),
      ...stage.run && !stage.table
        ? [ofSource("For a table of each, set", "tables", ["*"])]
        : [],
    ),
  );
}

function listOf(names: ReadonlySet<string>): string {
  return [...names].slice(0, 5).map(quote).join(", ");
}
