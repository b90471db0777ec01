/** Completes the metrics of a router: the shown ids, its problems, and the state of each pipeline. */
import type { State } from "../../core/cluster/state/state.ts";
import type { LetterCount } from "../../core/dead_letters/letter.ts";
import type { Flow } from "../../core/flow/front/flow.ts";
import { pipelineStateOf } from "../../core/monitoring/pipeline_state.ts";
import type { ProblemList } from "../../core/monitoring/problems/problem_list.ts";
import type { Metric, MetricSource } from "../../core/monitoring/sample.ts";
import { shownIds } from "../../pipelines/plan/shown_ids.ts";
import { shownMetrics } from "../handlers/shown_calls.ts";
import { activitiesOf } from "../handlers/stage_status.ts";
import type { SourceLags } from "../hosting/stages/source_lags.ts";
import { summedLags } from "./cluster_lags.ts";
import { progressOf } from "./pipeline_progress.ts";

export interface MetricParts {
  readonly state: Pick<State, "pipelines">;
  readonly flow: Pick<Flow, "reportedIds" | "totals">;
  readonly lags: Pick<SourceLags, "latest">;
  readonly letters: { readonly counts: readonly LetterCount[] };
  readonly problems: Pick<ProblemList, "metric" | "report">;
}

/** `sources` have the stored ids. */
export function routerMetrics(
  parts: MetricParts,
  sources: readonly MetricSource[],
): MetricSource[] {
  return [
    ...sources.map((source) => shownMetrics(parts.state, source)),
    () => [parts.problems.metric(), stateMetric(parts)],
  ];
}

function stateMetric(parts: MetricParts): Metric {
  const { state: { pipelines }, flow, letters } = parts;
  const report = activitiesOf(flow.reportedIds, (id) => flow.totals(id));
  const reports = { reports: [report], isComplete: true };
  const lags = summedLags(parts.lags.latest);
  const { open } = parts.problems.report({
    pipelineId: "",
    includeEnded: false,
  });
  const problems = Map.groupBy(open, (it) => it.pipelineId);
  const withLetters = new Set(letters.counts.map((it) => it.pipelineId));
  const samples = pipelines.list().flatMap((stored) => {
    const { pipelineId, enabled } = stored;
    const pipeline = shownIds(pipelines, pipelineId).pipelineId;
    const state = pipelineStateOf({
      ...progressOf(stored, reports, lags.get(pipelineId)),
      enabled,
      problems: problems.get(pipeline) ?? [],
      hasDeadLetters: withLetters.has(pipelineId),
    });
    return state === "" ? [] : [{ labels: { pipeline, state }, value: 1 }];
  });
  return {
    name: "conveyor_pipeline_state",
    kind: "gauge",
    help: "1 for the state of a pipeline, by the records of this router.",
    samples,
  };
}
