// Pure: no I/O, no clock, no randomness.
/**
 * What a source has copied, and what it must still copy. The state is a part of each cursor, so a copy
 * goes on from its last chunk on any router. Each function returns the same object if nothing changes.
 */
import type { TableName } from "../../contract/contract.ts";
import type { Backlog } from "../../contract/inspection.ts";
import {
  againKeysMax,
  copyGroupRows,
  copyGroupTables,
  mirrorGapCommits,
} from "../limits.ts";

/** `Seen` is what a source must remember of a table to notice its migrations. */
export interface CopyProgress<Seen = unknown> {
  /** Names the history in which positions are comparable. */
  readonly origin: string;
  /** Is added to each place in the server's log, so that positions also rise after a restore. */
  readonly offset: number;
  /** The part of `offset` that was added to get above a target, and not for a gap. */
  readonly lifted?: number | undefined;
  /** Names the pipeline whose mirrors know the details in `tables`. A cursor outlives its pipeline. */
  readonly pipeline?: string | undefined;
  /** The tables that are copied, or that are in `queue` or `running`, by id. */
  readonly tables: { readonly [id: number]: Seen };
  readonly queue: readonly Job[];
  readonly running?: Running | undefined;
  /** The copies that have begun with that one. A cursor has them in `queue`, so a later read begins them again. */
  readonly beside?: readonly Running[] | undefined;
  /** Single rows that must be read again. */
  readonly again: readonly RowKey[];
}

/** A copy of a table, or only of one new partition. */
export interface Job {
  readonly table: number;
  readonly partition?: number | undefined;
  /** True if the target has all rows, so that the copy only has to remove some. */
  readonly isSecond?: true;
}

export interface Running extends Job {
  /** The position at which the copy began. */
  readonly since: string;
  /** The last key that was copied. */
  readonly after?: Key | undefined;
  readonly rows: number;
}

/** A text for each value, in a form that the source chooses. */
export type Key = readonly string[];

export interface RowKey {
  readonly table: number;
  readonly key: Key;
}

/** A chunk has the next rows of a running copy, or single rows. */
export type ChunkRead =
  | {
    readonly of: Running;
    readonly last?: Key | undefined;
    readonly isLast: boolean;
  }
  | { readonly asked: readonly RowKey[] };

export function firstState(origin: string): CopyProgress<never> {
  return { origin, offset: 0, tables: {}, queue: [], again: [] };
}

/** Forgets all tables, so that each is copied again. Positions go on `lost` and a margin later. */
export function afterGap<State extends CopyProgress>(
  state: State,
  lost: number,
): State {
  const offset = state.offset + Math.max(0, lost) + mirrorGapCommits;
  return withCopies({ ...state, ...firstState(state.origin), offset }, []);
}

/** Copies a table from its first row. An unknown table is copied when its source finds it. */
export function copyAgain<State extends CopyProgress>(
  state: State,
  table: number,
): State {
  return hasCopy(state, table) ? copyEach(state, [table]) : state;
}

/** The same for many tables, in this order. */
export function copyEach<State extends CopyProgress>(
  state: State,
  tables: readonly number[],
): State {
  const due = new Set(tables.filter((table) => hasCopy(state, table)));
  if (due.size === 0) return state;
  const rest = keeping(state, ({ table }) => !due.has(table));
  const jobs = Array.from(due, (table) => ({ table }));
  return { ...rest, queue: [...rest.queue, ...jobs] };
}

/** Reads single rows again. With too many, the whole table is copied. */
export function readAgain<State extends CopyProgress>(
  state: State,
  table: number,
  keys: readonly Key[],
): State {
  if (!hasCopy(state, table)) return state;
  if (state.again.length + keys.length > againKeysMax) {
    return copyAgain(state, table);
  }
  const added = keys.map((key) => ({ table, key }));
  return { ...state, again: [...state.again, ...added] };
}

const queuedTables = new WeakMap<readonly Job[], ReadonlySet<number>>();

/** True if a copy of the table has begun, and no other is queued. */
export function hasCopy(
  { tables, queue }: CopyProgress,
  table: number,
): boolean {
  if (!queuedTables.has(queue)) queuedTables.set(queue, wholeTables(queue));
  return table in tables && !queuedTables.get(queue)!.has(table);
}

/** The copies that run, the oldest first. No two are of the same table. */
export function copiesOf({ running, beside = [] }: CopyProgress): Running[] {
  return running ? [running, ...beside] : [];
}

export function copyOf(
  state: CopyProgress,
  table: number,
): Running | undefined {
  return copiesOf(state).find((it) => it.table === table);
}

/** True if a target may lack a row of the table that no queued copy will bring. */
export function mayLackRows(state: CopyProgress, table: number): boolean {
  return copyOf(state, table) !== undefined ||
    state.again.some((each) => each.table === table);
}

/** The next copies, if none runs. Small tables begin together. Without an estimate of its rows, a table must wait. */
export function nextGroup(
  { running, queue }: CopyProgress,
  rowsOf: (table: number) => number | undefined,
): Job[] {
  const group = new Map<number, Job>();
  let rows = 0;
  for (const job of running ? [] : queue.slice(0, copyGroupTables)) {
    const estimate = rowsOf(job.table);
    if (estimate === undefined || group.has(job.table)) break;
    if ((rows += estimate) > copyGroupRows && group.size > 0) break;
    group.set(job.table, job);
  }
  return [...group.values()];
}

/** Starts the next `count` copies of the queue at the position `since`. */
export function begin<State extends CopyProgress>(
  state: State,
  since: string,
  count = 1,
): State {
  const jobs = state.queue.slice(0, count);
  if (state.running || jobs.length === 0) return state;
  return withCopies(
    { ...state, queue: state.queue.slice(count) },
    jobs.map((job) => ({ ...job, since, rows: 0 })),
  );
}

/** Copies all tables from their first rows. */
export function copyAll<State extends CopyProgress>(state: State): State {
  return copyEach(state, Object.keys(state.tables).map(Number));
}

/** False if `recopy` has restarted the copy since this chunk was read. */
export function isWanted(
  state: CopyProgress,
  read: ChunkRead,
): boolean {
  return "of" in read
    ? read.of === copyOf(state, read.of.table)
    : read.asked.some((key) => state.again.includes(key));
}

/** The pipeline has got the `count` rows of this chunk. */
export function afterRead<State extends CopyProgress>(
  state: State,
  read: ChunkRead,
  count: number,
): State {
  if ("asked" in read) {
    return {
      ...state,
      again: state.again.filter((key) => !read.asked.includes(key)),
    };
  }
  const { of, last: after, isLast } = read;
  const next = isLast ? [] : { ...of, after, rows: of.rows + count };
  return withCopies(
    state,
    copiesOf(state).flatMap((it) => it === of ? next : it),
  );
}

/** What `verify` must wait for, if a copy is due. */
export function copyBacklog(
  { running, queue, again }: CopyProgress,
  tableOf: (id: number) => TableName | undefined,
): Backlog | undefined {
  const job = running ?? queue[0] ?? again[0];
  if (!job) return undefined;
  const table = tableOf(job.table);
  const rows = running ? `, which has ${running.rows} rows so far` : "";
  const waitsFor = `the copy of ${table?.schema}.${table?.name}${rows}`;
  return { waitsFor, progress: `${waitsFor} ${JSON.stringify(again[0])}` };
}

const texts = new WeakMap<CopyProgress, string>();

/** JSON has no line break, so the first one ends the state. */
export function cursorWith(state: CopyProgress, streamCursor: string): string {
  if (!texts.has(state)) texts.set(state, JSON.stringify(storedOf(state)));
  return `${texts.get(state)}\n${streamCursor}`;
}

/** The part of a cursor that names the position in the stream. */
export function streamCursorOf(cursor: string): string {
  return hasState(cursor) ? cursor.slice(cursor.indexOf("\n") + 1) : cursor;
}

export function progressOf<State extends CopyProgress>(
  cursor = "",
): State | undefined {
  return hasState(cursor)
    ? JSON.parse(cursor.slice(0, cursor.indexOf("\n")))
    : undefined;
}

function hasState(cursor: string): boolean {
  return cursor.startsWith('{"origin":');
}

export function keeping<State extends CopyProgress>(
  state: State,
  stays: (job: Job) => boolean,
): State {
  const queue = state.queue.filter(stays), again = state.again.filter(stays);
  return withCopies({ ...state, queue, again }, copiesOf(state).filter(stays));
}

function withCopies<State extends CopyProgress>(
  state: State,
  [running, ...beside]: readonly Running[],
): State {
  return { ...state, running, beside: beside[0] && beside };
}

/** Only the oldest copy keeps its progress. The others have had few rows. */
function storedOf({ beside, ...state }: CopyProgress): CopyProgress {
  if (!beside) return state;
  const jobs = beside.map(({ table, partition }) => ({ table, partition }));
  const whole = wholeTables(jobs);
  const again = state.again.filter(({ table }) => !whole.has(table));
  return { ...state, queue: [...jobs, ...state.queue], again };
}

function wholeTables(jobs: readonly Job[]): ReadonlySet<number> {
  return new Set(jobs.flatMap((job) => job.partition ? [] : job.table));
}
