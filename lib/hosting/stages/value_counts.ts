/** Counts the values that sinks did not store as their records had them. */
import type { StageName, ValueWarningKind } from "../../connector/contract.ts";
import type { Metric, Sample } from "../../monitor/sample.ts";

export class ValueCounts {
  /** The samples of each pipeline, by kind and stage. */
  readonly #pipelines: Map<string, Map<string, Sample>> = new Map();

  add(
    { pipelineId: pipeline, stageId: stage }: StageName,
    kind: ValueWarningKind,
    count: number,
  ): void {
    const samples = this.#pipelines.get(pipeline) ?? new Map<string, Sample>();
    const key = `${kind} ${stage}`;
    const value = (samples.get(key)?.value ?? 0) + count;
    samples.set(key, { labels: { pipeline, stage, kind }, value });
    this.#pipelines.set(pipeline, samples);
  }

  remove(pipelineId: string): void {
    this.#pipelines.delete(pipelineId);
  }

  metrics(): readonly Metric[] {
    const samples = [...this.#pipelines.values()].flatMap((each) => [
      ...each.values(),
    ]);
    return samples.length === 0 ? [] : [{
      name: "conveyor_stage_value_warnings_total",
      kind: "counter",
      help: "Values that a sink did not store as their records had them.",
      samples,
    }];
  }
}
