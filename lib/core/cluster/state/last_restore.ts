// Pure: no I/O, no clock, no randomness.
/**
 * The number of the latest restore, as a checkpoint. Without it, a router that starts from a later snapshot would not
 * know of the restore. Later versions must read it.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { Command } from "../../../../proto/messages/state.ts";
import { clusterKinds } from "../../net/access/checkpoint_kinds.ts";
import { type CheckpointsView, noCheckpoint } from "./checkpoints.ts";

const serviceId = clusterKinds.restore.prefix;

/** The command that saves `restoredAt`. Undefined if the checkpoint has it. A late command cannot undo a newer one. */
export function noteOfRestore(
  restoredAt: number,
  checkpoints: CheckpointsView,
): MessageInit<Command> | undefined {
  if (restoredAt <= notedRestore(checkpoints)) return undefined;
  const replaces = checkpoints.get(serviceId)?.checkpointId ?? noCheckpoint;
  return {
    saveCheckpoint: { serviceId, checkpointId: `${restoredAt}`, replaces },
  };
}

/** 0 if there is none. */
export function notedRestore(checkpoints: CheckpointsView): number {
  return Number(checkpoints.get(serviceId)?.checkpointId) || 0;
}
