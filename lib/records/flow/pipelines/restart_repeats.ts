/**
 * Counts what stages get twice because records start again in a new version.
 *
 * With `in -> mail` and `in -> check -> book`, take a record that waited at `check`. It had `check` and `book` ahead,
 * so it has passed `mail`. It counts only when it reaches `mail` again, because a condition may keep it away.
 *
 * If a command has moved a branch between pipelines, ids say nothing. Such a stage is known by its target.
 */
import { reachable } from "../../pipeline/graph.ts";
import { targetsOf } from "../../pipeline/route.ts";
import { targetName } from "../../pipeline/route_changes.ts";
import type { CompiledPipeline } from "../../pipeline/types.ts";
import type { InboundBatch } from "../acks/inbound_batch.ts";
import type { FlowContext } from "../flow_context.ts";
import { targetsAhead } from "./successions.ts";

/** The ids of stages, and "FROM/TO" for each edge into a stage that another branch has yet to reach. */
type Passed = ReadonlySet<string>;

/** A branch of a record, and the index of the stage at which it waits. */
export interface WaitingBranch {
  readonly slot: number;
  readonly stage: number;
}

export class RestartRepeats {
  readonly #tracker: FlowContext["tracker"];
  readonly #pipeline: CompiledPipeline;
  /** By batch and place, because later records use the same slots. */
  readonly #passed: Map<InboundBatch, Passed[]> = new Map();

  constructor(tracker: FlowContext["tracker"], pipeline: CompiledPipeline) {
    this.#tracker = tracker;
    this.#pipeline = pipeline;
  }

  get isEmpty(): boolean {
    return this.#passed.size === 0;
  }

  /**
   * Notes how far records have come in the version that they leave, which may be of another pipeline. `served` has
   * the targets that may have got them from any reader of the same command.
   */
  note(
    left: CompiledPipeline,
    branches: readonly WaitingBranch[],
    served: ReadonlySet<string> = new Set(),
  ): void {
    const known = new Map<string, Passed>();
    for (const [slot, own] of Map.groupBy(branches, ({ slot }) => slot)) {
      const waiting = [...new Set(own.map(({ stage }) => stage))];
      const passed = known.get(waiting.join()) ??
        this.#passedAfter(left, waiting, served);
      known.set(waiting.join(), passed);
      const { batch, place } = this.#tracker.originOf(slot);
      if (!this.#passed.has(batch)) this.#passed.set(batch, []);
      this.#passed.get(batch)![place] = passed;
    }
  }

  /** True if the record has started again in this version. */
  knows(slot: number): boolean {
    const { batch, place } = this.#tracker.originOf(slot);
    return this.#passed.get(batch)?.[place] !== undefined;
  }

  /** True if the stage `toId` may have got this record before. */
  has(slot: number, fromId: string, toId: string): boolean {
    const { batch, place } = this.#tracker.originOf(slot);
    const passed = this.#passed.get(batch)?.[place];
    if (passed === undefined) return false;
    return passed.has(toId) || passed.has(`${fromId}/${toId}`);
  }

  forgetSettled(): void {
    for (const batch of this.#passed.keys()) {
      if (batch.open === 0) this.#passed.delete(batch);
    }
  }

  #passedAfter(
    left: CompiledPipeline,
    waiting: readonly number[],
    served: ReadonlySet<string>,
  ): Passed {
    const { id, stages } = this.#pipeline;
    const isOwn = left.id === id;
    // Within one pipeline, the ids decide about all stages that it had before.
    const excepted = targetsAhead(left, isOwn ? left.order : waiting);
    const got = served.difference(excepted);
    const moved = stages.filter((stage) => got.has(targetName(stage)));
    const stayed = isOwn ? passedIn(left, waiting) : [];
    return new Set([...moved.map(({ id }) => id), ...stayed]);
  }
}

function passedIn(
  { stages }: CompiledPipeline,
  waiting: readonly number[],
): Passed {
  const targets = stages.map(({ routes }) => targetsOf(routes));
  const ahead = reachable(targets, waiting);
  const behind = stages.filter(({ index }) => !ahead.has(index));
  const joins = behind.flatMap(({ id, index }) =>
    targets[index]!.filter((to) => ahead.has(to) && !waiting.includes(to))
      .map((to) => `${id}/${stages[to]!.id}`)
  );
  return new Set([...behind.map(({ id }) => id), ...joins]);
}
