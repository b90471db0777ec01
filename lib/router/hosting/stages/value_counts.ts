/** Counts the values that sinks did not store as their records had them, and the repeats that totals left out. */
import type {
  CountKind,
  StageName,
} from "../../../connectors/shared/contract/contract.ts";
import type { Metric, Sample } from "../../../core/monitoring/sample.ts";

export class ValueCounts {
  /** The samples of each pipeline, by kind and stage. */
  readonly #pipelines: Map<string, Map<string, Sample>> = new Map();

  add(
    { pipelineId: pipeline, stageId: stage }: StageName,
    kind: CountKind,
    count: number,
  ): void {
    const samples = this.#pipelines.get(pipeline) ?? new Map<string, Sample>();
    const key = `${kind} ${stage}`;
    const value = (samples.get(key)?.value ?? 0) + count;
    const labels = { pipeline, stage, ...kind !== "repeat" && { kind } };
    samples.set(key, { labels, value });
    this.#pipelines.set(pipeline, samples);
  }

  /** The records that a sink with `aggregate` has skipped. */
  repeats(pipelineId: string, stageId: string): number {
    return this.#pipelines.get(pipelineId)?.get(`repeat ${stageId}`)?.value ??
      0;
  }

  remove(pipelineId: string): void {
    this.#pipelines.delete(pipelineId);
  }

  metrics(): readonly Metric[] {
    const samples = [...this.#pipelines.values()].flatMap((each) => [
      ...each.values(),
    ]);
    const metrics: Metric[] = [{
      name: "conveyor_stage_value_warnings_total",
      kind: "counter",
      help: "Values that a sink did not store as their records had them.",
      samples: samples.filter(({ labels }) => labels?.kind),
    }, {
      name: "conveyor_stage_repeats_total",
      kind: "counter",
      help: "Records that a sink with aggregate had counted before.",
      samples: samples.filter(({ labels }) => !labels?.kind),
    }];
    return metrics.filter(({ samples }) => samples.length > 0);
  }
}
