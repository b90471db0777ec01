/** Counters of the flow since the process started. The metrics show them. */
import { Histogram } from "../monitoring/histogram.ts";
import type { StageRate } from "../rate/stage_rate.ts";
import { UntakenPushes } from "./untaken_pushes.ts";
import type { RecentErrors } from "./recent_errors.ts";

/** What is left of the longest recent call after each further call. */
const recentCallShare = 0.95;
/** Removed stages of a pipeline whose statistics a node remembers. An older one would return with zeros. */
export const removedStagesKeptMax = 100;

/** The counters of one router or sidecar. */
export class FlowCounters {
  /** Acks sent to sources, by outcome. */
  accepted = 0;
  duplicates = 0;
  rejected = 0;
  readonly untaken: UntakenPushes = new UntakenPushes();
  /** Rejected records that can never be taken. */
  neverTaken = 0;
  /** Records that arrived again while they were in flight. */
  joined = 0;
  /** Records that ended because a stage filtered them, or because no edge or rule matched. */
  filtered = 0;
  unrouted = 0;
  /** Records that ended because a service was unavailable, or because a lookup found nothing. */
  dropped = 0;
  deadLettered = 0;
  /** Records whose pipeline was removed while they were in flight. */
  abandoned = 0;
  offsetCommits = 0;
  offsetCommitFailures = 0;
  /** Time from the arrival of a record to its settlement. */
  readonly latency: Histogram = new Histogram();
}

/** The counters of one stage. */
export class StageCounters {
  /** Records that the stage has finished. Records that it has left to another router do not count. */
  processed = 0;
  /** Failed attempts of a record, and failed calls. */
  errors = 0;
  /** Undefined until the first error. */
  recentErrors: RecentErrors | undefined;
  deadLettered = 0;
  /** The latest records that operators have set aside. Undefined until the first one. */
  namesSetAside: readonly string[] | undefined;
  /** Records that a service filtered, or that no stage behind this one accepts. */
  filtered = 0;
  /** The filtered records that no edge or rule took. */
  unrouted = 0;
  dropped = 0;
  /** Records that the stage has sent again, although its target may have them. */
  repeated = 0;
  /** Records that a lookup passed on or dropped because it found nothing. */
  missed = 0;
  /** Replays that have begun at this stage, and have ended. */
  replayed = 0;
  /** When a record or a replay that has begun at this stage was last settled, by the monotonic clock. */
  settledMs = -Infinity;
  /** Answered calls, and their total duration. */
  calls = 0;
  callMs = 0;
  /** The longest and the largest of the recent calls. Each fades with the calls after it. */
  recentCallMs = 0;
  recentCallRecords = 0;
  /** When the latest answer came, by the monotonic clock. */
  answeredMs = 0;
  /** For each record, the duration of its call. At a source stage, the time from arrival to settlement. */
  readonly latency: Histogram = new Histogram();
  /** Records sent along each edge, by the id of its target. Undefined until the first is sent. */
  sent: Map<string, number> | undefined;
  /** Counts the records against the `rate` of the newest version. */
  rate: StageRate | undefined;

  countCall(ms: number, records: number, endMs: number): void {
    this.calls++;
    this.answeredMs = endMs;
    this.callMs += ms;
    this.recentCallMs = Math.max(ms, this.recentCallMs * recentCallShare);
    this.recentCallRecords = Math.max(
      records,
      this.recentCallRecords * recentCallShare,
    );
  }

  countSent(targetId: string, records: number): void {
    this.sent ??= new Map();
    this.sent.set(targetId, (this.sent.get(targetId) ?? 0) + records);
  }
}

/** True if a stage has finished a record, or has failed. */
export function hasCounts(
  { processed, errors, deadLettered, dropped }: Pick<
    StageCounters,
    "processed" | "errors" | "deadLettered" | "dropped"
  >,
): boolean {
  return processed + errors + deadLettered + dropped > 0;
}

/** The counters of a pipeline's stages, by stage id. Those of the newest version come last. */
export type PipelineCounters = Map<string, StageCounters>;

/** Returns the counters for the stages of a new version, and forgets those of stages that were removed long ago. */
export function countersForVersion(
  counters: PipelineCounters,
  stages: readonly { readonly id: string }[],
): StageCounters[] {
  const present = stages.map(({ id }) => {
    const known = counters.get(id) ?? new StageCounters();
    counters.delete(id);
    counters.set(id, known);
    return known;
  });
  for (const id of counters.keys()) {
    if (counters.size <= stages.length + removedStagesKeptMax) break;
    counters.delete(id);
    for (const { sent } of counters.values()) sent?.delete(id);
  }
  return present;
}
