/** What the source of a mirror answers to an operator: at `apply`, at `recopy`, and at a gap. */
import { Code, ConveyorError, quote } from "../../../../base/errors.ts";
import type {
  ReadGap,
  StageMemory,
  StageName,
  TableName,
} from "../../contract/contract.ts";
import {
  type LetterCase,
  matcherOf,
} from "../../placeholders/table_patterns.ts";
import { recopyWayOut } from "../options.ts";
import {
  type ExclusionOptions,
  type Exclusions,
  exclusionsName,
} from "./exclusions.ts";
import { shellWord } from "../../../../base/option_words.ts";

/** A mirror that read on would look healthy and be wrong. Passing the gap copies all tables again. */
export function mirrorGap(gap: ReadGap, { pipelineId }: StageName): ReadGap {
  return {
    ...gap,
    onGap: "stop",
    wayOut: recopyWayOut(pipelineId),
  };
}

/** The tables that `recopy` names. Without patterns, it names all. */
export function namedTables<Table extends TableName>(
  all: readonly Table[],
  patterns: readonly string[],
  { pipelineId }: StageName,
  letters?: LetterCase,
): readonly Table[] {
  return patterns.length === 0 ? all : patterns.flatMap((pattern) => {
    const matches = matcherOf([pattern], letters);
    // The status shows names without quotes.
    const found = all.filter(({ schema, name }) =>
      matches(schema, name) || pattern === `${schema}.${name}`
    );
    if (found.length > 0) return found;
    throw new ConveyorError(
      Code.NotFound,
      `Cannot copy ${quote(pattern)} again: the source has no such table. ` +
        `To list its tables, run: conveyor status ${shellWord(pipelineId)}`,
    );
  });
}

/** Refuses an entry of `exclude_columns` that has never matched. Returns a warning for each that no longer does. */
export async function checkExclusions(
  tables: readonly (TableName & {
    readonly columns: readonly { readonly name: string }[];
  })[],
  { exclude_columns, letters }: ExclusionOptions,
  memory: StageMemory | undefined,
): Promise<string[]> {
  const unused = [...new Set(exclude_columns)].filter((pattern) => {
    const matches = matcherOf([pattern], letters);
    return !tables.some(({ schema, name, columns }) =>
      columns.some((it) => matches(schema, name, it.name))
    );
  });
  const stored = unused.length > 0 && await memory?.load(exclusionsName);
  const exclusions: Exclusions = JSON.parse(stored || "{}");
  return unused.map((pattern) => {
    const { name, column, isGone } = exclusions[pattern]?.held.at(-1) ?? {};
    const entry = `"exclude_columns" has ${quote(pattern)}`;
    // A misspelt name would let a secret column through.
    if (!column) {
      throw new ConveyorError(
        Code.FailedPrecondition,
        `${entry}, which matches no column of the tables. Correct or remove it`,
      );
    }
    return `${entry}, whose column ${
      isGone
        ? "was dropped, or is no longer in a table of the mirror"
        : `is now ${quote(`${name}.${column.name}`)}. It stays excluded`
    }`;
  });
}
