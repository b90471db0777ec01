// Pure: no I/O, no clock, no randomness.
/** Decides how the changes of a table are read that have one description in the stream. */
import type {
  Excluder,
  ExclusionOptions,
} from "../../shared/mirror/backfill/exclusions.ts";
import type { Column, Relation } from "../wire/pgoutput.ts";
import {
  type CopyState,
  isCopyDue,
  type MigrationOptions,
  rulesOf,
} from "./copy_state.ts";
import { identify, type NamedColumn } from "./layouts.ts";
import { keyNumbers, nameSum, type TableMarks } from "./table_marks.ts";

export interface Reading<C> {
  /** The columns that are sent, and their numbers if those are known. */
  readonly columns: readonly C[];
  readonly numbers: readonly number[] | undefined;
  readonly key: readonly string[];
  /** True if these changes alone do not make the copy right. */
  readonly needsCopy: boolean;
}

type StreamColumn = NamedColumn & Pick<Column, "inIdentity">;

/** `now` is undefined if the table has left the source. Undefined if the changes must be left to a copy. */
export function readingOf<C extends StreamColumn>(
  relation: Pick<Relation, "id" | "schema" | "name" | "hasFullIdentity"> & {
    readonly columns: readonly C[];
  },
  now: TableMarks | undefined,
  state: CopyState,
  { options, isExcluded }: {
    readonly options: MigrationOptions & ExclusionOptions;
    readonly isExcluded: Excluder;
  },
): Reading<C> | undefined {
  const rules = rulesOf(options, state), seen = state.tables[relation.id];
  const [layout, oldName, oldKey] = seen?.[6] ?? [], name = nameSum(relation);
  // The notice of the next marker moves the other table away, if it was renamed.
  const isNameTaken = !seen && rules.followsRenames &&
    Object.values(state.tables).some((other) => other[6]?.[1] === name);
  const found = identify(relation.columns, layout, now);
  const isGuarded = options.exclude_columns !== undefined;
  if (isNameTaken || !found && (isGuarded || seen && rules.followsRenames)) {
    return undefined;
  }
  const live = new Map(now?.streamed.map((it) => [it.number, it.name]));
  const all = relation.columns.map((column, n) => ({
    column,
    number: found?.numbers[n] ?? 0,
    n,
  }));
  // A column that has come and gone may have had the values of an excluded one.
  const sent = all.filter(({ column, number }) =>
    !isExcluded(relation, { name: column.name, number }) &&
    (!isGuarded || live.has(number) || number <= (layout?.[0] ?? 0))
  );
  const mayLeak = sent.some(({ column: { name }, n }) =>
    found?.possible[n]?.some((number) => isExcluded(relation, { name, number }))
  );
  const order = now ? keyNumbers(now) : oldKey ?? [];
  const key = relation.hasFullIdentity
    ? order.map((number) => all.find((it) => it.number === number))
    : all.filter(({ column }) => column.inIdentity)
      .sort((a, b) => order.indexOf(a.number) - order.indexOf(b.number));
  // With a full identity, the stream does not say which key a change had.
  const hasKey = key.length > 0 && key.every((it) => it && sent.includes(it)) &&
    (!relation.hasFullIdentity || `${oldKey ?? order}` === `${order}`);
  if (mayLeak || !hasKey) return undefined;
  // Under the rule of names, each name that a change has must get a copy.
  const hasOtherNames = !now || name !== nameSum(now) && name !== oldName ||
    sent.some(({ column, number }) =>
      (live.get(number) ?? column.name) !== column.name
    );
  return {
    columns: sent.map(({ column }) => column),
    numbers: found && sent.map(({ number }) => number),
    key: key.map((it) => it!.column.name),
    needsCopy: !found?.isSure || !rules.followsRenames && hasOtherNames ||
      now !== undefined && isCopyDue(state, now, rules),
  };
}
