/**
 * Ends a linger that waits for records that cannot come: a source waits for room, and only lingering stages hold its
 * records. For example, a stream may have 20,000 records in flight, and a sink waits for 80,000:
 *
 *   The stream has used its credit. A function still has 3,000 of its records, so the sink lingers on.
 *   The function drops 1,000 records. The stream gets new credit, and uses it.
 *   The function ends its last call. The sink has all 20,000 records, and sends them now.
 */
import type { FlowContext } from "../flow_context.ts";
import { reachable } from "../../topology/graph.ts";
import { targetsOf } from "../../topology/route.ts";
import type { PipelineRun } from "./pipeline_run.ts";

/** The records for which a source waits, and the pipelines that can have them. */
export interface Awaited {
  readonly slots: ReadonlySet<number>;
  readonly runs: readonly PipelineRun[];
}

export interface Waiter {
  /** Undefined if the source no longer waits. */
  readonly awaited: Awaited | undefined;
}

export class Lingers {
  /** False until a pipeline has a linger. */
  areUsed = false;
  readonly #context: FlowContext;
  readonly #waiters: Set<Waiter> = new Set();
  #willLook = false;

  constructor(context: FlowContext) {
    this.#context = context;
  }

  add(waiter: Waiter): void {
    this.#waiters.add(waiter);
    this.recordsMoved();
  }

  /** All events of one turn share a look, which finds no records between two stages. */
  recordsMoved(): void {
    if (this.#willLook || this.#waiters.size === 0) return;
    this.#willLook = true;
    this.#context.ports.scheduler.soon(() => this.#look());
  }

  #look(): void {
    this.#willLook = false;
    for (const waiter of [...this.#waiters]) {
      const { awaited } = waiter;
      if (!awaited) this.#waiters.delete(waiter);
      else if (onlyLingers(awaited)) this.#end(awaited);
    }
  }

  #end({ runs, slots }: Awaited): void {
    const stages = runs.flatMap((run) => firstLingering(run, slots));
    for (const stage of stages) stage.endLinger(slots);
    if (stages.length > 0) this.#context.flushAcks();
  }
}

/** Calls have fewer records than queues, so they are searched first. */
function onlyLingers({ runs, slots }: Awaited): boolean {
  const stages = runs.flatMap(({ stages }) => stages);
  return stages.some((stage) => stage.lingering.length > 0) &&
    !stages.some((stage) => stage.worksOn(slots)) &&
    !stages.some((stage) => stage.hasDue(slots));
}

/** A stage behind another lingering one waits on, because it gets that one's records next. */
function firstLingering(
  { stages }: PipelineRun,
  slots: ReadonlySet<number>,
): PipelineRun["stages"] {
  const holders = stages.filter(({ lingering }) =>
    lingering.some((queue) => queue.has(slots))
  );
  const next = stages.map(({ settings }) => targetsOf(settings.routes));
  const fed = holders.flatMap(({ settings }) => next[settings.index]!);
  const behind = reachable(next, fed);
  return holders.filter(({ settings }) => !behind.has(settings.index));
}
