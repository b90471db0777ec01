/**
 * Batches the offsets and watermarks of many callers into one command each, and splits the answer.
 */
import type { ReplicatedState } from "./replicated_state.ts";
import type { Watermark } from "../../../../proto/messages/common.ts";
import type { SourceHolds } from "../../../../proto/messages/state.ts";
import type { Hold } from "../state/partition_holds.ts";
import type { State } from "../state/state.ts";

/** An offset to commit. */
export interface OffsetCommit {
  readonly sourceId: string;
  readonly partition: number;
  /** Undefined to commit only the hold. */
  readonly offset: bigint | undefined;
  /** The new hold. If absent, hold and epoch stay as they are. */
  readonly hold?: Hold | undefined;
  /** The epoch in which the records were accepted. @default the current one */
  readonly epoch?: number;
}

/**
 * Result of a commit: the offset is committed, a higher one was committed before, or the node no
 * longer owns the partition.
 */
export type OffsetOutcome = "committed" | "lower" | "fenced";

/** Offsets of sources that the node pulls. */
export interface PulledBy {
  readonly nodeId: number;
  /** The generation of the node's ownership of the source; 0 if its records are pushed. */
  readonly generationOf: (sourceId: string) => number;
}

/** Commits offsets of sources. Resolves with a result for each. */
export async function commitOffsets(
  replicated: ReplicatedState,
  commits: readonly OffsetCommit[],
  { nodeId, generationOf }: PulledBy = pushed,
): Promise<readonly OffsetOutcome[]> {
  const withOffset = commits.keys().filter((at) =>
    commits[at]!.offset !== undefined
  );
  const places = Map.groupBy(withOffset, (at) => commits[at]!.sourceId);
  const sources = Array.from(places, ([sourceId, own]) => ({
    sourceId,
    partitions: own.map((at) => commits[at]!.partition),
    offsets: own.map((at) => commits[at]!.offset!),
    pullGeneration: generationOf(sourceId),
  }));
  const { offsets } = await replicated.change("commit offsets", {
    commitOffsets: {
      sources,
      nodeId,
      holds: holdsOf(replicated.state, commits),
    },
  });
  // The answer has positions over all sources, in the order of the command.
  const inOrder = [...places.values()].flat();
  const outcomes = commits.map((): OffsetOutcome => "committed");
  for (const position of offsets?.lower ?? []) {
    outcomes[inOrder[position]!] = "lower";
  }
  for (const position of offsets?.fenced ?? []) {
    outcomes[inOrder[position]!] = "fenced";
  }
  return outcomes;
}

/** Leaves out default holds and epochs. Most partitions have no others. */
function holdsOf(
  { partitionHolds }: Pick<State, "partitionHolds">,
  commits: readonly OffsetCommit[],
): SourceHolds[] {
  const sources = new Map<string, SourceHolds>();
  for (const { sourceId, partition, hold, epoch } of commits) {
    const known = partitionHolds.get(sourceId, partition);
    const held = epoch === undefined ? known : { hold, epoch };
    if (!known && !held?.hold && !held?.epoch) continue;
    const own = sources.get(sourceId) ??
      { sourceId, partitions: [], first: [], last: [], epochs: [] };
    sources.set(sourceId, own);
    own.partitions.push(partition);
    own.first.push(held?.hold?.first ?? 1n);
    own.last.push(held?.hold?.last ?? 0n);
    own.epochs.push(held?.epoch ?? 0);
  }
  return [...sources.values()];
}

const pushed: PulledBy = { nodeId: 0, generationOf: () => 0 };

/** Raises watermarks. Resolves with false for each that was lower than the known one. */
export async function raiseWatermarks(
  replicated: ReplicatedState,
  watermarks: readonly Watermark[],
): Promise<readonly boolean[]> {
  const answer = await replicated.change("raise watermarks", {
    raiseWatermarks: { watermarks },
  });
  const lower = new Set(answer.watermarks?.lower);
  return watermarks.map((_, position) => !lower.has(position));
}
