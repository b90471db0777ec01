// Pure: no I/O, no clock, no randomness.
/**
 * Chooses the stages that begin no new batch, because the next run would repeat their work.
 *
 * In `read -> embed -> store`, let `embed` pass 100 records a second, and `store` 20:
 *
 *   `embed` would fill the queue of `store` with 10,000 records, and a kill would lose 100 s of its calls.
 *   So `embed` is held while `store` has more than 300 records, which are 3 s of its own work.
 *   After Ctrl-C, both stages have more work than a stop can wait for. They finish only their calls in flight.
 */
import type { StageReport } from "../../core/flow/front/flow_report.ts";
import { reachable } from "../../core/topology/graph.ts";
import { targetsOf } from "../../core/topology/route.ts";
import type { CompiledStage } from "../../core/topology/types.ts";
import { paceKnownMs } from "./limits.ts";

/**
 * With a data directory, a stage waits when it is this much work ahead of a slower stage, unless that stage needs more
 * records for its next calls. A kill repeats that work.
 */
const workAheadMs = 3_000;
/** After a signal, a stage with more work than this finishes only its calls in flight. */
const stopBacklogMs = 7_000;

export type Load = Pick<StageReport, "processed" | "buffered" | "avgLatencyMs">;
export type HoldableStage = Pick<
  CompiledStage,
  "id" | "kind" | "routes" | "batch" | "parallelism"
>;

interface Stage {
  readonly settings: HoldableStage;
  /** The ids of the stage, and of all stages that its records can reach. */
  readonly reach: ReadonlySet<string>;
  load: Load;
  /** The time in which the stage had work, and was not held. */
  workedMs: number;
}

/** A stage fills its batches only if it has the records for several calls. */
const callsWaiting = 4;

export class StageHolds {
  readonly #sources: readonly Stage[];
  readonly #stages: readonly Stage[];
  #held = new Set<string>();

  constructor(stages: readonly HoldableStage[]) {
    const next = stages.map(({ routes }) => targetsOf(routes));
    const all = stages.map((settings, index) => ({
      settings,
      reach: new Set(
        reachable(next, [index]).values().map((at) => stages[at]!.id),
      ),
      load: { processed: 0, buffered: 0, avgLatencyMs: 0 },
      workedMs: 0,
    }));
    this.#sources = all.filter(({ settings }) => settings.kind === "source");
    this.#stages = all.filter(({ settings }) => settings.kind !== "source");
  }

  /** `loads` are by stage id. */
  observe(elapsedMs: number, loads: ReadonlyMap<string, Load>): void {
    for (const stage of this.#stages) {
      const { id } = stage.settings;
      if (hasWork(stage) && !this.#held.has(id)) stage.workedMs += elapsedMs;
      stage.load = loads.get(id) ?? stage.load;
    }
  }

  /** The ids of the stages that are far ahead of a slower stage. */
  whileRunning(): ReadonlySet<string> {
    const held = this.#held = new Set<string>();
    for (const stage of this.#stages) {
      // A stage must not wait for a stage that a hold blocks, or both could wait for ever.
      const waits = this.#stages.some((slow) =>
        slow.reach.isDisjointFrom(held) && this.#isAhead(stage, slow)
      );
      if (waits) held.add(stage.settings.id);
    }
    return held;
  }

  /** The ids of the stages that cannot finish their records during a stop, and of the stages before them. */
  whileStopping(): ReadonlySet<string> {
    const slow = this.#stages.filter((it) => backlogMs(it) > stopBacklogMs);
    const held = this.#stages.filter(({ reach }) =>
      slow.some(({ settings }) => reach.has(settings.id))
    );
    return this.#held = new Set(held.map(({ settings }) => settings.id));
  }

  #isAhead(stage: Stage, slow: Stage): boolean {
    const neededMs = callsWaiting *
      (slow.load.avgLatencyMs + stage.load.avgLatencyMs);
    return backlogMs(slow) > Math.max(workAheadMs, neededMs) &&
      workMs(stage, this.#lead(stage, slow)) > workAheadMs;
  }

  /** About how many records have passed `stage`, and wait at `slow`. */
  #lead(stage: Stage, slow: Stage): number {
    const own = stage.settings.id, other = slow.settings.id;
    if (slow.reach.has(own)) return 0;
    if (stage.reach.has(other)) return slow.load.buffered;
    const sharesSource = this.#sources.some(({ reach }) =>
      reach.has(own) && reach.has(other)
    );
    if (!sharesSource) return 0;
    return Math.min(
      stage.load.processed - slow.load.processed,
      slow.load.buffered - stage.load.buffered,
    );
  }
}

/** Records that wait for a full batch are no work yet. */
function hasWork({ settings: { batch, parallelism }, load }: Stage): boolean {
  const lingering = batch.lingerMs > 0 ? parallelism * batch.recordsDue : 0;
  return load.buffered > lingering;
}

function backlogMs(stage: Stage): number {
  return hasWork(stage) ? workMs(stage, stage.load.buffered) : 0;
}

/** The time that a stage needs for so many records. Zero until its pace is known. */
function workMs({ workedMs, load }: Stage, records: number): number {
  const isKnown = workedMs >= paceKnownMs && load.processed > 0;
  return isKnown ? records * workedMs / load.processed : 0;
}
