/**
 * Saves the number of each restore that this router applies, because no snapshot has it otherwise. Every router does
 * so: the router that serves a restore can die at its end, and a stored log can lack the number.
 */
import { pause } from "../base/pause.ts";
import type { ReplicatedState } from "../core/cluster/consensus/replicated_state.ts";
import { noteOfRestore } from "../core/cluster/state/last_restore.ts";
import { isBehind } from "./pipeline_supervisor.ts";

/** Pause after a failed save. */
const noteRetryMs = 1_000;

export function noteRestores(
  replicated: ReplicatedState,
): { close(): Promise<void> } {
  const closing = new AbortController();
  const noting = keepNoting(replicated, closing.signal);
  return {
    close() {
      closing.abort();
      return noting;
    },
  };
}

async function keepNoting(
  replicated: ReplicatedState,
  signal: AbortSignal,
): Promise<void> {
  const { state, metadata } = replicated;
  while (!signal.aborted) {
    const note = noteOfRestore(state.restoredAt, state.checkpoints);
    if (note) {
      // A refusal means that another router has saved it.
      await replicated.change("note a restore", note, signal)
        .catch(() => pause(noteRetryMs, signal));
      continue;
    }
    try {
      // This watch wants no event, so it ends only when the state is replaced.
      const { appliedIndex } = metadata;
      await Array.fromAsync(metadata.watch(appliedIndex, signal, () => false));
    } catch (error) {
      if (!isBehind(error)) return;
    }
  }
}
