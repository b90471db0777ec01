// Pure: no I/O, no clock, no randomness.
/** What a stage shows of its load. The facts are gathered only for a report. */
import type { CompiledStage } from "../../topology/types.ts";
import type { Replicas } from "../ports.ts";
import type { RecordBuffer } from "../record_buffer.ts";

/** Waiting records of a stage whose keys a report counts. */
const keySampleRecords = 2_048;

export interface StageFacts extends Load {
  readonly settings: CompiledStage;
  /** The indexes of the next stages with a queue. */
  readonly next: readonly number[];
  /** The duration and the size of its longest and its largest recent call. 0 before the first answer. */
  readonly callMs: number;
  readonly callRecords: number;
  /** Time since the latest answer. */
  readonly silentMs: number;
  readonly replicas: Replicas | undefined;
  /** True if an earlier stage must wait because of the records in its queue. */
  readonly isFull: boolean;
  /** True if a next stage has no room for the results of another call. */
  readonly lacksRoom: boolean;
  readonly isTroubled: boolean;
  /** True if the stage keeps to its `rate`, or to the quota of its service. */
  readonly isAtRate: boolean;
  readonly isPaced: boolean;
  /** True if the latest call did not get to the service. */
  readonly isUnreached: boolean;
}

export interface Load {
  readonly openCalls: number;
  readonly queued: number;
  /** How long the oldest unfinished record has been at this stage. */
  readonly waitMs: number;
  /** For how long a queue of the stage has not been worked off. */
  readonly backlogMs: number;
  /** How many calls at once the order of the next records allows. It reads their keys, so only a reason asks. */
  readonly orderedCalls: () => number;
}

/** A queue, or a batch that was taken from one. */
interface Holder {
  /** When its first record was queued, and when that queue was last worked off. */
  readonly sinceMs: number;
  readonly filledMs: number;
  readonly count: number;
  unfinished(): Iterable<readonly [RecordBuffer, number]>;
}

interface LoadedLane {
  readonly busy: boolean;
  readonly unfinished: number;
  readonly batch: Holder;
}

/** With `sharesKeyless`, records without a key can be in any number of calls. */
export function loadOf(
  lanes: readonly LoadedLane[],
  queues: readonly Holder[],
  sharesKeyless: boolean,
  nowMs: number,
): Load {
  const holders = [
    ...queues.filter(({ count }) => count > 0),
    ...lanes.filter((lane) => lane.unfinished > 0).map(({ batch }) => batch),
  ];
  const ageOf = (time: "sinceMs" | "filledMs") =>
    holders.reduce((ms, holder) => Math.max(ms, nowMs - holder[time]), 0);
  return {
    openCalls: lanes.filter(({ busy }) => busy).length,
    queued: queues.reduce((sum, { count }) => sum + count, 0),
    waitMs: ageOf("sinceMs"),
    backlogMs: ageOf("filledMs"),
    orderedCalls: () => orderedCallsOf(holders, sharesKeyless),
  };
}

function orderedCallsOf(
  holders: readonly Holder[],
  sharesKeyless: boolean,
): number {
  const keys = new Set<number>();
  const share = Math.ceil(keySampleRecords / holders.length);
  for (const holder of holders) {
    const sample = Iterator.from(holder.unfinished()).take(share);
    for (const [buffer, index] of sample) {
      if (sharesKeyless && buffer.view.key(index).length === 0) return Infinity;
      keys.add(buffer.orderHash(index));
    }
  }
  return keys.size;
}
