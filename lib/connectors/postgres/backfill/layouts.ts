// Pure: no I/O, no clock, no randomness.
/**
 * Finds the identities of the columns of a change. The stream has only their names and types, in the order of
 * their numbers. Two pictures enclose the time of the change: the layout at the last marker, and the catalog.
 */
import { crc32c } from "../../../base/crc32c.ts";

export interface NamedColumn {
  readonly name: string;
  readonly type: number;
  readonly modifier: number;
}

export interface NumberedColumn extends NamedColumn {
  /** Stays if the column is renamed, and is never used again. */
  readonly number: number;
}

/** The columns that the stream has of a table at one time. */
export interface Columns {
  /** The highest number that the table has used. */
  readonly last: number;
  readonly streamed: readonly NumberedColumn[];
}

/** The same in a short form, for the cursor. `absent` has the numbers that the stream lacks. */
export type Layout = readonly [
  last: number,
  absent: readonly number[],
  sum: number,
];

export interface Identities {
  readonly numbers: readonly number[];
  /** False if the types allow another reading too. */
  readonly isSure: boolean;
  /** For each column, all numbers that it can have. */
  readonly possible: readonly (readonly number[])[];
}

export function layoutOf({ last, streamed }: Columns): Layout {
  const has = new Set(streamed.map(({ number }) => number));
  return [last, upTo(last).filter((n) => !has.has(n)), columnSum(streamed)];
}

export function numbersOf([last, absent]: Layout): number[] {
  return upTo(last).filter((number) => !absent.includes(number));
}

export function columnSum(columns: readonly NamedColumn[]): number {
  return sumOf(columns.map((it) => [it.name, it.type, it.modifier]));
}

export function sumOf(values: readonly unknown[]): number {
  return values.length &&
    crc32c(new TextEncoder().encode(JSON.stringify(values)));
}

/** `before` is undefined for a new table, and `now` for a dropped one. Undefined if no reading is the best. */
export function identify(
  given: readonly NamedColumn[],
  before: Layout | undefined,
  now: Columns | undefined,
): Identities | undefined {
  const sum = columnSum(given);
  const old = before?.[2] === sum ? numbersOf(before) : undefined;
  if (!now) return old && certain(old);
  const present = now.streamed.map(({ number }) => number);
  if (columnSum(now.streamed) === sum) {
    // A column that was dropped and added again looks the same at both times.
    return !old || `${old}` === `${present}` ? certain(present) : undefined;
  }
  const slots = slotsOf(before ?? [0, [], 0], now);
  const any = readings(given, slots, costOf);
  if (!any) return undefined;
  const numbers = old ?? any.best;
  const typed = readings(
    given,
    slots,
    (column, { live }) => !live || live.type === column.type ? 0 : Infinity,
  );
  const isSure = !typed ||
    typed.possible.every((all, n) => `${all}` === `${numbers[n]}`);
  return { ...old ? certain(old) : any, numbers, isSure };
}

/** A number that the change can have. */
interface Slot {
  readonly number: number;
  /** Undefined if the stream no longer has the column. */
  readonly live: NamedColumn | undefined;
  /** True if the change has it, or was made before it existed. */
  readonly isFixed: boolean;
  readonly isNew: boolean;
}

function slotsOf([last, absent]: Layout, now: Columns): Slot[] {
  const columns = new Map(now.streamed.map((it) => [it.number, it]));
  return upTo(now.last).flatMap((number) => {
    const live = columns.get(number), wasAbsent = absent.includes(number);
    if (wasAbsent && !live) return [];
    const isFixed = live !== undefined && !wasAbsent;
    return { number, live, isFixed, isNew: number > last };
  });
}

function costOf({ name, type }: NamedColumn, { live }: Slot): number {
  if (!live) return 2;
  return (live.name === name ? 0 : 3) + (live.type === type ? 0 : 1);
}

/** Gives each column a slot, in order. Undefined if that is not possible at a finite cost. */
function readings(
  given: readonly NamedColumn[],
  slots: readonly Slot[],
  cost: (column: NamedColumn, slot: Slot) => number,
): (Pick<Identities, "possible"> & { best: number[] }) | undefined {
  // rest[i][j] is the lowest cost of the columns from i on, in the slots from j on.
  const rest = Array.from(
    { length: given.length + 1 },
    () => new Float32Array(slots.length + 1).fill(Infinity),
  );
  const taking = (i: number, j: number): number =>
    cost(given[i]!, slots[j]!) + rest[i + 1]![j + 1]!;
  const needed = slots.findLastIndex((it) => it.isFixed && !it.isNew);
  rest[given.length]!.fill(0, needed + 1);
  for (let i = given.length - 1; i >= 0; i--) {
    for (let j = slots.length - 1; j >= 0; j--) {
      const skipping = slots[j]!.isFixed ? Infinity : rest[i]![j + 1]!;
      rest[i]![j] = Math.min(taking(i, j), skipping);
    }
  }
  if (rest[0]![0] === Infinity) return undefined;
  const best: number[] = [], possible: number[][] = [];
  for (let i = 0, at = 0, starts = new Set([0]); i < given.length; i++) {
    while (taking(i, at) !== rest[i]![at]) at++;
    best.push(slots[at++]!.number);
    const taken: number[] = [];
    slots.forEach(({ isFixed }, j) => {
      if (!starts.has(j)) return;
      if (taking(i, j) < Infinity) taken.push(j);
      if (!isFixed) starts.add(j + 1);
    });
    possible.push(taken.map((j) => slots[j]!.number));
    starts = new Set(taken.map((j) => j + 1));
  }
  return { best, possible };
}

function certain(numbers: readonly number[]): Identities {
  return { numbers, isSure: true, possible: numbers.map((n) => [n]) };
}

function upTo(last: number): number[] {
  return Array.from({ length: last }, (_, n) => n + 1);
}
