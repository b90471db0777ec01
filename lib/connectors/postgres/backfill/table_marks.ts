// Pure: no I/O, no clock, no randomness.
/** Decides whether a migration needs a copy. The catalog shows changes of rows that are not in the WAL. */
import { postgresListedPartitionsMax } from "../limits.ts";
import {
  type Columns,
  columnSum,
  type Layout,
  layoutOf,
  type NumberedColumn,
  sumOf,
} from "./layouts.ts";

export interface TableMarks extends Columns {
  readonly id: number;
  readonly schema: string;
  readonly name: string;
  /** A checksum of the name, the key, the columns and the table's entry in the publication. */
  readonly shape: number;
  /** A checksum of that entry alone. */
  readonly publishing: number;
  /** A checksum of the constraints and of the definitions of types. */
  readonly definitions: number;
  /** Changes when the table is rewritten, by ALTER TABLE but also by VACUUM FULL or TRUNCATE. */
  readonly file: number;
  /** Changes with any ALTER of a column, also if the values stay. */
  readonly altered: number;
  readonly key: readonly string[];
  /** The columns that are not excluded. */
  readonly columns: readonly MarkedColumn[];
  /** The partitions that have rows. */
  readonly partitions: readonly PartitionMarks[];
}

export interface MarkedColumn extends NumberedColumn {
  /** False if the catalog cannot tell the value of the rows that are older than the column. */
  readonly hasKnownFill: boolean;
  /** The id and the text of each label of its enums. */
  readonly labels: readonly (readonly [number, string])[];
}

export interface PartitionMarks {
  readonly id: number;
  readonly file: number;
  /** Changes if the partition is detached and attached again. */
  readonly joined: number;
  /** True if it takes the rows that no other partition takes. */
  readonly isDefault: boolean;
}

/** What a source does at a migration. */
export interface MigrationRules {
  readonly followsRenames: boolean;
  readonly fillsColumns: boolean;
  readonly keepsPartitions: boolean;
}

/** The marks in a short form, for the cursor. A stored cursor can lack `details`. */
export type Seen = readonly [
  shape: number,
  file: number,
  altered: number,
  labelCount: number,
  labelSum: number,
  files: ByPartition,
  details?: Details,
];

type Details = readonly [
  layout: Layout,
  name: number,
  key: readonly number[],
  excluded: readonly number[],
  publishing: number,
  definitions: number,
  joined: ByPartition,
];

type ByPartition = { readonly [id: number]: number };

export function seenOf(marks: TableMarks, hasDetails: boolean): Seen {
  const { shape, file, altered, partitions } = marks;
  const labels = labelsOf(marks.columns);
  const each = (mark: "file" | "joined"): ByPartition =>
    Object.fromEntries(partitions.map((it) => [it.id, it[mark]]));
  const seen = [
    shape,
    file,
    altered,
    labels.length,
    sumOf(labels),
    each("file"),
  ] as const;
  return !hasDetails ? seen : [...seen, [
    layoutOf(marks),
    nameSum(marks),
    keyNumbers(marks),
    excludedNumbers(marks),
    marks.publishing,
    marks.definitions,
    each("joined"),
  ]];
}

/** True if the changes and the notices cannot make the old rows right. */
export function needsCopy(
  seen: Seen,
  now: TableMarks,
  rules: MigrationRules,
): boolean {
  const [shape, file, altered, labelCount, labelSum, files, details] = seen;
  const last = details?.[0][0] ?? Infinity, joined = details?.[6] ?? {};
  const labels = labelsOf(now.columns.filter(({ number }) => number <= last));
  return shape !== now.shape && !canFollow(seen, now, rules) ||
    // ALTER COLUMN with USING can change all values and keep the type.
    file !== now.file && altered !== now.altered ||
    labelSum !== sumOf(labels.slice(0, labelCount)) ||
    (!details || Object.keys(files).length >= postgresListedPartitionsMax) &&
      losesRows(seen, now, rules) ||
    // The server sends no TRUNCATE of a partition, and no change of a detached one.
    now.partitions.some((it) =>
      (files[it.id] ?? it.file) !== it.file ||
      (joined[it.id] ?? it.joined) !== it.joined
    );
}

/** True if the table has the name and the columns that were seen. It may have further columns. */
export function hasOnlyGrown(seen: Seen, now: TableMarks): boolean {
  if (!seen[6]) return seen[0] === now.shape;
  const [[last, , sum], name] = seen[6];
  return name === nameSum(now) &&
    sum === columnSum(now.streamed.filter(({ number }) => number <= last));
}

/** The partitions with rows that a target lacks, or loses with the range of a partition that has left. */
export function partitionsToCopy(
  seen: Seen,
  now: TableMarks,
  rules: MigrationRules,
): number[] {
  const hasLost = losesRows(seen, now, rules);
  return now.partitions.filter((it) =>
    !(it.id in seen[5]) || hasLost && it.isDefault
  )
    .map(({ id }) => id);
}

export function hasLostPartition(
  seen: Seen,
  { partitions }: TableMarks,
): boolean {
  return partitions.filter(({ id }) => id in seen[5]).length <
    Object.keys(seen[5]).length;
}

function losesRows(
  seen: Seen,
  now: TableMarks,
  rules: MigrationRules,
): boolean {
  return !rules.keepsPartitions && hasLostPartition(seen, now);
}

export function nameSum(
  { schema, name }: Pick<TableMarks, "schema" | "name">,
): number {
  return sumOf([schema, name]);
}

export function keyNumbers({ key, streamed }: TableMarks): number[] {
  return key.map((name) => streamed.find((it) => it.name === name)!.number);
}

/** A mirror compares the types itself, and asks for a copy if it needs one. */
function canFollow(
  seen: Seen,
  now: TableMarks,
  { followsRenames, fillsColumns }: MigrationRules,
): boolean {
  if (!seen[6]) return false;
  const [[last, absent, sum], , key, excluded, publishing] = seen[6];
  // Changes do not tell a new column from a dropped one with its name and type.
  if (now.last > last && sum === columnSum(now.streamed)) return false;
  return publishing === now.publishing && `${key}` === `${keyNumbers(now)}` &&
    (followsRenames ||
      hasOnlyGrown(seen, now) && `${excluded}` === `${excludedNumbers(now)}`) &&
    now.columns.every(({ number, hasKnownFill }) =>
      number > last
        ? fillsColumns && hasKnownFill
        : !absent.includes(number) && !excluded.includes(number)
    );
}

function excludedNumbers({ streamed, columns }: TableMarks): number[] {
  const sent = new Set(columns.map(({ number }) => number));
  return streamed.flatMap(({ number }) => sent.has(number) ? [] : number);
}

/** The oldest first. */
function labelsOf(columns: readonly MarkedColumn[]): string[] {
  return [...new Map(columns.flatMap(({ labels }) => labels))]
    .sort(([a], [b]) => a - b).map(([, label]) => label);
}
