/** Finds where the records of a read or a replay are when it ends, and writes their passages. */
import type { StagePlace } from "../../topology/places.ts";
import type { CompiledPipeline } from "../../topology/types.ts";
import type { AckTracker } from "../acks/ack_tracker.ts";
import { type InboundBatch, Outcome } from "../acks/inbound_batch.ts";
import type { Branch } from "./dues.ts";
import { Numbering } from "./numbering.ts";
import type { Passage, Passages } from "./passage.ts";
import { passageNow, passageOfSettled } from "./passage_now.ts";

/** The passages of the records of each batch. A batch has none if nobody knows where one of its records has been. */
export type FindPassages = (
  batches: readonly InboundBatch[],
) => (Passages | undefined)[];

/** A version of a pipeline. */
export interface Version {
  readonly pipeline: CompiledPipeline;
  readonly stages: readonly { readonly giver: StagePlace }[];
  /** The branches of these records, each with the slot of its record. */
  openBranches(
    isWanted: (slot: number) => boolean,
  ): Iterable<readonly [slot: number, Branch]>;
}

export interface Versions {
  readonly all: Iterable<Version>;
  /** The versions that accept the records of the batch's source now. */
  readersOf(batch: InboundBatch): readonly Version[];
}

interface LiveRecord {
  readonly branches: Branch[];
  readonly awaitedAt: readonly StagePlace[];
}

export function passagesIn(
  tracker: AckTracker,
  versions: Versions,
  batches: readonly InboundBatch[],
): ReturnType<FindPassages> {
  const live = liveRecords(tracker, versions.all, batches);
  const numbering = new Numbering();
  const known = new Map<string, Passage | undefined>();
  const once = (make: () => Passage | undefined, ...history: unknown[][]) =>
    known.getOrInsertComputed(numbering.nameOf(...history), make);
  return batches.map((batch) => {
    const receiptsOf = tracker.receipts.of(batch);
    const records = unsettledIn(batch, live.get(batch) ?? []);
    if (records === undefined) return undefined;
    const pipelines = followEdits(batch, records, versions.readersOf(batch));
    return records.map((record, place) => {
      const receipts = receiptsOf[place] ?? [];
      const past = { receipts, inherited: batch.passages?.[place] };
      const marks = receipts.flatMap(({ giver, mark }) => [giver, mark]);
      if (!record) {
        return once(() => passageOfSettled(past), [past.inherited, ...marks]);
      }
      return once(
        () => passageNow({ ...past, ...record, pipelines }),
        [past.inherited, ...marks],
        [...pipelines, ...record.awaitedAt],
        ...record.branches.map(({ place, dues }) => [place.stage, ...dues]),
      );
    });
  });
}

/** By place. Undefined if a record was refused or is a copy. That has no branches either, but none has ended. */
function unsettledIn(
  { pipelines, outcomes, withdrawn }: InboundBatch,
  live: readonly (LiveRecord | undefined)[],
): (LiveRecord | undefined)[] | undefined {
  const records: (LiveRecord | undefined)[] = [];
  for (const [place, outcome] of outcomes.entries()) {
    const own = live[place], left = withdrawn?.[place];
    const awaitedAt = own?.awaitedAt ?? left?.awaitedAt;
    const branches = [...own?.branches ?? [], ...left?.branches ?? []];
    if (outcome === Outcome.Accepted) records.push(undefined);
    else if (pipelines && awaitedAt) records.push({ branches, awaitedAt });
    else return undefined;
  }
  return records;
}

/** Records that wait only in the present versions owe the other readers nothing, whatever edits these have had. */
function followEdits(
  batch: InboundBatch,
  records: readonly (LiveRecord | undefined)[],
  readers: readonly Version[],
): readonly CompiledPipeline[] {
  const places = new Set(
    readers.flatMap((it) => it.stages.map((it) => it.giver)),
  );
  const isPresent = records
    .every((it) =>
      it?.branches.every(({ place }) => places.has(place)) ?? true
    );
  const present = isPresent ? readers.map(({ pipeline }) => pipeline) : [];
  batch.pipelines &&= [...new Set([...batch.pipelines, ...present])];
  return batch.pipelines ?? [];
}

function liveRecords(
  tracker: AckTracker,
  versions: Iterable<Version>,
  batches: readonly InboundBatch[],
): Map<InboundBatch, LiveRecord[]> {
  const all = new Map<InboundBatch, LiveRecord[]>(
    batches.filter(({ open }) => open > 0).map((it) => [it, []]),
  );
  const isWanted = (slot: number) => all.has(tracker.batchOf(slot));
  for (const version of all.size > 0 ? versions : []) {
    for (const [slot, branch] of version.openBranches(isWanted)) {
      const { batch, place } = tracker.originOf(slot);
      const own = all.get(batch)![place] ??= {
        branches: [],
        awaitedAt: [...tracker.watched.stagesAwaiting(slot)],
      };
      own.branches.push(branch);
    }
  }
  return all;
}
