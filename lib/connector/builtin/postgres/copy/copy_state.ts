// Pure: no I/O, no clock, no randomness.
/**
 * What a source has copied, and what it must still copy. The state is a part of each cursor, so a copy
 * goes on from its last chunk on any router. Each function returns the same object if nothing changes.
 */
import { crc32c } from "../../../../base/crc32c.ts";
import { postgresAgainKeysMax } from "../limits.ts";

export interface CopyState {
  /** Names the history in which positions are comparable. */
  readonly origin: string;
  /** Is added to each LSN, so that positions also rise after a restore of the server. */
  readonly offset: number;
  /** The tables that are copied, or that are in `queue` or `running`, by id. */
  readonly tables: { readonly [id: number]: Seen };
  readonly queue: readonly Job[];
  readonly running?: Running | undefined;
  /** Single rows that must be read again. */
  readonly again: readonly RowKey[];
}

/** A copy of a table, or only of one new partition. */
export interface Job {
  readonly table: number;
  readonly partition?: number;
}

export interface Running extends Job {
  /** The position at which the copy began. */
  readonly since: string;
  /** The last key that was copied. */
  readonly after?: Key | undefined;
  readonly rows: number;
}

/** The server's text of each value, with one character for each byte. */
export type Key = readonly string[];

export interface RowKey {
  readonly table: number;
  readonly key: Key;
}

/** What the catalog says about a table. It shows changes of rows that are not in the WAL. */
export interface TableMarks {
  readonly id: number;
  /** A checksum of the name, the key, the columns and the table's entry in the publication. */
  readonly shape: number;
  /** Changes when the table is rewritten, by ALTER TABLE but also by VACUUM FULL or TRUNCATE. */
  readonly file: number;
  /** Changes with any ALTER of a column, also if the values stay. */
  readonly altered: number;
  /** The labels of the table's enums, the oldest first. */
  readonly labels: readonly string[];
  readonly partitions: readonly {
    readonly id: number;
    readonly file: number;
  }[];
}

/** The marks in a short form. `files` has the file of each partition, by id. */
type Seen = readonly [
  shape: number,
  file: number,
  altered: number,
  labelCount: number,
  labelSum: number,
  files: { readonly [id: number]: number },
];

export function firstState(origin: string): CopyState {
  return { origin, offset: 0, tables: {}, queue: [], again: [] };
}

/** Forgets all tables, so that each is copied again. Positions go on `lostBytes` and a margin later. */
export function afterGap(state: CopyState, lostBytes: number): CopyState {
  // A sink can be ahead of the cursor, but not by this much WAL.
  const offset = state.offset + Math.max(0, lostBytes) + 2 ** 38;
  return { ...firstState(state.origin), offset };
}

/** Queues new and changed tables, and removes missing tables from the state. */
export function follow(
  state: CopyState,
  found: readonly TableMarks[],
): CopyState {
  const tables = Object.fromEntries(found.map((it) => [it.id, seenOf(it)]));
  if (JSON.stringify(tables) === JSON.stringify(state.tables)) return state;
  let next = keeping(
    { ...state, tables },
    ({ table, partition }) =>
      table in tables && (!partition || partition in tables[table]![5]),
  );
  for (const marks of found) {
    const seen = state.tables[marks.id];
    if (!seen || hasOtherRows(seen, marks)) next = copyAgain(next, marks.id);
    else if (hasCopy(next, marks.id)) {
      const added = marks.partitions.filter(({ id }) => !(id in seen[5]))
        .map(({ id }) => ({ table: marks.id, partition: id }));
      next = { ...next, queue: [...next.queue, ...added] };
    }
  }
  return next;
}

/** Copies a table from its first row. An unknown table is copied when `follow` finds it. */
export function copyAgain(state: CopyState, table: number): CopyState {
  if (!hasCopy(state, table)) return state;
  const rest = keeping(state, (job) => job.table !== table);
  return { ...rest, queue: [...rest.queue, { table }] };
}

/** Reads single rows again. With too many, the whole table is copied. */
export function readAgain(
  state: CopyState,
  table: number,
  keys: readonly Key[],
): CopyState {
  if (!hasCopy(state, table)) return state;
  if (state.again.length + keys.length > postgresAgainKeysMax) {
    return copyAgain(state, table);
  }
  const added = keys.map((key) => ({ table, key }));
  return { ...state, again: [...state.again, ...added] };
}

/** True if a copy of the table has begun, and no other is queued. */
export function hasCopy({ tables, queue }: CopyState, table: number): boolean {
  return table in tables &&
    !queue.some((job) => job.table === table && !job.partition);
}

/** True if the state has followed the last change of the table's name, key and columns. */
export function hasShape(
  { tables }: CopyState,
  { id, shape }: TableMarks,
): boolean {
  return tables[id]?.[0] === shape;
}

/** True if a target may lack a row of the table that no queued copy will bring. */
export function mayLackRows(state: CopyState, table: number): boolean {
  return state.running?.table === table ||
    state.again.some((each) => each.table === table);
}

/** Starts the next copy of the queue at the position `since`. */
export function begin(state: CopyState, since: string): CopyState {
  const [job, ...queue] = state.queue;
  if (state.running || !job) return state;
  return { ...state, queue, running: { ...job, since, rows: 0 } };
}

const texts = new WeakMap<CopyState, string>();

/** JSON has no line break, so the first one ends the state. */
export function cursorWith(state: CopyState, streamCursor: string): string {
  if (!texts.has(state)) texts.set(state, JSON.stringify(state));
  return `${texts.get(state)}\n${streamCursor}`;
}

/** The part of a cursor that names the position in the stream. */
export function streamCursorOf(cursor: string): string {
  return hasState(cursor) ? cursor.slice(cursor.indexOf("\n") + 1) : cursor;
}

export function stateOf(cursor = ""): CopyState | undefined {
  return hasState(cursor)
    ? JSON.parse(cursor.slice(0, cursor.indexOf("\n")))
    : undefined;
}

function hasState(cursor: string): boolean {
  return cursor.startsWith('{"origin":');
}

function hasOtherRows(
  [shape, file, altered, labelCount, labelSum, files]: Seen,
  now: TableMarks,
): boolean {
  return shape !== now.shape ||
    // ALTER COLUMN with USING can change all values and keep the type.
    file !== now.file && altered !== now.altered ||
    labelSum !== sumOf(now.labels.slice(0, labelCount)) ||
    // The server does not send the TRUNCATE of a partition.
    now.partitions.some(({ id, file }) => (files[id] ?? file) !== file);
}

function seenOf(marks: TableMarks): Seen {
  const { shape, file, altered, labels, partitions } = marks;
  const files = Object.fromEntries(partitions.map((it) => [it.id, it.file]));
  return [shape, file, altered, labels.length, sumOf(labels), files];
}

export function sumOf(values: readonly unknown[]): number {
  return values.length &&
    crc32c(new TextEncoder().encode(JSON.stringify(values)));
}

function keeping(state: CopyState, stays: (job: Job) => boolean): CopyState {
  const { queue, running, again } = state;
  return {
    ...state,
    queue: queue.filter(stays),
    running: running && stays(running) ? running : undefined,
    again: again.filter(stays),
  };
}
