// Pure: no I/O, no clock, no randomness.
/** Decides which tables and columns are sent, and which tables are copied, by the catalog or by a change. */
import { crc32c } from "../../../base/crc32c.ts";
import { quote } from "../../../base/errors.ts";
import { renamedSuspicion } from "../../shared/mirror/backfill/excluded_tables.ts";
import {
  excluderOf,
  type Exclusions,
  review,
  type Table,
} from "../../shared/mirror/backfill/exclusions.ts";
import { copyEach, hasCopy } from "../../shared/mirror/backfill/progress.ts";
import type { TableName } from "../../shared/contract/contract.ts";
import {
  hasWildcard,
  matcherOf,
} from "../../shared/placeholders/table_patterns.ts";
import { oldTimeMark, oldTimesWords } from "../old_times.ts";
import {
  type CopyState,
  idOf,
  noteOf,
  type Rules,
  type Seen,
  withheldBy,
  withoutLeftOut,
  withSeen,
} from "./copy_state.ts";

/** A table as the catalog or a change has it. */
export interface Shape extends TableName {
  /** `size` counts the characters of a `char` or `varchar`, or the digits of a second. */
  readonly columns: readonly {
    readonly name: string;
    readonly type: string;
    readonly size?: number | undefined;
    /** Only the catalog has it. */
    readonly definition?: string;
  }[];
  readonly key: readonly string[];
  /** Why it cannot be copied. */
  readonly obstacle?: string | undefined;
  /** Set if `key` is the number of the row. It is the reason to leave the table out if it is too large. */
  readonly keyless?: string;
  readonly hasCascade?: true | undefined;
  /** The columns with texts that a target compares in a cascade, in lower case. */
  readonly textKeys?: readonly string[];
}

export type Admitted<T extends Shape> = T & {
  readonly id: number;
  /** The names of the columns that are not in `columns`. */
  readonly excluded: readonly string[];
};

export interface Followed<T extends Shape> {
  readonly state: CopyState;
  readonly settled: readonly Admitted<T>[];
  /** Why tables are not sent, by their names. */
  readonly leftOut: ReadonlyMap<string, string>;
}

const zeroKeyReason =
  'a key has a date such as 0000-00-00. Change or delete such rows, and run "recopy"';

export function shapeSum({ columns }: Shape): number {
  return sumOf(columns.map(({ name, type }) => [name, type]));
}

/**
 * Queues new and changed tables, and forgets missing ones. A table that `wasAltered` since the catalog was read
 * stays as it is. New tables get ids from `firstId` on, or above all others.
 */
export function follow<T extends Shape>(
  before: CopyState,
  catalog: readonly T[],
  wasAltered: (table: TableName) => boolean,
  rules: Rules,
  firstId: number,
): Followed<T> {
  const kept = Object.entries(before.tables).filter(([, it]) => wasAltered(it));
  const leftOut = new Map<string, string>(), settled: Admitted<T>[] = [];
  // A review would take the excluded columns of such a table for dropped.
  if (kept.some(([, { order }]) => order)) {
    return { state: before, settled, leftOut };
  }
  let nextId = Math.max(
    firstId,
    ...Object.keys(before.tables).map((id) => +id + 1),
  );
  const found = catalog.filter((it) => !wasAltered(it)).map((table) => {
    const id = idOf(before, table) ?? nextId++, { schema, name } = table;
    const seen = before.tables[id] ?? { schema, name };
    return { ...numbered(id, seen, table), seen, table };
  });
  const { exclusions, suspicions } = review(
    before.exclusions ?? {},
    found,
    { ...rules, letters: "any" },
    ({ seen }) => seen.key !== undefined && !seen.isLeftOut,
  );
  const guarded = new Set(heldIds(exclusions, Object.keys(exclusions)));
  const isExcluded = columnFilter(exclusions, rules);
  const tables: Record<number, Seen> = Object.fromEntries(kept),
    due: number[] = [];
  for (const each of found) {
    const { id, seen, table, order } = each,
      sent = admitted(each, seen, table, isExcluded);
    const isTooLarge = table.keyless ? seen.isTooLarge : undefined;
    const reason = suspicions.get(id) ?? withheldReason(before, table, rules) ??
      obstacleOf(sent) ?? (seen.hasZeroKey && zeroKeyReason) ??
      oldTimesReason(seen, table) ?? (isTooLarge && table.keyless);
    // All columns decide the numbers of rows. Only a copy sees all texts of a column.
    const keyNames = table.keyless
      ? sent.columns.map(({ name }) => name)
      : [...table.key, ...table.textKeys ?? []];
    const shape = shapeSum(table),
      key = sumOf(keyNames.map((it) => noteOf(seen, it).id));
    const columns = seen.columns?.filter(({ name }) =>
      table.columns.some((it) => it.name.toLowerCase() === name)
    );
    tables[id] = {
      ...{ schema: table.schema, name: table.name, shape, key, columns },
      order: guarded.has(id) ? order : undefined,
      isLeftOut: reason ? true : undefined,
      hasZeroKey: seen.hasZeroKey,
      hasOddText: seen.hasOddText,
      hasCascade: table.hasCascade,
      isTooLarge,
    };
    if (reason) leftOut.set(`${table.schema}.${table.name}`, reason);
    else settled.push(sent);
    // Without a statement, the binlog lacks the migration and what it did to the rows.
    if (seen.key !== key || (seen.shape ?? shape) !== shape || seen.isLeftOut) {
      due.push(id);
    }
  }
  const removed = Object.keys(before.exclusions ?? {}).filter((it) =>
    !rules.exclude_columns?.includes(it)
  );
  const isSame = JSON.stringify(tables) === JSON.stringify(before.tables);
  const next = {
    ...before,
    tables: isSame ? before.tables : tables,
    exclusions: rules.exclude_columns && exclusions,
  };
  const state = withoutLeftOut(
    copyEach(next, [...due, ...heldIds(before.exclusions, removed)]),
  );
  return { state, settled, leftOut };
}

/** Without a table in the result, these changes are not sent, and a later copy brings their rows. */
export function admit<T extends Shape>(
  before: CopyState,
  table: T,
  rules: Rules,
): { readonly state: CopyState; readonly sent?: Admitted<T> } {
  const id = idOf(before, table), seen = id && before.tables[id];
  if (!seen || seen.isLeftOut) return { state: before };
  const own = numbered(id, seen, table), { exclusions = {} } = before;
  const { suspicions } = review(
    exclusions,
    [own],
    { ...rules, letters: "any" },
    () => true,
  );
  const sent = admitted(own, seen, table, columnFilter(exclusions, rules));
  if (suspicions.has(id) || obstacleOf(sent)) {
    return {
      state: withSeen(before, id, { isLeftOut: true, shape: undefined }),
    };
  }
  const hasGrown = seen.order && seen.order.length < own.order.length;
  return {
    state: hasGrown ? withSeen(before, id, { order: own.order }) : before,
    sent,
  };
}

/** True if the catalog's table has what the state has followed. */
export function isFollowed(
  state: CopyState,
  table: Admitted<Shape>,
  now: Shape | undefined,
): boolean {
  return now !== undefined && hasCopy(state, table.id) &&
    state.tables[table.id]!.shape === shapeSum(now);
}

export function obstacleOf(
  { obstacle, key, columns }: Shape,
): string | undefined {
  const lacking = key.find((name) => !columns.some((it) => it.name === name));
  return obstacle ??
    (key.length === 0
      ? "it has no key. Add a primary key, or a unique key over columns that are NOT NULL"
      : lacking &&
        `its key has the excluded column ${
          quote(lacking)
        }. Remove it from "exclude_columns"`);
}

type Numbered = Table & { readonly order: readonly string[] };
type ColumnFilter = (table: Numbered, seen: Seen, n: number) => boolean;

function numbered(
  id: number,
  seen: Seen,
  { schema, name, columns }: Shape,
): Numbered {
  const ids = columns.map((it) => noteOf(seen, it.name).id);
  const order = [...new Set([...seen.order ?? [], ...ids])];
  const streamed = columns.map(({ name, type }, n) => ({
    name,
    number: order.indexOf(ids[n]!) + 1,
    // No column counts as a flag, since even a `tinyint(1)` can hold a value.
    kind: /^(date|timestamp)/.test(type) ? "D" : "S",
  }));
  return { id, schema, name, last: order.length, streamed, order };
}

function columnFilter(exclusions: Exclusions, rules: Rules): ColumnFilter {
  const isHeld = excluderOf(exclusions, { ...rules, letters: "any" });
  return (table, seen, n) => {
    const column = table.streamed[n]!;
    return rules.exclude_columns !== undefined &&
      (isHeld(table, column) ||
        rules.exclude_columns.includes(noteOf(seen, column.name).hiddenBy!));
  };
}

function admitted<T extends Shape>(
  own: Numbered,
  seen: Seen,
  table: T,
  isExcluded: ColumnFilter,
): Admitted<T> {
  const { sent = [], excluded = [] } = Object.groupBy(
    table.columns,
    (_, n) => isExcluded(own, seen, n) ? "excluded" : "sent",
  );
  return {
    ...table,
    id: own.id,
    columns: sent,
    excluded: excluded.map(({ name }) => name),
  };
}

/** A table that a release has copied stays until its first change. */
function oldTimesReason(seen: Seen, table: Shape): string | undefined {
  const isMirrored = seen.key !== undefined && !seen.isLeftOut;
  return !isMirrored &&
      table.columns.some((it) => it.definition?.includes(oldTimeMark))
    ? oldTimesWords([table])
    : undefined;
}

function withheldReason(
  state: CopyState,
  table: TableName,
  rules: Rules,
): string | undefined {
  const pattern = withheldBy(state, table, rules), { exclude, tables } = rules;
  return pattern && exclude?.includes(pattern) &&
      !matcherOf(tables?.filter((it) => !hasWildcard(it)), "exact")(
        table.schema,
        table.name,
      )
    ? renamedSuspicion(pattern)
    : undefined;
}

function heldIds(
  exclusions: Exclusions | undefined,
  patterns: readonly string[],
): number[] {
  return patterns.flatMap((it) => exclusions![it]!.held.map(({ id }) => id));
}

function sumOf(values: readonly unknown[]): number {
  return crc32c(new TextEncoder().encode(JSON.stringify(values)));
}
