// Pure: no I/O, no clock, no randomness.
/**
 * What a source has copied, and what it must still copy. The state is a part of each cursor, so a copy
 * goes on from its last chunk on any router. Each function returns the same object if nothing changes.
 */
import { postgresAgainKeysMax, postgresDetailedTablesMax } from "../limits.ts";
import {
  hasOnlyGrown,
  type MigrationRules,
  needsCopy,
  partitionsToCopy,
  type Seen,
  seenOf,
  type TableMarks,
} from "./table_marks.ts";

export interface CopyState {
  /** Names the history in which positions are comparable. */
  readonly origin: string;
  /** Is added to each LSN, so that positions also rise after a restore of the server. */
  readonly offset: number;
  /** Says since when all routers read the details of notices: since the copy began, or since an update. */
  readonly details?: "always" | "later" | undefined;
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

/** The server's text of each value, with one character for each byte. */
export type Key = readonly string[];

export interface RowKey {
  readonly table: number;
  readonly key: Key;
}

export interface MigrationOptions {
  readonly renames?: "follow" | "copy" | undefined;
  readonly new_columns?: "fill" | "copy" | undefined;
  readonly old_partitions?: "remove" | "keep" | undefined;
}

/** Without options, a copy that a router of d4ace07 has begun keeps its rules for names and partitions. */
export function rulesOf(
  { renames, new_columns, old_partitions }: MigrationOptions,
  { details }: CopyState,
): MigrationRules {
  const sendsDetails = details !== undefined, isNew = details === "always";
  return {
    sendsDetails,
    followsRenames: sendsDetails && (renames ? renames === "follow" : isNew),
    fillsColumns: sendsDetails && new_columns !== "copy",
    keepsPartitions: !sendsDetails ||
      (old_partitions ? old_partitions === "keep" : !isNew),
  };
}

export function firstState(origin: string): CopyState {
  return { origin, offset: 0, tables: {}, queue: [], again: [] };
}

/** Forgets all tables, so that each is copied again. Positions go on `lostBytes` and a margin later. */
export function afterGap(state: CopyState, lostBytes: number): CopyState {
  // A sink can be ahead of the cursor, but not by this much WAL.
  const offset = state.offset + Math.max(0, lostBytes) + 2 ** 38;
  return { ...state, ...firstState(state.origin), offset, running: undefined };
}

/** From now on notices have details. The mirrors of a new pipeline cannot tell what has changed before their first. */
export function withDetails(
  state: CopyState,
  since: CopyState["details"],
  pipeline: string | undefined,
): CopyState {
  if (state.details && state.pipeline === pipeline) return state;
  const tables = Object.fromEntries(
    Object.entries(state.tables).map((
      [id, seen],
    ) => [id, seen.slice(0, 6) as unknown as Seen]),
  );
  return { ...state, details: state.details ?? since, pipeline, tables };
}

/** Queues new and changed tables, and removes missing tables from the state. The `unsettled` stay as they are. */
export function follow(
  state: CopyState,
  found: readonly TableMarks[],
  options: MigrationOptions,
  unsettled: readonly number[] = [],
): CopyState {
  const rules = rulesOf(options, state);
  const count = found.reduce((sum, it) => sum + 1 + it.partitions.length, 0);
  const hasDetails = rules.sendsDetails && count <= postgresDetailedTablesMax;
  const tables: CopyState["tables"] = Object.fromEntries([
    ...found.map((it) => [it.id, seenOf(it, hasDetails)]),
    ...unsettled.flatMap((id) =>
      id in state.tables ? [[id, state.tables[id]]] : []
    ),
  ]);
  if (JSON.stringify(tables) === JSON.stringify(state.tables)) return state;
  let next = keeping(
    { ...state, tables },
    ({ table, partition }) =>
      table in tables && (!partition || partition in tables[table]![5]),
  );
  for (const marks of found) {
    const { id: table } = marks, seen = state.tables[table];
    if (!seen || isCopyDue(state, marks, rules)) next = copyAgain(next, table);
    else if (hasCopy(next, table)) {
      const jobs = partitionsToCopy(seen, marks, rules)
        .map((partition) => ({ table, partition }));
      next = { ...next, queue: [...next.queue, ...jobs] };
    }
  }
  return next;
}

/** True if `follow` will copy the whole table. A target tracks a running copy by its names, so they must stay. */
export function isCopyDue(
  { tables, running }: CopyState,
  marks: TableMarks,
  rules: MigrationRules,
): boolean {
  const seen = tables[marks.id];
  return !seen || needsCopy(seen, marks, rules) ||
    running?.table === marks.id && !running.partition &&
      !hasOnlyGrown(seen, marks);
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

/** True if the state has followed the last change of the table's name, key, columns and partitions. */
export function hasFollowed(
  { tables }: CopyState,
  { id, shape, partitions }: TableMarks,
): boolean {
  const seen = tables[id];
  return seen?.[0] === shape &&
    Object.keys(seen[5]).length === partitions.length &&
    partitions.every((it) => it.id in seen[5]);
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

function keeping(state: CopyState, stays: (job: Job) => boolean): CopyState {
  const { queue, running, again } = state;
  return {
    ...state,
    queue: queue.filter(stays),
    running: running && stays(running) ? running : undefined,
    again: again.filter(stays),
  };
}
