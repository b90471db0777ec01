/**
 * The committed offsets of a sidecar. They are loaded when a source opens its stream or was reset,
 * and committed to the cluster. Without the cluster, records continue to flow: some may then be
 * processed twice, but none is lost.
 */
import type { CheckpointClient } from "../../clients/checkpoint_client.ts";
import type {
  OffsetPort,
  PartitionCommit,
  PartitionPosition,
} from "../core/flow/ports.ts";
import { messageOf } from "../base/errors.ts";
import { offsetLookupTimeoutMs } from "../router/limits.ts";
import { sidecarSourcesKeptMax } from "./limits.ts";
import { log } from "../base/log.ts";

/** Offsets that a sidecar commits at the same time. More follow later. */
export const sidecarCommitsAtOnce = 64;

export type OffsetsClient = Pick<
  CheckpointClient,
  "commitPosition" | "committedPositions"
>;

export class SidecarOffsets implements OffsetPort {
  readonly #checkpoints: OffsetsClient;
  readonly #changed: (sourceId: string, partition: number) => void;
  readonly #reset: (sourceId: string) => void;
  /** By source: the offsets of the last load. The source that was loaded last comes last. */
  readonly #bySource: Map<string, Map<number, PartitionPosition>> = new Map();
  /** The partitions whose last commit from here had a hold. */
  readonly #held: Set<string> = new Set();
  /** True while `lookForResets` runs. */
  #isLooking = false;
  #restoredAt = 0;

  /**
   * `changed` is called with partitions whose offsets others may have committed. `reset` is called
   * after that if an operator has reset the source since its last load.
   */
  constructor(
    checkpoints: OffsetsClient,
    changed: (sourceId: string, partition: number) => void,
    reset: (sourceId: string) => void,
  ) {
    this.#checkpoints = checkpoints;
    this.#changed = changed;
    this.#reset = reset;
  }

  /** Where a source resumes, by partition. */
  async positions(
    sourceId: string,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<number, bigint>> {
    const committed = await this.#load(sourceId, signal);
    this.#apply(sourceId, committed);
    return new Map(
      [...committed].flatMap(([partition, { offset }]) =>
        offset === undefined ? [] : [[partition, offset + 1n]]
      ),
    );
  }

  /** Loads the offsets of a source that opens its stream. */
  async expect(sourceId: string, signal: AbortSignal): Promise<void> {
    try {
      await this.positions(sourceId, signal);
    } catch (error) {
      if (signal.aborted) throw error;
      log.warn("Offsets not loaded: the source starts without them", {
        source: sourceId,
        reason: messageOf(error),
      });
    }
  }

  /** Looks for sources that an operator has reset, and applies their new offsets. */
  async lookForResets(
    sourceIds: readonly string[],
    signal: AbortSignal,
  ): Promise<void> {
    if (this.#isLooking) return;
    this.#isLooking = true;
    try {
      for (const sourceId of sourceIds) {
        const committed = await this.#load(sourceId, signal);
        // Other changes are not applied: they would mark records as settled in a running stream.
        if (this.#isReset(sourceId, committed)) {
          this.#apply(sourceId, committed);
        }
      }
    } catch (error) {
      log.debug("Cannot look for resets of offsets", {
        reason: messageOf(error),
      });
    } finally {
      this.#isLooking = false;
    }
  }

  committed(
    sourceId: string,
    partition: number,
  ): PartitionPosition | undefined {
    return this.#bySource.get(sourceId)?.get(partition);
  }

  restoredAt(): number {
    return this.#restoredAt;
  }

  /** Forgets all offsets, because a restore has replaced them. */
  restored(restoredAt: number): void {
    this.#restoredAt = restoredAt;
    this.#bySource.clear();
    this.#held.clear();
  }

  /** A sidecar cannot see all holds of the cluster, so it bounds its own. */
  heldPartitions(): number {
    return this.#held.size;
  }

  /** Refused records no longer hold the offset back, for one partition or for all. */
  skipRefused(sourceId: string, partition: number | undefined): void {
    const known = this.#bySource.get(sourceId);
    for (const [each, position] of known ?? []) {
      if (partition !== undefined && each !== partition) continue;
      known!.set(each, { ...position, hold: undefined });
    }
  }

  async commit(positions: readonly PartitionCommit[]): Promise<void> {
    const restoredAt = this.#restoredAt;
    for (let at = 0; at < positions.length; at += sidecarCommitsAtOnce) {
      await Promise.all(
        positions.slice(at, at + sidecarCommitsAtOnce).map((each) =>
          this.#commit(each, restoredAt)
        ),
      );
    }
  }

  async #commit(
    { sourceId, partition, offset, hold, epoch }: PartitionCommit,
    restoredAt: number,
  ): Promise<void> {
    const position = { offset, hold, epoch };
    if (hold) this.#held.add(`${partition} ${sourceId}`);
    else this.#held.delete(`${partition} ${sourceId}`);
    const isCommitted = await this.#checkpoints.commitPosition(
      sourceId,
      partition,
      { ...position, restoredAt },
    );
    if (restoredAt !== this.#restoredAt) return;
    const known = this.#bySource.get(sourceId);
    // The answer can come after the offsets of a reset were applied.
    const isOutdated = epoch < (known?.get(partition)?.epoch ?? 0);
    if (isOutdated) return;
    if (isCommitted) known?.set(partition, position);
    else await this.#followReset(sourceId, partition);
  }

  /** After a reset, the cluster refuses each commit until the sidecar has the new epoch. */
  async #followReset(sourceId: string, partition: number): Promise<void> {
    const committed = await this.#load(sourceId);
    const known = this.committed(sourceId, partition)?.epoch ?? 0;
    if ((committed.get(partition)?.epoch ?? 0) > known) {
      this.#apply(sourceId, committed);
    }
  }

  async #load(
    sourceId: string,
    signal?: AbortSignal,
  ): Promise<Map<number, PartitionPosition>> {
    return new Map(
      await this.#checkpoints.committedPositions(sourceId, {
        ...signal && { signal },
        timeoutMs: offsetLookupTimeoutMs,
      }),
    );
  }

  #apply(sourceId: string, committed: Map<number, PartitionPosition>): void {
    const isReset = this.#isReset(sourceId, committed);
    this.#bySource.delete(sourceId);
    this.#bySource.set(sourceId, committed);
    for (const partition of committed.keys()) {
      this.#changed(sourceId, partition);
    }
    const [oldest] = this.#bySource.keys();
    if (this.#bySource.size > sidecarSourcesKeptMax && oldest !== undefined) {
      this.#bySource.delete(oldest);
    }
    if (isReset) this.#reset(sourceId);
  }

  /** True if a partition has a later epoch than at the last load. */
  #isReset(
    sourceId: string,
    committed: ReadonlyMap<number, PartitionPosition>,
  ): boolean {
    const known = this.#bySource.get(sourceId);
    return known !== undefined &&
      committed.entries().some(([partition, { epoch }]) =>
        epoch > (known.get(partition)?.epoch ?? 0)
      );
  }
}
