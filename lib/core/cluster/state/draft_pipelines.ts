/** The pipelines as they would be after some commands. The stored pipelines do not change. */
import type {
  Pipeline,
  PipelineStep,
} from "../../../../proto/messages/state.ts";
import { Code } from "../../../base/errors.ts";
import { pipelinesMax } from "../limits.ts";
import type { PipelineNames } from "./pipeline_index.ts";
import { outlineOf, type StageOutline } from "./pipeline_outline.ts";
import { Pipelines, type PipelinesView } from "./pipelines.ts";
import { noRoomFor, refuse } from "./rules.ts";
import type { Outcome } from "./types.ts";

type Found = Readonly<Pipeline>[];

export class DraftPipelines implements PipelinesView {
  readonly #stored: PipelinesView;
  /** The pipelines that a step has named, before and after the steps. */
  readonly #before: Pipelines = new Pipelines();
  readonly #after: Pipelines = new Pipelines();

  constructor(stored: PipelinesView) {
    this.#stored = stored;
  }

  /** Takes or refuses a step, as the state would. */
  take(step: PipelineStep, atMs: number): Outcome {
    const { createPipeline, updatePipeline, setPipelineEnabled } = step;
    const command = createPipeline ?? updatePipeline ?? setPipelineEnabled;
    if (command === undefined) {
      return refuse(Code.InvalidArgument, "steps", "must have a kind", "none");
    }
    const pipeline = this.#stored.get(command.pipelineId);
    if (pipeline && this.#isUntouched(pipeline)) {
      this.#before.load({ pipeline });
      this.#after.load({ pipeline });
    }
    const at = { atMs };
    if (updatePipeline) return this.#after.update(updatePipeline, at);
    if (!createPipeline) return this.#after.setEnabled(setPipelineEnabled!, at);
    return this.size < pipelinesMax
      ? this.#after.create(createPipeline, at)
      : noRoomFor("pipeline_id", "pipelines", pipelinesMax);
  }

  get size(): number {
    return this.#stored.size - this.#before.size + this.#after.size;
  }

  get withRenames(): ReadonlySet<string> {
    return this.#stored.withRenames.difference(this.#before.withRenames)
      .union(this.#after.withRenames);
  }

  get(pipelineId: string): Readonly<Pipeline> | undefined {
    return this.#after.get(pipelineId) ?? this.#stored.get(pipelineId);
  }

  shownAs(id: string): Readonly<Pipeline> | undefined {
    const stored = this.#stored.shownAs(id);
    const isKept = stored && this.#isUntouched(stored);
    return isKept ? stored : this.#after.shownAs(id);
  }

  list(): Found {
    return this.#merged((view) => view.list());
  }

  from(pipelineId: string): Found {
    return this.#merged((view) => [...view.from(pipelineId)]);
  }

  stagesNamed(stageId: string): StageOutline[] {
    return this.list().flatMap((pipeline) => outlineOf(pipeline).stages)
      .filter(({ id }) => id === stageId);
  }

  using(service: string): Found {
    return this.#merged((view) => view.using(service));
  }

  index(namesOf: PipelineNames): ReturnType<PipelinesView["index"]> {
    return {
      find: (names) => this.#merged((view) => view.index(namesOf).find(names)),
      count: (name) =>
        this.#stored.index(namesOf).count(name) -
        this.#before.index(namesOf).count(name) +
        this.#after.index(namesOf).count(name),
    };
  }

  #isUntouched({ pipelineId }: Readonly<Pipeline>): boolean {
    return this.#after.get(pipelineId) === undefined;
  }

  #merged(find: (view: PipelinesView) => Found): Found {
    const kept = find(this.#stored).filter((it) => this.#isUntouched(it));
    return [...kept, ...find(this.#after)]
      .sort((a, b) => a.pipelineId < b.pipelineId ? -1 : 1);
  }
}
