/**
 * The holds and epochs that a commit of offsets contains. A partition without an entry belongs to
 * epoch 0, and keeps the rest of its hold.
 */
import { Code } from "../../../base/errors.ts";
import { partitionOffsetsMax } from "../limits.ts";
import type { SourceHolds } from "../../../../proto/messages/state.ts";
import {
  above,
  type PartitionHold,
  type PartitionHolds,
  rowsIn,
} from "./partition_holds.ts";
import { badId, noRoomFor, refuse } from "./rules.ts";
import type { Refused, StateEvent } from "./types.ts";

/** The committed offsets that holds are compared with. */
interface CommittedOffsets {
  get(
    sourceId: string,
    partition: number,
  ): { readonly offset: bigint } | undefined;
}

/** The holds and epochs of one command. */
export class HoldClaims {
  readonly #sources: readonly SourceHolds[];
  readonly #holds: PartitionHolds;
  /** By source, then partition. Built on first use. */
  #claims: Map<string, Map<number, PartitionHold>> | undefined;

  /** `holds` are the current holds of the state. */
  constructor(sources: readonly SourceHolds[], holds: PartitionHolds) {
    this.#sources = sources;
    this.#holds = holds;
  }

  /** The reason to refuse the whole command, if any. */
  refusal(): Refused | undefined {
    let more = 0;
    for (const { sourceId, partitions, first, last, epochs } of this.#sources) {
      const bad = badId("holds.source_id", sourceId);
      if (bad) return bad;
      const { length } = partitions;
      const odd = [first, last, epochs].find((each) => each.length !== length);
      if (odd) {
        return refuse(
          Code.InvalidArgument,
          "holds",
          `must have one entry for each of ${length} partitions`,
          `${odd.length} entries`,
        );
      }
      more += length;
    }
    return more > 0 && this.#holds.size + more > partitionOffsetsMax
      ? noRoomFor("holds", "partitions", partitionOffsetsMax)
      : undefined;
  }

  /** True if the partition was reset after the router took its records. */
  isOutdated(sourceId: string, partition: number): boolean {
    if (this.#holds.size === 0) return false;
    const epoch = this.#holds.get(sourceId, partition)?.epoch ?? 0;
    return epoch > 0 &&
      (this.#of(sourceId)?.get(partition)?.epoch ?? 0) < epoch;
  }

  /** Ignores the entry of a partition, because the sender no longer owns it. */
  drop(sourceId: string, partition: number): void {
    this.#of(sourceId)?.delete(partition);
  }

  /** Removes the parts of holds that raised offsets have passed. */
  passed(
    sourceId: string,
    partitions: readonly number[],
    offsets: CommittedOffsets,
  ): void {
    if (this.#holds.size === 0) return;
    for (const partition of partitions) {
      const { offset } = offsets.get(sourceId, partition)!;
      this.#holds.pass(sourceId, partition, offset);
    }
  }

  /** Replaces the holds in the state with those of the command. */
  apply(offsets: CommittedOffsets): readonly StateEvent[] {
    return [...new Set(this.#sources.map(({ sourceId }) => sourceId))].flatMap(
      (sourceId) => {
        const partitions = this.#applyTo(sourceId, offsets);
        return partitions.length === 0
          ? []
          : [{ kind: "holdsChanged", sourceId, partitions }];
      },
    );
  }

  /** Returns the partitions of a source whose hold changed. */
  #applyTo(sourceId: string, offsets: CommittedOffsets): number[] {
    const changed: number[] = [];
    for (const [partition, { hold }] of this.#of(sourceId) ?? []) {
      if (this.isOutdated(sourceId, partition)) continue;
      const offset = offsets.get(sourceId, partition)?.offset;
      const before = this.#holds.get(sourceId, partition);
      const left = above(hold, offset);
      if (
        left?.first === before?.hold?.first && left?.last === before?.hold?.last
      ) continue;
      // The epoch of the command is ignored: a restored state can have fewer resets than the
      // command.
      this.#holds.set(sourceId, partition, {
        hold: left,
        epoch: before?.epoch ?? 0,
      });
      changed.push(partition);
    }
    return changed;
  }

  #of(sourceId: string): Map<number, PartitionHold> | undefined {
    if (this.#sources.length === 0) return undefined;
    this.#claims ??= claimsOf(this.#sources);
    return this.#claims.get(sourceId);
  }
}

function claimsOf(
  sources: readonly SourceHolds[],
): Map<string, Map<number, PartitionHold>> {
  const claims = new Map<string, Map<number, PartitionHold>>();
  for (const source of sources) {
    const own = claims.get(source.sourceId) ??
      new Map<number, PartitionHold>();
    claims.set(source.sourceId, own);
    for (const { partition, hold, epoch } of rowsIn(source)) {
      // If two callers' entries are in one command, the lower epoch counts. Otherwise an outdated
      // entry would pass with the other.
      const least = Math.min(epoch, own.get(partition)?.epoch ?? epoch);
      own.set(partition, { hold, epoch: least });
    }
  }
  return claims;
}
