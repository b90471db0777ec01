/** The progress of sources, as replicated in the cluster. */
import type { ReplicatedState } from "../cluster/consensus/replicated_state.ts";
import { raiseWatermarks } from "../cluster/consensus/offset_changes.ts";
import type { PullProgress } from "./pull_progress.ts";

/** The highest possible sequence number: nothing follows it. */
const sequenceMax = 2n ** 64n - 1n;

/** Reads the progress from the state of a node. */
export function replicatedProgress(replicated: ReplicatedState): PullProgress {
  return {
    positions: async (sourceId, signal) => {
      const { offsets } = await replicated.upToDate(signal);
      return new Map(
        offsets.list(sourceId).map(({ partition, offset }) => [
          partition,
          offset < sequenceMax ? offset + 1n : sequenceMax,
        ]),
      );
    },
    watermark: (sourceId, partition) =>
      replicated.state.watermarks.get(sourceId, partition),
    raise: async (watermarks) => {
      await raiseWatermarks(replicated, watermarks);
    },
  };
}
