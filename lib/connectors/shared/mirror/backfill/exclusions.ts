// Pure: no I/O, no clock, no randomness.
/**
 * Keeps excluded columns out through migrations. A pattern holds each column that it has ever matched, by its
 * identity and by its last name. A new column or table that may have the values of such a column is a suspicion.
 */
import { quote } from "../../../../base/errors.ts";
import type { TableName } from "../../contract/contract.ts";
import {
  columnMatcherOf,
  type LetterCase,
  matcherOf,
} from "../../placeholders/table_patterns.ts";
import { goneExclusionsMax, heldPartsMax } from "../limits.ts";

/** Columns that are compared between a new table and the table of an excluded column. Later columns do not count. */
const siblingNamesMax = 32;

export interface ExclusionOptions {
  readonly exclude_columns?: readonly string[] | undefined;
  readonly include_columns?: readonly string[] | undefined;
  readonly letters?: LetterCase | undefined;
}

export interface Table extends TableName {
  readonly id: number;
  readonly last: number;
  readonly streamed: readonly Column[];
  /** The table and its partitions, and the tables that it inherits from. */
  readonly tree?: readonly { readonly id: number }[];
  readonly ancestors?: readonly { readonly id: number }[];
}

interface Column {
  readonly name: string;
  readonly number: number;
  /** `B` for a boolean, `D` for a time, and `S` for all else. */
  readonly kind: string;
}

/** The name of the exclusions in the memory of the stage. */
export const exclusionsName = "exclusions";

/** By pattern. The cluster stores it, so later versions must read this form. */
export type Exclusions = { readonly [pattern: string]: Exclusion };

interface Exclusion {
  readonly held: readonly Held[];
  /** The tables that looked like replacements when the pattern was new. */
  readonly peers: readonly number[];
  /** The tables that were migrated before the pattern held its columns by their identities. */
  readonly unseen?: readonly number[] | undefined;
}

interface Held extends TableName {
  readonly id: number;
  readonly column: Column;
  /** The name that the column had when the pattern first held it. */
  readonly first: string;
  /** The highest number of a column and the highest id of a table at the last look without a suspicion. */
  readonly last: number;
  readonly newest: number;
  /** Names of the table's other columns. */
  readonly siblings: readonly string[];
  /** The ids of the partitions and child tables that the table has had. */
  readonly parts?: readonly number[] | undefined;
  /** True if the column is gone, and no suspicion came with that. */
  readonly isGone?: true;
}

export interface Review {
  readonly exclusions: Exclusions;
  /** Why tables must wait, by their ids. */
  readonly suspicions: ReadonlyMap<number, string>;
}

/**
 * `isSent` is true for a table that was copied as it is now, and `isMigrated` if a name may have changed since a
 * copy that knew no identities. The `idle` patterns match only in other tables.
 */
export function review<T extends Table>(
  before: Exclusions,
  tables: readonly T[],
  options: ExclusionOptions,
  isSent: (table: T) => boolean,
  idle: readonly string[] = [],
  isMigrated: (table: T) => boolean = () => false,
): Review {
  const exclusions: Record<string, Exclusion> = {};
  const suspicions = new Map<number, string>(), { letters } = options;
  for (const pattern of options.exclude_columns ?? []) {
    const known = before[pattern];
    const held = heldNow(pattern, known?.held ?? [], tables, letters);
    const unsure = known || held.length > 0 || idle.includes(pattern)
      ? []
      : meantBy(pattern, tables, letters).filter((table) => !isSent(table));
    for (const { id } of unsure) {
      suspicions.set(
        id,
        `"exclude_columns" has ${
          quote(pattern)
        }, which matches no column, so the column may have a new name. Correct or remove the entry`,
      );
    }
    if (unsure.length > 0) continue;
    const peers = known?.peers ??
      tables.filter((table) =>
        held.some((it) => suspectsIn(table, it, false).length > 0)
      ).map(({ id }) => id);
    const unseen = known ? known.unseen : tables
      .filter((it) => mayHaveMatched(pattern, it, letters) && isMigrated(it))
      .map(({ id }) => id);
    exclusions[pattern] = { held, peers, unseen };
  }
  const isExcluded = excluderOf(exclusions, options);
  const isIncluded = matcherOf(options.include_columns, letters),
    newest = newestOf(tables);
  const isNew = matcherOf(
    options.exclude_columns?.filter((it) => !before[it]),
    letters,
  );
  for (const [pattern, exclusion] of Object.entries(exclusions)) {
    const { held, peers } = exclusion;
    // Any new word of the operator about the table ends this suspicion.
    const isSettled = ({ schema, name, streamed }: Table): boolean =>
      streamed.some((it) =>
        isIncluded(schema, name, it.name) ||
        before[pattern] && isNew(schema, name, it.name)
      );
    const unseen = (exclusion.unseen ?? []).filter((id) =>
      !tables.some((table) => table.id === id && isSettled(table))
    );
    for (const id of unseen) suspicions.set(id, unseenSuspicion(pattern));
    const isPeer = new Set(peers);
    const next = held.map((each): Held => {
      const found = replacements(each, tables, isPeer).filter(([table, it]) =>
        !isExcluded(table, it) && !isIncluded(table.schema, table.name, it.name)
      );
      for (const [table, { name }] of found) {
        suspicions.set(table.id, suspicionOf(name, each));
      }
      const table = tables.find(({ id }) => id === each.id);
      if (found.length > 0 || each.isGone) return each;
      return table && hasColumn(table, each)
        ? { ...each, last: table.last, newest }
        : { ...each, isGone: true };
    });
    const old = next.filter(({ isGone }) => isGone)
      .slice(0, -goneExclusionsMax);
    const kept = next.filter((each) => !old.includes(each));
    exclusions[pattern] = { held: kept, peers, unseen };
  }
  return { exclusions, suspicions };
}

/** These tables have got rows of another one. So a column like an excluded one is a suspicion, although they have always had it. */
export function withoutPeers(all: Exclusions, ids: number[]): Exclusions {
  return Object.fromEntries(
    Object.entries(all).map(([pattern, it]) => [
      pattern,
      { ...it, peers: it.peers.filter((id) => !ids.includes(id)) },
    ]),
  );
}

/** The names can be those of an earlier time. */
export type Excluder = (
  table: TableName & { readonly id: number },
  column: { readonly name: string; readonly number?: number | undefined },
) => boolean;

export function excluderOf(
  exclusions: Exclusions,
  { exclude_columns = [], letters }: ExclusionOptions,
): Excluder {
  const matches = matcherOf(exclude_columns, letters);
  const held = exclude_columns.flatMap((it) => exclusions[it]?.held ?? []);
  const byId = Map.groupBy(held, ({ id }) => id);
  const byName = Map.groupBy(held, ({ name }) => name);
  return ({ id, schema, name: table }, { name, number }) =>
    matches(schema, table, name) ||
    Boolean(
      byId.get(id)?.some(({ column }) =>
        column.number === number || column.name === name
      ),
    ) ||
    Boolean(
      byName.get(table)?.some((it) =>
        it.schema === schema && it.column.name === name
      ),
    );
}

/** Adds the columns that the pattern now stands for, and gives the others their present names. */
function heldNow(
  pattern: string,
  before: readonly Held[],
  tables: readonly Table[],
  letters: LetterCase | undefined,
): Held[] {
  const isHeld = excluderOf(
    { [pattern]: { held: before, peers: [] } },
    { exclude_columns: [pattern], letters },
  );
  const all = new Map(before.map((it) => [`${it.id}/${it.column.number}`, it]));
  const highest = newestOf(tables);
  for (const table of tables) {
    const { id, schema, name, streamed } = table;
    for (const { name: own, number, kind } of streamed) {
      const column = { name: own, number, kind };
      if (!isHeld(table, column)) continue;
      const { first = own, last = table.last, newest = highest, parts } =
        all.get(`${id}/${number}`) ?? {};
      const siblings = streamed.flatMap((it) => it.name === own ? [] : it.name)
        .slice(0, siblingNamesMax);
      all.set(`${id}/${number}`, {
        id,
        schema,
        name,
        column,
        first,
        last,
        newest,
        siblings,
        parts: partsOf(table, tables, parts),
      });
    }
  }
  return [...all.values()];
}

function partsOf(
  { id, tree = [] }: Table,
  tables: readonly Table[],
  before: readonly number[] = [],
): number[] | undefined {
  const children = tables.filter(({ ancestors }) =>
    ancestors?.some((it) => it.id === id)
  );
  const now = new Set([...tree.slice(1), ...children].map((it) => it.id));
  const all = [...before.filter((it) => !now.has(it)), ...now];
  return all.length > 0 ? all.slice(-heldPartsMax) : undefined;
}

/** The tables that may have the column of a pattern that matches none. */
function meantBy<T extends Table>(
  pattern: string,
  tables: readonly T[],
  letters: LetterCase | undefined,
): T[] {
  const { table: isTable, column: isColumn } = columnMatcherOf(
    pattern,
    letters,
  );
  const named = tables.filter(({ schema, name }) => isTable(schema, name));
  const having = tables.filter((it) =>
    it.streamed.some(({ name }) => isColumn(name))
  );
  return named.length > 0 ? named : having.length > 0 ? having : [...tables];
}

/** True if the pattern may have matched before a column or the table was renamed. */
function mayHaveMatched(
  pattern: string,
  { schema, name, streamed }: Table,
  letters: ExclusionOptions["letters"],
): boolean {
  const { table: isTable, column: isColumn } = columnMatcherOf(
    pattern,
    letters,
  );
  return isTable(schema, name) || streamed.some((it) => isColumn(it.name));
}

/** The new columns that may have got the values of a held column. */
function replacements(
  held: Held,
  tables: readonly Table[],
  peers: ReadonlySet<number>,
): (readonly [Table, Column])[] {
  const isOwn = ({ id, schema, name }: Table): boolean =>
    id === held.id || schema === held.schema && name === held.name;
  const hasGone = !held.isGone && !tables.some(isOwn);
  return tables.flatMap((table) => {
    const columns = isOwn(table)
      ? successorsIn(table, held)
      : peers.has(table.id)
      ? []
      : suspectsIn(table, held, hasGone && table.id > held.newest);
    return columns.map((column) => [table, column] as const);
  });
}

/** For the table of the held column, or a table with its name. */
function successorsIn({ id, streamed }: Table, held: Held): Column[] {
  if (held.isGone) return [];
  const isLost = !streamed.some((it) => it.name === held.column.name);
  return streamed.filter((column) =>
    (id === held.id
      ? column.number > held.last
      : !held.siblings.includes(column.name)) &&
    mayHold(column, held, isLost)
  );
}

/** For another table. If it has most siblings of the held column, it may be a copy of that table. */
function suspectsIn(
  { streamed }: Table,
  held: Held,
  isLost: boolean,
): Column[] {
  const others = streamed.filter(({ name }) => !held.siblings.includes(name));
  const isTwin = 2 * (streamed.length - others.length) > held.siblings.length;
  return others.filter((column) =>
    column.name === held.first || isTwin && mayHold(column, held, isLost)
  );
}

/** If the held column is lost, any name can have taken its place. */
function mayHold(
  { name, kind }: Column,
  { column }: Held,
  isLost: boolean,
): boolean {
  // A flag or the time of an event only tells about such a value.
  const isNote = kind === "B" || kind === "D" && /(_at|At|_on)$/.test(name);
  return (!isNote || kind === column.kind) &&
    (isLost || isAlike(name, column.name));
}

function newestOf(tables: readonly Table[]): number {
  return tables.reduce((highest, { id }) => Math.max(highest, id), 0);
}

function hasColumn({ streamed }: Table, { column }: Held): boolean {
  return streamed.some(({ number }) => number === column.number);
}

/** True if one name has a word of the other. */
function isAlike(one: string, other: string): boolean {
  const has = (a: string, b: string): boolean =>
    (b.match(/\p{Lu}?\p{Ll}{3,}|\p{L}{3,}/gu) ?? [b])
      .some((word) => a.toLowerCase().includes(word.toLowerCase()));
  return has(one, other) || has(other, one);
}

function suspicionOf(column: string, held: Held): string {
  return `its new column ${quote(column)} may replace the excluded column ${
    quote(`${held.name}.${held.column.name}`)
  }. Name it in "exclude_columns", or in "include_columns" to send it`;
}

function unseenSuspicion(pattern: string): string {
  return `it was migrated while the routers were updated, so a column of ${
    quote(pattern)
  } may have a new name. Name that column in "exclude_columns". If there is none, name any column of the table in "include_columns"`;
}
