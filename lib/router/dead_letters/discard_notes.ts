/**
 * Tells sidecars that dead letters were discarded, so that they deliver the resends of those records. A pipeline has
 * one note, with another text after each discard. The answer to a heartbeat has that text.
 */
import { messageOf } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import type { ReplicatedState } from "../../core/cluster/consensus/replicated_state.ts";
import type { HeldAssignment } from "../../core/cluster/state/assignments.ts";
import type { StateEvent } from "../../core/cluster/state/types.ts";
import {
  gapCheckpoint,
  type GapState,
  noteAt,
  noteKey,
} from "../hosting/stages/gap_checkpoints.ts";

const noteName = "discard";

export function discardKey(pipelineId: string): string {
  return noteKey({ pipelineId, stageId: "" }, noteName);
}

/** The dead letters are gone, so a failure is only logged. */
export async function noteDiscard(
  replicated: ReplicatedState,
  pipelineId: string,
): Promise<void> {
  const { pipelines, sidecars } = replicated.state;
  const { createdAtMs } = pipelines.get(pipelineId) ?? {};
  if (createdAtMs === undefined || sidecars.size === 0) return;
  const note = crypto.randomUUID();
  const entry = { pipelineId, stageId: "", createdAtMs, note };
  try {
    await replicated.change("note a discard of dead letters", {
      saveCheckpoint: gapCheckpoint(discardKey(pipelineId), entry),
    });
  } catch (error) {
    log.warn("Cannot tell sidecars of a discard: they may drop its resends", {
      pipeline: pipelineId,
      reason: messageOf(error),
    });
  }
}

/** The texts of these pipelines, by their ids. */
export function discardsOf(
  state: GapState,
  held: readonly HeldAssignment[],
): Record<string, string> {
  return Object.fromEntries(held.flatMap(({ assignment: { pipelineId } }) => {
    const note = noteAt(state, discardKey(pipelineId));
    return note === undefined ? [] : [[pipelineId, note]];
  }));
}

/** The topic of a watch for all discards. */
export const discardTopic: {
  readonly of: (event: StateEvent) => string | undefined;
  readonly key: string;
} = {
  of: (event) =>
    event.kind === "checkpointSaved" &&
      event.serviceId.endsWith(`/note-${noteName}/`)
      ? noteName
      : undefined,
  key: noteName,
};
