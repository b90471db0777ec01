/** The status of this node's pipelines, for operators, metrics, and services that want to leave. */
import type { StageActivities } from "../../../proto/messages/sidecar.ts";
import type { ValueCounts } from "../hosting/stages/value_counts.ts";
import type { Failure } from "../../core/flow/failure.ts";
import { holdingStages } from "../problems/waiting_sources.ts";
import type { Flow } from "../../core/flow/front/flow.ts";
import type { PipelineReport } from "../../core/flow/front/flow_report.ts";
import type { PipelineActivity } from "../handlers/admin/admin_handler.ts";
import type { ServiceActivity } from "../handlers/registry/registry_handler.ts";
import { activitiesOf, statusOf } from "../handlers/stage_status.ts";
import { numbers } from "../../core/monitoring/exposition.ts";
import type { MetricSource } from "../../core/monitoring/sample.ts";
import type { SidecarActivity } from "./sidecar_activity.ts";
import type { LetterCount } from "../../core/dead_letters/letter.ts";
import type { CallsInFlight } from "../calls_in_flight.ts";

/** Finds out why sources cannot be pulled. */
export interface PullTroubles {
  /** Reasons by source id. */
  troubles(): ReadonlyMap<string, Failure>;
  readonly leaseCounts: { readonly losses: number; readonly takeovers: number };
}

/** What the status shows besides the flow of this node. */
export interface OtherActivity {
  readonly sidecars: Pick<SidecarActivity, "statuses" | "reports">;
  readonly letters: { readonly counts: readonly LetterCount[] };
  readonly values: Pick<ValueCounts, "repeats">;
  readonly lags: PipelineActivity["lags"];
  readonly clusterLetters: Required<PipelineActivity>["clusterLetters"];
}

/** The flow as handlers and metrics see it. */
export class FlowActivity implements PipelineActivity, ServiceActivity {
  readonly #flow: Flow;
  readonly #calls: CallsInFlight;
  readonly #pulls: PullTroubles;
  readonly #other: OtherActivity;
  /** All metrics of the node. */
  readonly metricSources: readonly MetricSource[];

  constructor(
    flow: Flow,
    calls: CallsInFlight,
    pulls: PullTroubles,
    other: OtherActivity,
    metrics: readonly MetricSource[],
  ) {
    this.#flow = flow;
    this.#calls = calls;
    this.#pulls = pulls;
    this.#other = other;
    this.metricSources = metrics;
  }

  stageStatuses(
    pipelineId: string,
  ): ReturnType<PipelineActivity["stageStatuses"]> {
    const report = this.#withTroubles(
      pipelineId,
      this.#flow.report(pipelineId) ?? this.#flow.totals(pipelineId),
      this.#pulls.troubles(),
    );
    return Object.fromEntries(
      Array.from(
        report?.stages ?? [],
        (
          [id, stage],
        ) => [id, statusOf(stage, this.#other.values.repeats(pipelineId, id))],
      ),
    );
  }

  holdingStages(pipelineId: string): readonly string[] {
    return holdingStages(this.#flow.report(pipelineId));
  }

  /** All pipelines that have had records or have a problem. */
  pipelines(): Record<string, StageActivities> {
    const troubles = this.#pulls.troubles();
    // A source that cannot be pulled may never have sent a record.
    const pulling = troubles.size > 0 ? this.#flow.pipelineIds : [];
    return activitiesOf(
      new Set([...this.#flow.reportedIds, ...pulling]),
      (id) => this.#withTroubles(id, this.#flow.totals(id), troubles),
    );
  }

  sidecarStatuses: PipelineActivity["sidecarStatuses"] = (...asked) =>
    this.#other.sidecars.statuses(...asked);

  lags: PipelineActivity["lags"] = async (signal) => {
    const [routers, sidecars] = await Promise.all([
      this.#other.lags(signal),
      this.#other.sidecars.reports(),
    ]);
    return {
      ...routers,
      reports: [this.pipelines(), ...routers.reports, ...sidecars.reports],
      isComplete: routers.isComplete && sidecars.isComplete,
    };
  };

  clusterLetters: OtherActivity["clusterLetters"] = (id) =>
    this.#other.clusterLetters(id);

  deadLetters(id: string): Record<string, bigint> {
    const sums = new Map<string, bigint>();
    for (const { pipelineId, stageId, count } of this.#other.letters.counts) {
      if (pipelineId !== id) continue;
      sums.set(stageId, (sums.get(stageId) ?? 0n) + BigInt(count));
    }
    return Object.fromEntries(sums);
  }

  leaseCounts(): { leasesLost: bigint; partitionsTakenOver: bigint } {
    const { losses, takeovers } = this.#pulls.leaseCounts;
    return {
      leasesLost: BigInt(losses),
      partitionsTakenOver: BigInt(takeovers),
    };
  }

  pendingRecords(serviceId: string): bigint {
    return BigInt(this.#calls.of(serviceId));
  }

  serviceDrained: ServiceActivity["serviceDrained"] = (serviceId, signal) =>
    this.#calls.none(serviceId, signal);

  /** Adds the reasons why no records arrive from pulled sources. */
  #withTroubles(
    pipelineId: string,
    report: PipelineReport | undefined,
    troubles: ReadonlyMap<string, Failure>,
  ): PipelineReport | undefined {
    if (report === undefined || troubles.size === 0) return report;
    const stages = new Map(report.stages);
    for (const [sourceId, failure] of troubles) {
      for (const stageId of this.#flow.entriesOf(pipelineId, sourceId)) {
        const stage = stages.get(stageId)!;
        stages.set(stageId, { ...stage, trouble: stage.trouble ?? failure });
      }
    }
    return { ...report, stages };
  }

  metrics(): ReadonlyMap<string, number> {
    return numbers(this.metricSources);
  }
}
