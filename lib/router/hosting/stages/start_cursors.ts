/**
 * The cursor at which a partition starts after a reset to a time. It has a checkpoint of its own, because a
 * read from before the reset can still overwrite the partition's cursor. It is stored before the reset, and
 * counts only once the epoch has changed. So one command moves all partitions, and a crash before it moves none:
 *
 *   epoch 0, cursor "900"              resumes at "900"
 *   start { epoch: 0, next: "500" }    resumes at "900"
 *   the reset begins epoch 71          resumes at "500"
 *   the old read saves "950" for 0     resumes at "500"
 *   the new read saves "510" for 71    resumes at "510"
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { SaveCheckpoint } from "../../../../proto/messages/state.ts";
import {
  cursorIn,
  cursorKey,
  firstNumber,
  type SavedCursor,
} from "../../../sdk/cursors/cursor_store.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import type { Assignment } from "../../../core/pull/stored_assignment.ts";
import type { CursorMark } from "../../../core/pull/stored_trail.ts";
import { rewindRequests, withRewinds } from "./rewind_requests.ts";
import type { Progress } from "../../../sdk/cursors/rewind.ts";
import { sourceKinds } from "../../../core/net/access/checkpoint_kinds.ts";

export type CursorState = Pick<State, "checkpoints" | "position">;

/** The stored form, as JSON. Without a cursor, a partition starts at its beginning. */
interface Start {
  readonly epoch: number;
  /** The start of that epoch, and the start of the following one. */
  readonly present?: string | undefined;
  readonly next?: string | undefined;
}

/** Where the next read of a partition starts, unless the result has an earlier epoch. */
export function storedCursor(
  state: CursorState,
  sourceId: string,
  partition: number,
): SavedCursor | undefined {
  const saved = savedCursor(state, sourceId, partition);
  return saved &&
    withRewinds(saved, rewindRequests(state, sourceId), partition);
}

/** As `storedCursor`, but undefined if the partition starts at its beginning. */
export function presentCursor(
  state: CursorState,
  sourceId: string,
  partition: number,
): SavedCursor & Progress | undefined {
  const saved = storedCursor(state, sourceId, partition);
  const { epoch = 0 } = state.position(sourceId, partition) ?? {};
  return saved?.epoch === epoch && saved.cursor
    ? { ...saved, cursor: saved.cursor }
    : undefined;
}

export function cursorMark(
  state: CursorState & Pick<State, "pipelines" | "restoredAt">,
  { sourceId, partition }: Assignment,
): CursorMark {
  const saved = storedCursor(state, sourceId, partition);
  const { epoch = 0 } = state.position(sourceId, partition) ?? {};
  const rewinds = rewindRequests(state, sourceId);
  const pipeline = state.pipelines.get(sourceId.replace(/\/[^/]*$/, ""));
  const reset = `${pipeline?.createdAtMs} ${epoch}`;
  const { restoredAt } = state;
  return { reset, restoredAt, rewinds, read: `${saved?.reserved}` };
}

/** The saved cursor of a partition, or the start of its epoch if no read has saved one since. */
export function savedCursor(
  state: CursorState,
  sourceId: string,
  partition: number,
): SavedCursor | undefined {
  const saved = cursorIn(state.checkpoints.get(cursorKey(sourceId, partition)));
  const { epoch = 0 } = state.position(sourceId, partition) ?? {};
  if (saved?.epoch === epoch) return saved;
  const cursor = cursorOf(startOf(state, sourceId, partition), epoch);
  if (cursor === undefined) return saved;
  return { cursor, epoch, reserved: saved?.reserved ?? firstNumber };
}

/** The checkpoint that makes the next reset lead to the cursor `next`. Undefined if none is needed. */
export function startCheckpoint(
  state: CursorState,
  sourceId: string,
  partition: number,
  next: string | undefined,
): MessageInit<SaveCheckpoint> | undefined {
  const before = startOf(state, sourceId, partition);
  if ((next ?? before?.next) === undefined) return undefined;
  const { epoch = 0 } = state.position(sourceId, partition) ?? {};
  const start: Start = { epoch, present: cursorOf(before, epoch), next };
  return {
    serviceId: startKey(sourceId, partition),
    checkpointId: sourceKinds.start.id,
    data: new TextEncoder().encode(JSON.stringify(start)),
  };
}

/** The partitions that may have a cursor or a start. */
export function cursorPartitions(
  { checkpoints }: CursorState,
  sourceId: string,
): number[] {
  const later = checkpoints.under(`${sourceId}/`)
    .map(({ serviceId }) => parseInt(serviceId.slice(sourceId.length + 1)));
  return [0, ...new Set(later.filter((each) => each > 0))];
}

function startKey(sourceId: string, partition: number): string {
  return `${sourceId}/${partition}/start/`;
}

function startOf(
  { checkpoints }: CursorState,
  sourceId: string,
  partition: number,
): Start | undefined {
  const checkpoint = checkpoints.get(startKey(sourceId, partition));
  if (checkpoint?.checkpointId !== sourceKinds.start.id) return undefined;
  return JSON.parse(new TextDecoder().decode(checkpoint.data));
}

function cursorOf(start: Start | undefined, epoch: number): string | undefined {
  return start?.epoch === epoch ? start.present : start?.next;
}
