// Pure: no I/O, no clock, no randomness.
/** Decides which tables are copied again, because a target lacks changes that made no records. */
import {
  copyEach,
  copyOf,
  hasCopy,
} from "../../shared/mirror/backfill/progress.ts";
import type { TableName } from "../../shared/contract/contract.ts";
import { type CopyState, idOf } from "./copy_state.ts";

export function withStale(
  state: CopyState,
  tables: Iterable<TableName>,
  list: "stale" | "unswept" = "stale",
): CopyState {
  const ids = new Set(state[list]);
  for (const table of tables) {
    const id = idOf(state, table);
    if (id && hasCopy(state, id)) ids.add(id);
  }
  return ids.size > (state[list]?.length ?? 0)
    ? { ...state, [list]: [...ids] }
    : state;
}

/** True if a target has all rows of the table, and no others. */
export function isExact(state: CopyState, id: number): boolean {
  return hasAllRows(state, id) && !isRead(state, id) &&
    !state.unswept?.includes(id);
}

/** After a cascade that a target has run. It has found the rows of `table` only if it has all rows of the tables that it `passed`. */
export function afterCascade(
  state: CopyState,
  table: TableName,
  passed: readonly TableName[],
): CopyState {
  const id = idOf(state, table)!;
  const lacking = passed.map((it) => idOf(state, it)!).filter((it) =>
    !hasAllRows(state, it)
  );
  return lacking.some((it) => it !== id)
    ? withStale(state, [table])
    : withStale(state, lacking.length > 0 ? [table] : [], "unswept");
}

/**
 * The second copy of a table comes first, so that it begins before anything else can happen to its table. The ids
 * put parents before their children, which the next cascade would otherwise make stale again.
 */
export function queueStale(state: CopyState): CopyState {
  const { stale = [], unswept = [], rounds = 0 } = state;
  const [table, ...later] = unswept.filter((it) => !stale.includes(it));
  const isNext = table && state.again.length === 0 && state.queue.length === 0;
  const rest = table && !isNext ? [table, ...later] : later;
  return copyEach<CopyState>({
    ...state,
    queue: isNext ? [{ table, isSecond: true }] : state.queue,
    stale: undefined,
    unswept: rest[0] ? rest : undefined,
    rounds: rounds + 1,
  }, stale.toSorted((a, b) => a - b));
}

function hasAllRows(state: CopyState, id: number): boolean {
  return hasCopy(state, id) && !state.stale?.includes(id) &&
    (copyOf(state, id)?.isSecond ?? !isRead(state, id));
}

function isRead(state: CopyState, id: number): boolean {
  return copyOf(state, id) !== undefined ||
    state.again.some(({ table }) => table === id);
}
