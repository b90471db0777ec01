// Pure: no I/O, no clock, no randomness.
/**
 * The number of the latest restore, as a checkpoint. Without it, a router that starts from a later snapshot would mark
 * its writes to a buffer unlike the others. Later versions must read it.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { Command } from "../../../../proto/messages/state.ts";
import type { CheckpointsView } from "./checkpoints.ts";

const serviceId = "conveyor/restored";

export function noteOfRestore(restoredAt: number): MessageInit<Command> {
  return { saveCheckpoint: { serviceId, checkpointId: `${restoredAt}` } };
}

/** 0 if there is none. */
export function notedRestore(checkpoints: CheckpointsView): number {
  return Number(checkpoints.get(serviceId)?.checkpointId) || 0;
}
