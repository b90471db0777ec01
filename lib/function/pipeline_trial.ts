/**
 * Runs records through the functions and conditions of a pipeline, with the sandbox and the routes
 * of a router. It opens no connector and calls no service.
 */
import { codecOf, type MessageInit } from "../../proto/codec.ts";
import type {
  Record,
  RecordBatch,
  RecordId,
} from "../../proto/messages/common.ts";
import type { TransformServiceMethods } from "../../proto/messages/transform.ts";
import { RecordView } from "../../proto/record_view.ts";
import { schema } from "../../proto/schema.ts";
import { serviceOf } from "../../proto/service.ts";
import { systemClock } from "../base/clock.ts";
import { timestampOf } from "../base/wire_time.ts";
import { readAnswer } from "../data/function_answer.ts";
import type { Selection } from "../records/pipeline/index_list.ts";
import { Router } from "../records/pipeline/route.ts";
import type {
  CompiledPipeline,
  CompiledStage,
  SourceStage,
} from "../records/pipeline/types.ts";
import { unreadableReason } from "../records/pipeline/unreadable_routes.ts";
import type { HostedFunction } from "./hosted_function.ts";

const batchCodec = codecOf<RecordBatch>(
  schema.lookupType("conveyor.common.RecordBatch"),
);
const { processBatch } =
  serviceOf<TransformServiceMethods>("conveyor.transform.TransformService")
    .methods;

/** The end of a record at a stage. `undecided` is a condition that failed for some records. */
export type TrialEvent =
  & { readonly stage: string }
  & (
    | { readonly kind: "arrived"; readonly record: Record }
    | { readonly kind: "filtered" }
    | {
      readonly kind: "failed";
      readonly id: RecordId;
      readonly reason: string;
    }
    | { readonly kind: "undecided"; readonly reason: string }
  );

export class PipelineTrial implements AsyncDisposable {
  readonly #pipeline: CompiledPipeline;
  readonly #router: Router;
  readonly #functions = new Map<string, HostedFunction>();

  private constructor(pipeline: CompiledPipeline) {
    this.#pipeline = pipeline;
    this.#router = new Router(pipeline);
  }

  /** Rejects if a function cannot be loaded. */
  static async start(pipeline: CompiledPipeline): Promise<PipelineTrial> {
    const trial = new PipelineTrial(pipeline);
    for (const { id, selector: { hosted } } of pipeline.stages) {
      if (hosted?.kind !== "function") continue;
      const { HostedFunction } = await import("./hosted_function.ts");
      const loaded = new HostedFunction(`${pipeline.id}/${id}`, hosted);
      await loaded.check();
      trial.#functions.set(id, loaded);
    }
    return trial;
  }

  /** Ids of the transforms and lookups that records pass unchanged. */
  get skippedStages(): readonly string[] {
    return this.#pipeline.stages
      .filter(({ kind, id }) =>
        kind !== "source" && kind !== "sink" && !this.#functions.has(id)
      )
      .map(({ id }) => id);
  }

  run(
    source: SourceStage,
    given: readonly MessageInit<Record>[],
  ): AsyncGenerator<TrialEvent> {
    const ingestionTime = timestampOf(systemClock.nowMs());
    const bytes = batchCodec.encode({
      records: given.map((record) => ({ ...record, ingestionTime })),
    });
    return this.#leave(source, batchCodec.decode(bytes).records);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const loaded of this.#functions.values()) await loaded.close();
  }

  async *#enter(
    at: CompiledStage,
    records: readonly Record[],
  ): AsyncGenerator<TrialEvent> {
    const stage = at.id;
    if (at.kind === "sink") {
      for (const record of records) yield { kind: "arrived", stage, record };
      return;
    }
    const loaded = this.#functions.get(stage);
    if (!loaded || at.kind !== "transform") {
      return yield* this.#leave(at, records);
    }
    const { signal } = new AbortController();
    for (let done = 0; done < records.length;) {
      const inputBatch = {
        records: records.slice(done, done + at.batch.recordsMax),
      };
      const response = await loaded.call(
        processBatch.request.encode({ inputBatch, transformConfig: at.config }),
        { signal, timeoutMs: undefined, records: inputBatch.records.length },
      );
      const { outputs, outcomes } = readAnswer(
        response,
        inputBatch.records.length,
      );
      for (const outcome of outcomes) {
        const { id } = records[done++]!;
        if (outcome === 0) yield { kind: "filtered", stage };
        else if (typeof outcome === "string") {
          yield { kind: "failed", stage, id: id!, reason: outcome };
        }
      }
      yield* this.#leave(at, batchCodec.decode(outputs).records);
    }
  }

  async *#leave(
    { id: stage, index }: CompiledStage,
    records: readonly Record[],
  ): AsyncGenerator<TrialEvent> {
    const view = new RecordView().reset(batchCodec.encode({ records }))
      .addBatch();
    const routed = this.#router.route(index, view);
    const { targets, unrouted, unreadable = [], failures, failure } = routed;
    const selected = (some: Selection): readonly Record[] =>
      some === "all" ? records : Array.from(some, (i) => records[i]!);
    if (failures > 0) yield { kind: "undecided", stage, reason: failure! };
    for (const i of unreadable) {
      const reason = unreadableReason(view, i);
      yield { kind: "failed", stage, id: records[i]!.id!, reason };
    }
    const reason = "no edge or rule of the stage matches the record";
    for (const { id } of selected(unrouted)) {
      yield this.#pipeline.unrouted === "filter"
        ? { kind: "filtered", stage }
        : { kind: "failed", stage, id: id!, reason };
    }
    for (const target of targets) {
      yield* this.#enter(
        this.#pipeline.stages[target.stage]!,
        selected(target.records),
      );
    }
  }
}
