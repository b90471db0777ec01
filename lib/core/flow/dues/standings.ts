/** Finds where the records of a read or a replay are when it ends, and writes their passages. */
import type { StagePlace } from "../../topology/places.ts";
import type { AckTracker } from "../acks/ack_tracker.ts";
import { type InboundBatch, Outcome } from "../acks/inbound_batch.ts";
import type { Receipt } from "../acks/receipts.ts";
import type { Branch } from "./dues.ts";
import { Numbering } from "./numbering.ts";
import type { Passage, Passages } from "./passage.ts";
import { passageNow, type Standing } from "./passage_now.ts";

/**
 * The passages of the records of each batch. What they say about a settled record does not count. A batch has none if
 * nobody knows where one of its records has been.
 */
export type FindPassages = (
  batches: readonly InboundBatch[],
) => (Passages | undefined)[];

/** A version of a pipeline. */
export interface BranchHolder {
  /** Each branch, with the slot of its record. */
  openBranches(): Iterable<readonly [slot: number, Branch]>;
}

export function passagesIn(
  tracker: AckTracker,
  runs: Iterable<BranchHolder>,
  batches: readonly InboundBatch[],
): ReturnType<FindPassages> {
  const live = liveRecords(tracker, batches.some((it) => it.open) ? runs : []);
  const numbering = new Numbering();
  const known = new Map<string, Passage | undefined>();
  const passageOf = (standing: Standing) =>
    known.getOrInsertComputed(
      numbering.nameOf(
        [standing.inherited, ...standing.pipelines],
        standing.awaitedAt,
        standing.receipts.flatMap(({ giver, mark }) => [giver, mark]),
        ...standing.branches.map(({ place, dues }) => [place.stage, ...dues]),
      ),
      () => passageNow(standing),
    );
  return batches.map((batch) =>
    standingsIn(batch, tracker.receipts.of(batch), live.get(batch) ?? [])
      ?.map((it) => it && passageOf(it))
  );
}

/** A settled record has none. A refused one or a copy has no branches either, but not because they have ended. */
function standingsIn(
  { pipelines, outcomes, withdrawn, passages }: InboundBatch,
  receipts: readonly (readonly Receipt[] | undefined)[],
  live: readonly (LiveRecord | undefined)[],
): (Standing | undefined)[] | undefined {
  const standings: (Standing | undefined)[] = [];
  for (const [place, outcome] of outcomes.entries()) {
    const own = live[place], left = withdrawn?.[place];
    const awaitedAt = own?.awaitedAt ?? left?.awaitedAt;
    if (outcome === Outcome.Accepted) standings.push(undefined);
    else if (!pipelines || !awaitedAt) return undefined;
    else {
      standings.push({
        pipelines,
        branches: [...own?.branches ?? [], ...left?.branches ?? []],
        awaitedAt,
        receipts: receipts[place] ?? [],
        inherited: passages?.[place],
      });
    }
  }
  return standings;
}

interface LiveRecord {
  readonly branches: Branch[];
  readonly awaitedAt: readonly StagePlace[];
}

function liveRecords(
  tracker: AckTracker,
  runs: Iterable<BranchHolder>,
): Map<InboundBatch, LiveRecord[]> {
  const all = new Map<InboundBatch, LiveRecord[]>();
  for (const run of runs) {
    for (const [slot, branch] of run.openBranches()) {
      const { batch, place } = tracker.originOf(slot);
      const own = all.getOrInsertComputed(batch, () => [])[place] ??= {
        branches: [],
        awaitedAt: [...tracker.watched.stagesAwaiting(slot)],
      };
      own.branches.push(branch);
    }
  }
  return all;
}
