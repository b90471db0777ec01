/**
 * Keeps the records that have come from a replaced version away from the stages that have them.
 *
 * Take `in -> mail` and `in -> split -> book`, and an order of whose three parts book has confirmed the first. A mask
 * is put before both branches, so the order starts again. The edge to mail is closed for it. At book, its first part
 * matches a receipt, and ends.
 */
import { coversAll, type JointEdit } from "../../topology/joint_edit.ts";
import {
  nextStages,
  pathsTo,
  placesIn,
  type StagePlace,
} from "../../topology/places.ts";
import type { CompiledPipeline, CompiledStage } from "../../topology/types.ts";
import type { AckTracker } from "../acks/ack_tracker.ts";
import type { InboundBatch } from "../acks/inbound_batch.ts";
import type { Giver, Marks } from "../acks/receipts.ts";
import type { RecordBuffer } from "../record_buffer.ts";

/** The edges that a record does not take: for the id of a stage, the ids of next stages. */
export type ClosedEdges = ReadonlyMap<string, ReadonlySet<string>>;

interface Match {
  readonly giver: Giver;
  readonly mark: keyof Marks;
}

/** What a record skips in one version. Records with the same history share it. */
export interface Skipped {
  readonly closed: ClosedEdges;
  /** By the index of a stage: the receipts that count there. */
  readonly matches: readonly (readonly Match[])[];
}

/** What a record has behind it, and ahead, in the old versions. */
export interface History {
  readonly givers: readonly Giver[];
  readonly owed: readonly StagePlace[];
  /** What an earlier edit has closed. That still holds for the branches that stay. */
  readonly closed: ClosedEdges | undefined;
}

export class Skips {
  readonly #tracker: AckTracker;
  /** By batch and place, because later records use the same slots. */
  readonly #skipped: Map<InboundBatch, Skipped[]> = new Map();

  constructor(tracker: AckTracker) {
    this.#tracker = tracker;
  }

  get isEmpty(): boolean {
    return this.#skipped.size === 0;
  }

  of(slot: number): Skipped | undefined {
    const { batch, place } = this.#tracker.originOf(slot);
    return this.#skipped.get(batch)?.[place];
  }

  set(slot: number, skipped: Skipped): void {
    if (skipped.closed.size + skipped.matches.flat().length === 0) return;
    const { batch, place } = this.#tracker.originOf(slot);
    this.#skipped.getOrInsertComputed(batch, () => [])[place] = skipped;
  }

  /** True if record `i` does not go from the stage `fromId` to the stage `to`. */
  skipsEdge(
    buffer: RecordBuffer,
    i: number,
    fromId: string,
    to: CompiledStage,
  ): boolean {
    const skipped = this.of(buffer.slots[i]!);
    return skipped?.closed.get(fromId)?.has(to.id) ||
      this.#hasReceipt(buffer, i, skipped?.matches[to.index], false);
  }

  /** True if record `i` is a dead letter already, because the routes of this stage did not take it. */
  wasUnrouted(buffer: RecordBuffer, i: number, stage: number): boolean {
    const matches = this.of(buffer.slots[i]!)?.matches[stage];
    return this.#hasReceipt(buffer, i, matches, true);
  }

  forgetSettled(): void {
    for (const batch of this.#skipped.keys()) {
      if (batch.open === 0) this.#skipped.delete(batch);
    }
  }

  #hasReceipt(
    buffer: RecordBuffer,
    i: number,
    matches: readonly Match[] = [],
    isUnrouted: boolean,
  ): boolean {
    const tracker = this.#tracker;
    const marks = { part: buffer.partOf(i), lineage: buffer.lineageOf(i) };
    const origin = tracker.originOf(buffer.slots[i]!);
    return matches.some(({ giver, mark }) =>
      giver.isUnrouted === isUnrouted &&
      tracker.receipts.has(origin, giver, mark, marks[mark])
    );
  }
}

/**
 * Decides what a record skips in a new version. If it starts again there, it keeps to the stages of `way`, and the
 * others have it already.
 */
export function skippedIn(
  after: CompiledPipeline,
  edit: JointEdit,
  { givers, owed, closed: closedBefore }: History,
  way: ReadonlySet<number> | undefined,
): Skipped {
  const places = placesIn(after), next = nextStages(after);
  const matches = places.map((place) =>
    givers.filter((giver) => edit.standsFor(place, giver, owed))
      .map((giver): Match => {
        // A part can reach a join on several paths, which only its lineage tells apart.
        const isJoin = pathsTo(giver) > 1 || pathsTo(place) > 1;
        return { giver, mark: isJoin ? "lineage" : "part" };
      })
  );
  const closed = new Map<string, Set<string>>();
  const done = new Set<number>();
  for (const index of after.order.toReversed()) {
    const place = places[index]!, { id, selector } = place.stage;
    const isOnWay = way?.has(index) === true;
    const shut = next[index]!.filter((to) =>
      done.has(to) ||
      (isOnWay
        ? !way!.has(to)
        : closedBefore?.get(id)?.has(after.stages[to]!.id))
    );
    if (shut.length > 0) {
      closed.set(id, new Set(shut.map((to) => after.stages[to]!.id)));
    }
    // A dedupe stage remembers a key only if it sees the record.
    const isDone = next[index]!.length === 0
      ? matches[index]!.some(({ giver }) => coversAll(giver, place, owed))
      : shut.length === next[index]!.length &&
        selector.hosted?.kind !== "dedupe";
    if (isDone) done.add(index);
  }
  return { closed, matches };
}
