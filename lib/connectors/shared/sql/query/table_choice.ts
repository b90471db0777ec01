/** Finds the tables that `snapshot` and `exclude` stand for. */
import { Code, ConveyorError, quote } from "../../../../base/errors.ts";
import { nearest } from "../../../../base/nearest.ts";
import { optionText } from "../../../../base/option_words.ts";
import type { TableName } from "../../contract/contract.ts";
import {
  hasParts,
  hasWildcard,
  type LetterCase,
  matcherOf,
  nameKey,
} from "../../placeholders/table_patterns.ts";
import { labelOf } from "../../contract/snapshot.ts";
import type { ChosenTable, ListedTable } from "./dialect.ts";
import type { SnapshotOptions } from "./options.ts";

/** Throws FailedPrecondition if a pattern stands for no table, or if a table cannot be read whole. */
export function chosenTables(
  listed: readonly ListedTable[],
  { snapshot, exclude, own_tables }: SnapshotOptions,
  letters: LetterCase,
): readonly ChosenTable[] {
  const isExcluded = matcherOf(exclude, letters);
  const matchesOwn = matcherOf(own_tables, letters);
  const isOwn = ({ schema, name }: TableName) => matchesOwn(schema, name);
  const isApart = (table: ListedTable) => table.addsColumns || isOwn(table);
  const chosen = new Map<string, ListedTable>();
  for (const pattern of snapshot) {
    const found = matching(listed, pattern, letters).filter((table) =>
      isInReach(table, pattern, letters) &&
      (table.kind === "table" || !hasWildcard(pattern) || isOwn(table))
    );
    if (found.length === 0) throw noMatch(pattern, listed);
    for (const table of found) chosen.set(nameKey(table), table);
  }
  // The rows of a child come with its parent, and are excluded with it. Further columns need a table of their own.
  const own = [...chosen.values()].filter((table) =>
    !isExcluded(table.schema, table.name) &&
    (isApart(table) || !table.parents?.some((it) => chosen.has(nameKey(it))))
  );
  const children = own.filter(isApart);
  const isNamed = matcherOf(snapshot.filter((it) => !hasWildcard(it)), letters);
  const tables = own.map((table) => ({
    ...table,
    without: children.filter((child) =>
      (!isNamed(table.schema, table.name) ||
        isOwn(child) && !child.addsColumns) &&
      child.parents?.some((each) => nameKey(each) === nameKey(table))
    ),
  }));
  if (tables.length === 0) {
    throw refusal('"exclude" leaves none of the tables of "snapshot"');
  }
  const closed = tables.filter(({ obstacle }) => obstacle);
  if (closed.length === 0) return referredFirst(tables);
  throw refusal(
    `Cannot read ${
      closed.map((each) => `${labelOf(each)} (${each.obstacle})`).join(", ")
    }. Use a user who may read all rows, or name such tables in "exclude"`,
  );
}

/** The views, and the tables of other schemas, that a user could expect behind a `*`. */
export function missedTables(
  listed: readonly ListedTable[],
  chosen: readonly ListedTable[],
  { snapshot, exclude }: SnapshotOptions,
  letters: LetterCase,
): Record<"views" | "elsewhere", readonly ListedTable[]> {
  const isExcluded = matcherOf(exclude, letters);
  const taken = new Set(chosen.map(nameKey));
  const missed = listed.filter((table) =>
    !isExcluded(table.schema, table.name) &&
    ![table, ...table.parents ?? []].some((it) => taken.has(nameKey(it)))
  );
  const of = (kind: ListedTable["kind"], inReach: boolean) => [
    ...new Set(
      snapshot.filter(hasWildcard).flatMap((pattern) =>
        matching(missed, pattern, letters).filter((table) =>
          table.kind === kind && isInReach(table, pattern, letters) === inReach
        )
      ),
    ),
  ];
  return { views: of("view", true), elsewhere: of("table", false) };
}

/** A pattern without a schema can mean these tables or not. */
export function refuseElsewhere(tables: readonly ListedTable[]): void {
  if (tables.length === 0) return;
  const patterns = [
    ...new Set(tables.map(({ schema }) => `${patternOf(schema)}.*`)),
  ];
  throw refusal(
    `A pattern without a schema also matches tables of other schemas, such as ${
      labelOf(tables[0]!)
    }. ` +
      `To copy them, name the schemas, as in '*.*'. To leave them out, set ${
        optionText("source", "exclude", patterns)
      }`,
  );
}

function patternOf(name: string): string {
  return /^[a-z\d_]+$/.test(name) ? name : `"${name}"`;
}

function matching(
  tables: readonly ListedTable[],
  pattern: string,
  letters: LetterCase,
): readonly ListedTable[] {
  const matches = matcherOf([pattern], letters);
  return tables.filter(({ schema, name }) =>
    matches(schema, name) &&
    !(hasWildcard(pattern) && name.startsWith("_conveyor_"))
  );
}

function isInReach(
  { isVisible }: ListedTable,
  pattern: string,
  letters: LetterCase,
): boolean {
  return isVisible || hasParts(pattern, 2, 2, letters);
}

/** A target that gets the rows at once can have the same foreign keys. */
function referredFirst(tables: readonly ChosenTable[]): ChosenTable[] {
  const left = new Map(tables.map((table) => [nameKey(table), table]));
  const take = (name: TableName): ChosenTable[] => {
    const table = left.get(nameKey(name));
    left.delete(nameKey(name));
    return table ? [...table.refersTo.flatMap(take), table] : [];
  };
  return tables.flatMap(take);
}

function noMatch(pattern: string, listed: readonly ListedTable[]): Error {
  const names = listed.map(({ schema, name }) =>
    [schema, name].map(patternOf)
      .join(".")
  );
  const plain = (name: string) => name.replaceAll('"', "").toLowerCase();
  const meant = pattern === "*"
    ? names[0]?.replace(/^("[^"]*"|\w+).*/, "$1.*")
    : names.find((name) => `.${plain(name)}`.endsWith(`.${plain(pattern)}`)) ??
      nearest(pattern, names);
  return refusal(
    `No table that the user can see matches ${quote(pattern)}${
      meant ? `; did you mean ${meant}?` : ""
    }`,
  );
}

function refusal(message: string): Error {
  return new ConveyorError(Code.FailedPrecondition, message);
}
