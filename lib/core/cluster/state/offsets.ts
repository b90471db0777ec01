/**
 * The offsets of sources. All records of a partition up to its offset are settled. Offsets never
 * decrease, except by a reset. A commit with a lower offset changes nothing, and its answer names
 * that offset. One command can raise many offsets. A node can raise the offsets of partitions that
 * it pulls only while it owns them.
 */
import type {
  CommitOffsets,
  SnapshotEntry,
} from "../../../../proto/messages/state.ts";
import {
  offsetEntries,
  OffsetTables,
  type PartitionOffset,
} from "./offset_tables.ts";
import type { PartitionRange, PartitionTable } from "./partition_table.ts";
import {
  badOffsets,
  raiseOffsets,
  type RaiseRequest,
} from "./raise_offsets.ts";
import { HoldClaims } from "./hold_claims.ts";
import type { PartitionHolds } from "./partition_holds.ts";
import { done } from "./rules.ts";
import type {
  Aggregate,
  AppliedAt,
  Outcome,
  SnapshotEntries,
  StateEvent,
} from "./types.ts";

/** Number of the field `offsets` in SnapshotEntry. */
const entryField = 3;

/** True if a node owns a partition of a source in a generation. */
export type OwnershipTest = (
  nodeId: number,
  generation: number,
  sourceId: string,
  partition: number,
) => boolean;

/** Read access to the offsets. */
export interface OffsetsView {
  /** Number of partitions with an offset, over all sources. */
  readonly size: number;
  get(sourceId: string, partition: number): PartitionOffset | undefined;
  /** The committed offsets of a source, in order of their partitions. */
  list(sourceId: string, range?: PartitionRange): readonly PartitionOffset[];
}

/** The offsets, by source and partition. */
export class Offsets implements Aggregate, OffsetsView {
  readonly #tables: OffsetTables = new OffsetTables();

  get size(): number {
    return this.#tables.size;
  }

  get(sourceId: string, partition: number): PartitionOffset | undefined {
    return this.#tables.get(sourceId, partition);
  }

  list(sourceId: string, range?: PartitionRange): readonly PartitionOffset[] {
    return this.#tables.list(sourceId, range);
  }

  /** Replaces the committed offset, even by a lower one. Undefined deletes it. */
  reset(
    sourceId: string,
    partition: number,
    offset: bigint | undefined,
    atMs: number,
  ): void {
    this.#tables.reset(sourceId, partition, offset, atMs);
  }

  commit(
    command: CommitOffsets,
    { atMs }: AppliedAt,
    holds: PartitionHolds,
    owns: OwnershipTest,
  ): Outcome {
    const { sources, nodeId } = command;
    const claims = new HoldClaims(command.holds, holds);
    const events: StateEvent[] = [];
    const request: RaiseRequest = {
      tables: this.#tables,
      sources,
      atMs,
      keyOf: (sourceId) => sourceId,
      judge: ({ sourceId, pullGeneration }, partition) => {
        if (
          pullGeneration !== 0 &&
          !owns(nodeId, pullGeneration, sourceId, partition)
        ) {
          claims.drop(sourceId, partition);
          return "fenced";
        }
        return claims.isOutdated(sourceId, partition) ? "lower" : "raise";
      },
      raised: (sourceId, partitions) =>
        events.push({ kind: "offsetsCommitted", sourceId, partitions }),
    };
    const bad = badOffsets(request) ?? claims.refusal();
    if (bad) return bad;
    const offsets = raiseOffsets(request);
    for (const event of events) {
      if (event.kind !== "offsetsCommitted") continue;
      claims.passed(event.sourceId, event.partitions, this);
    }
    return done([...events, ...claims.apply(this)], { offsets });
  }

  freeze(epoch: number): SnapshotEntries {
    return entriesOf(this.#tables.freeze(epoch));
  }

  load({ offsets }: SnapshotEntry): boolean {
    if (!offsets) return false;
    this.#tables.load(offsets.sourceId, offsets);
    return true;
  }
}

function* entriesOf(
  tables: Iterable<[string, PartitionTable]>,
): SnapshotEntries {
  for (const [sourceId, table] of tables) {
    yield* offsetEntries(entryField, { sourceId, groupId: "" }, table);
  }
}
