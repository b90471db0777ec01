/** Finds the tables that `snapshot` and `exclude` stand for. */
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { nearest } from "../../base/nearest.ts";
import type { TableName } from "../../connector/contract.ts";
import {
  hasParts,
  hasWildcard,
  type LetterCase,
  matcherOf,
  nameKey,
} from "../../connector/names/table_patterns.ts";
import { labelOf } from "../../connector/snapshot.ts";
import type { ListedTable } from "./dialect.ts";
import type { SnapshotOptions } from "./options.ts";

/** Throws FailedPrecondition if a pattern stands for no table, or if a table cannot be read whole. */
export function chosenTables(
  listed: readonly ListedTable[],
  { snapshot, exclude }: SnapshotOptions,
  letters: LetterCase,
): readonly ListedTable[] {
  const isExcluded = matcherOf(exclude, letters);
  const chosen = new Map<string, ListedTable>();
  for (const pattern of snapshot) {
    const matches = matcherOf([pattern], letters);
    const hasSchema = hasParts(pattern, 2, 2, letters);
    const found = listed.filter(({ schema, name, isVisible, needsName }) =>
      (hasSchema || isVisible) && matches(schema, name) &&
      !(hasWildcard(pattern) && (needsName || name.startsWith("_conveyor_")))
    );
    if (found.length === 0) throw noMatch(pattern, listed);
    for (const table of found) chosen.set(nameKey(table), table);
  }
  // The rows of a partition come with its parent, and are excluded with it.
  const tables = [...chosen.values()].filter(({ schema, name, parents = [] }) =>
    !isExcluded(schema, name) &&
    !parents.some((each) => chosen.has(nameKey(each)))
  );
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

/** A target that gets the rows at once can have the same foreign keys. */
function referredFirst(tables: readonly ListedTable[]): ListedTable[] {
  const left = new Map(tables.map((table) => [nameKey(table), table]));
  const take = (name: TableName): ListedTable[] => {
    const table = left.get(nameKey(name));
    left.delete(nameKey(name));
    return table ? [...table.refersTo.flatMap(take), table] : [];
  };
  return tables.flatMap(take);
}

function noMatch(pattern: string, listed: readonly ListedTable[]): Error {
  const names = listed.map(({ schema, name }) =>
    [schema, name].map((it) => /^[a-z\d_]+$/.test(it) ? it : `"${it}"`)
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
