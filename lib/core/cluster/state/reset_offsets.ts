/**
 * Operator commands for offsets: resetting them, and letting them pass refused records.
 */
import { Code } from "../../../base/errors.ts";
import type {
  ResetOffsets,
  SkipRefused,
} from "../../../../proto/messages/state.ts";
import type { Offsets } from "./offsets.ts";
import type { PartitionHolds } from "./partition_holds.ts";
import { badId, done, refuse } from "./rules.ts";
import type { AppliedAt, Outcome } from "./types.ts";

/** Lowers the offsets of a source, all or none. Its partitions begin a new epoch. */
export function resetOffsets(
  offsets: Offsets,
  holds: PartitionHolds,
  { sourceId, partitions: wanted, next }: ResetOffsets,
  { index, atMs }: AppliedAt,
): Outcome {
  const bad = badId("source_id", sourceId);
  if (bad) return bad;
  const known = new Set(
    [...offsets.list(sourceId), ...holds.list(sourceId)].map((each) =>
      each.partition
    ),
  );
  const partitions = [...new Set(wanted.length > 0 ? wanted : known)]
    .sort((a, b) => a - b);
  for (const partition of partitions) {
    const offset = offsets.get(sourceId, partition)?.offset;
    const most = offset === undefined ? 0n : offset + 1n;
    if (known.has(partition) && next <= most) continue;
    return known.has(partition)
      ? refuse(
        Code.InvalidArgument,
        "next",
        `must be at most ${most}, where partition ${partition} goes on`,
        next,
      )
      : refuse(
        Code.NotFound,
        "partition",
        `must be a partition of "${sourceId}" that has an offset (fresh events have no offset)`,
        partition,
      );
  }
  if (partitions.length === 0) {
    return refuse(
      Code.NotFound,
      "source_id",
      "must name a source that has an offset (fresh events have no offset)",
      sourceId,
    );
  }
  for (const partition of partitions) {
    const offset = next === 0n ? undefined : next - 1n;
    offsets.reset(sourceId, partition, offset, atMs);
    holds.set(sourceId, partition, { hold: undefined, epoch: index });
  }
  return done([{ kind: "offsetsReset", sourceId, partitions }]);
}

/**
 * Removes the holds of a source. Its offsets can pass the refused records when the records in
 * flight below them are settled.
 */
export function skipRefused(
  holds: PartitionHolds,
  { sourceId, partitions: wanted }: SkipRefused,
): Outcome {
  const bad = badId("source_id", sourceId);
  if (bad) return bad;
  const partitions = holds.list(sourceId).filter(({ hold, partition }) =>
    hold && (wanted.length === 0 || wanted.includes(partition))
  ).map(({ partition, epoch }) => {
    holds.set(sourceId, partition, { hold: undefined, epoch });
    return partition;
  });
  return done(
    partitions.length === 0
      ? []
      : [{ kind: "refusedSkipped", sourceId, partitions }],
  );
}
