// Pure: no I/O, no clock, no randomness.
/** Decides which tables and partitions a change of the catalog queues. Each function returns the same state if nothing changes. */
import {
  copyEach,
  copyOf,
  type CopyProgress,
  hasCopy,
  keeping,
  progressOf,
} from "../../shared/mirror/backfill/progress.ts";
import {
  hasOnlyGrown,
  type MigrationRules,
  needsCopy,
  partitionsToCopy,
  type Seen,
  seenOf,
  type TableMarks,
} from "./table_marks.ts";

/** Tables and partitions whose columns fit into a cursor. With more, each migration costs a copy of its table. */
const postgresDetailedTablesMax = 5_000;

export interface CopyState extends CopyProgress<Seen> {
  /** Since when notices have details: since the copy began, or since a later read. A stored cursor can lack it. */
  readonly details?: "always" | "later" | undefined;
}

export interface MigrationOptions {
  readonly renames?: "follow" | "copy" | undefined;
  readonly new_columns?: "fill" | "copy" | undefined;
  readonly old_partitions?: "remove" | "keep" | undefined;
}

/** Without options, a copy that began without details copies a renamed table again, and keeps old partitions. */
export function rulesOf(
  { renames, new_columns, old_partitions }: MigrationOptions,
  { details }: CopyState,
): MigrationRules {
  const hasDetails = details !== undefined, isNew = details === "always";
  return {
    followsRenames: hasDetails && (renames ? renames === "follow" : isNew),
    fillsColumns: hasDetails && new_columns !== "copy",
    keepsPartitions: !hasDetails ||
      (old_partitions ? old_partitions === "keep" : !isNew),
  };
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
  const hasDetails = state.details !== undefined &&
    count <= postgresDetailedTablesMax;
  const tables: CopyState["tables"] = Object.fromEntries([
    ...found.map((it) => [it.id, seenOf(it, hasDetails)]),
    ...unsettled.flatMap((id) =>
      id in state.tables ? [[id, state.tables[id]]] : []
    ),
  ]);
  if (JSON.stringify(tables) === JSON.stringify(state.tables)) return state;
  const kept = keeping(
    { ...state, tables },
    ({ table, partition }) =>
      table in tables && (!partition || partition in tables[table]![5]),
  );
  const due = found.filter((marks) => isCopyDue(state, marks, rules));
  const next = copyEach(kept, due.map(({ id }) => id));
  const jobs = found.filter(({ id }) => hasCopy(next, id)).flatMap((marks) =>
    partitionsToCopy(state.tables[marks.id]!, marks, rules)
      .map((partition) => ({ table: marks.id, partition }))
  );
  return { ...next, queue: [...next.queue, ...jobs] };
}

/** True if `follow` will copy the whole table. A target tracks a running copy by its names, so they must stay. */
export function isCopyDue(
  state: CopyState,
  marks: TableMarks,
  rules: MigrationRules,
): boolean {
  const seen = state.tables[marks.id], running = copyOf(state, marks.id);
  return !seen || needsCopy(seen, marks, rules) ||
    running !== undefined && !running.partition &&
      !hasOnlyGrown(seen, marks);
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

export function stateOf(cursor?: string): CopyState | undefined {
  return progressOf<CopyState>(cursor);
}
