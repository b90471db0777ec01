/** What a repair needs of the flow: the stages behind a source, and a way to write records once more. */
import { WireWriter } from "../../../../proto/wire_writer.ts";
import { SourceAccount } from "../acks/budget.ts";
import type { Fence } from "../acks/fence.ts";
import { Outcome } from "../acks/inbound_batch.ts";
import type { WatchedStage, Writer } from "../acks/watch.ts";
import type { FlowContext } from "../flow_context.ts";
import type { Pipelines } from "../pipelines/pipelines.ts";
import {
  stagesBehind,
  type WriterBehind,
  writersBehind,
} from "../pipelines/repair_routes.ts";
import { writerOf } from "../stages/target_keys.ts";
import { StageEntry } from "./stage_entry.ts";

export class Repairer {
  readonly #context: FlowContext;
  readonly #pipelines: Pipelines;

  constructor(context: FlowContext, pipelines: Pipelines) {
    this.#context = context;
    this.#pipelines = pipelines;
  }

  /** The stages at which a late write with records of this source could replace newer ones. */
  writersOf(sourceId: string): readonly WriterBehind[] {
    return this.#pipelines.entriesOf(sourceId)
      .flatMap(({ run, stage }) => writersBehind(run, stage));
  }

  /** Those of these names that no stage behind the source has, as after a stage was renamed. */
  missing(sourceId: string, names: readonly string[]): string[] {
    const present = this.#pipelines.entriesOf(sourceId)
      .flatMap(({ run, stage }) => stagesBehind(run, stage));
    return names.filter((name) => !present.includes(name));
  }

  /** True if its pipeline runs without it. */
  isGone({ pipelineId, stageId }: Writer): boolean {
    const { stages } = this.#pipelines.get(pipelineId)?.pipeline ?? {};
    return stages?.every(({ id }) => id !== stageId) ?? false;
  }

  /** True if the pipeline of a connector runs, but no longer has it. */
  isReplaced(sourceId: string): boolean {
    const pipelineId = sourceId.slice(
      0,
      Math.max(0, sourceId.lastIndexOf("/")),
    );
    return this.#pipelines.get(pipelineId)?.entriesOf(sourceId).length === 0;
  }

  /** Writes the kept records once more, at this stage alone. Resolves with false if they must be tried again. */
  repair(fence: Fence, { writer, kept }: WatchedStage): Promise<boolean> {
    const context = this.#context, run = this.#pipelines.get(writer.pipelineId);
    if (!run?.isOpen) return Promise.resolve(run === undefined);
    // The watch has not seen the newer records of a stage that has ceased to be a writer.
    const stage = run.stages.find(({ settings }) =>
      settings.id === writer.stageId && writerOf({ run, settings })
    );
    if (stage === undefined) return Promise.resolve(true);
    const batch = new WireWriter();
    for (const { bytes } of kept.values()) batch.uint32(0x12).bytes(bytes);
    const bytes = batch.finish(), view = context.views.records.take();
    view.reset(bytes).addBatch(0, bytes.length);
    const { count } = view;
    stage.counters.repeated += count;
    fence.records += count;
    return new Promise((resolve) =>
      new StageEntry(context, { fence, repair: { stages: [] } }).enter({
        view,
        bytes: bytes.length,
        account: new SourceAccount(""),
        lineage: Float64Array.from(kept.values(), ({ lineage }) => lineage),
        // The queue can have newer records of these keys, which the watch has not seen yet.
        send: (buffer) => run.enterFirst(stage.settings.index, buffer),
        done: (batch) => {
          const isDone = batch?.outcomes.includes(Outcome.Rejected) === false;
          fence.recordsEnded(count);
          // These writes can be late too, and the next owner would not read their records.
          fence.whenStored(() => resolve(isDone));
        },
      })
    );
  }
}
