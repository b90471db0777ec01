// Pure: no I/O, no clock, no randomness.
/**
 * What a source has copied, and what it must still copy. The state is a part of each cursor, so a copy
 * goes on from its last chunk on any router. Each function returns the same object if nothing changes.
 */
import type { TableName } from "../../connector/contract.ts";
import type { Backlog } from "../../connector/inspection.ts";
import { againKeysMax, chunkBytes } from "../limits.ts";

/** `Seen` is what a source must remember of a table to notice its migrations. */
export interface CopyProgress<Seen = unknown> {
  /** Names the history in which positions are comparable. */
  readonly origin: string;
  /** Is added to each place in the server's log, so that positions also rise after a restore. */
  readonly offset: number;
  /** Names the pipeline whose mirrors know the details in `tables`. A cursor outlives its pipeline. */
  readonly pipeline?: string | undefined;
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

/** A text for each value, in a form that the source chooses. */
export type Key = readonly string[];

export interface RowKey {
  readonly table: number;
  readonly key: Key;
}

/** A chunk has the next rows of the running copy, or single rows. */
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
  // A sink can be ahead of the cursor, but not by this much.
  const offset = state.offset + Math.max(0, lost) + 2 ** 38;
  return { ...state, ...firstState(state.origin), offset, running: undefined };
}

/** Copies a table from its first row. An unknown table is copied when its source finds it. */
export function copyAgain<State extends CopyProgress>(
  state: State,
  table: number,
): State {
  if (!hasCopy(state, table)) return state;
  const rest = keeping(state, (job) => job.table !== table);
  return { ...rest, queue: [...rest.queue, { table }] };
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

/** True if a copy of the table has begun, and no other is queued. */
export function hasCopy(
  { tables, queue }: CopyProgress,
  table: number,
): boolean {
  return table in tables &&
    !queue.some((job) => job.table === table && !job.partition);
}

/** True if a target may lack a row of the table that no queued copy will bring. */
export function mayLackRows(state: CopyProgress, table: number): boolean {
  return state.running?.table === table ||
    state.again.some((each) => each.table === table);
}

/** Starts the next copy of the queue at the position `since`. */
export function begin<State extends CopyProgress>(
  state: State,
  since: string,
): State {
  const [job, ...queue] = state.queue;
  if (state.running || !job) return state;
  return { ...state, queue, running: { ...job, since, rows: 0 } };
}

/** Copies all tables from their first rows. */
export function copyAll<State extends CopyProgress>(state: State): State {
  return Object.keys(state.tables).map(Number).reduce(copyAgain, state);
}

/** False if `recopy` has restarted the copy since this chunk was read. */
export function isWanted(
  { running, again }: CopyProgress,
  read: ChunkRead,
): boolean {
  return "of" in read
    ? read.of === running
    : read.asked.some((key) => again.includes(key));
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
  return {
    ...state,
    running: isLast ? undefined : { ...of, after, rows: of.rows + count },
  };
}

/** The rows to ask for after a chunk that had `count` rows in `bytes`, and was asked for `limit`. */
export function nextChunkRows(
  limit: number,
  count: number,
  bytes: number,
  rowsMax: number,
): number {
  const fitting = Math.ceil(count * chunkBytes / bytes) || 1;
  return Math.min(fitting, 8 * limit, rowsMax);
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
  if (!texts.has(state)) texts.set(state, JSON.stringify(state));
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
  const { queue, running, again } = state;
  return {
    ...state,
    queue: queue.filter(stays),
    running: running && stays(running) ? running : undefined,
    again: again.filter(stays),
  };
}
