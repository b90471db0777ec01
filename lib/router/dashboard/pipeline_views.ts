/** Makes the overview and the view of one pipeline, from the state and the last survey. */
import type { ListedProblem } from "../../../proto/messages/router.ts";
import type { Pipeline } from "../../../proto/messages/state.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { ownEntry } from "../../base/own_entry.ts";
import {
  changeText,
  earlierVersions,
} from "../../core/cluster/state/history.ts";
import { hostedName } from "../../core/cluster/state/pipeline_outline.ts";
import type { State } from "../../core/cluster/state/state.ts";
import type { Reach } from "../../core/net/access/reach.ts";
import { pathsOf } from "../../pipelines/plan/mirror_paths.ts";
import { configOf, hostedPlans } from "../../pipelines/plan/stored_plan.ts";
import { progressName } from "../../core/flow/admission/progress_name.ts";
import {
  readerSuffix,
  writerSuffix,
} from "../../core/topology/buffer_stages.ts";
import { copyReports, reportAgeMs } from "../hosting/stages/copy_reports.ts";
import { type OpenGaps, openGaps } from "../hosting/stages/open_gaps.ts";
import {
  sentenceFor,
  shownProcess,
  shownSentence,
} from "../../core/net/access/shown_sentences.ts";
import { systemClock } from "../../base/clock.ts";
import { reportState, shownPhase } from "../../core/monitoring/mirror_phase.ts";
import { pipelineStateOf } from "../../core/monitoring/pipeline_state.ts";
import { worstOf } from "./banner.ts";
import { causesOf } from "./blame.ts";
import { presentFailure } from "./failing_services.ts";
import { rowsMax } from "./limits.ts";
import { shapeOf } from "./pipeline_shape.ts";
import type { Query } from "./query.ts";
import { shownPipelines, type ShownSurvey, trendOf } from "./shown_parts.ts";
import { PipelineTraffic, StageTraffic } from "./traffic.ts";
import type {
  ChangeRow,
  EdgeRow,
  LetterGroup,
  MirrorRow,
  Overview,
  PipelineGraph,
  PipelineRow,
  PipelineView,
  Reason,
  Totals,
} from "./types.ts";
import {
  shownIds,
  shownPipelineId,
  storedIds,
} from "../../pipelines/plan/shown_ids.ts";

/** Pipelines that the overview draws. Further ones are rows of a table. */
const overviewGraphsMax = 4;

const idlePipeline = new PipelineTraffic(false);
const idleStage = new StageTraffic(false);
/** The order of the overview. */
const ranks = [
  "sought",
  "critical",
  "warning",
  "used",
  "idle",
  "disabled",
] as const;

/** What is known about the pipelines, besides their files. */
interface Facts {
  readonly survey: ShownSurvey;
  readonly reach: Reach | undefined;
  readonly gaps: readonly OpenGaps[];
  /** The open problems, by the shown id of their pipeline. */
  readonly problems: ReadonlyMap<string, readonly ListedProblem[]>;
}

/** The state replaces the object of a pipeline at each change. */
const labels = new WeakMap<Readonly<Pipeline>, readonly string[]>();

function labelsOf(pipeline: Readonly<Pipeline>): readonly string[] {
  return labels.getOrInsertComputed(pipeline, () => {
    const { name, description } = configOf(pipeline);
    return [name, description];
  });
}

export async function overview(
  state: State,
  survey: ShownSurvey,
  query: Query,
  open: readonly ListedProblem[] = [],
  reach?: Reach,
): Promise<Overview> {
  const { traffic } = survey;
  const problems = Map.groupBy(open, ({ pipelineId }) => pipelineId);
  const facts = { survey, reach, gaps: openGaps(state), problems };
  const rankOf = ({ pipelineId, enabled }: Readonly<Pipeline>) => {
    const id = shownPipelineId(state.pipelines, pipelineId);
    if (id === query.sought) return "sought";
    const severity = worstOf(problems.get(id));
    if (severity) return severity;
    const known = traffic.pipelines.get(pipelineId);
    if (!enabled && !known?.hasBacklog && !known?.figures.waiting) {
      return "disabled";
    }
    return known ? "used" : "idle";
  };
  const listed = shownPipelines(state.pipelines, reach).list();
  const isFound = (pipeline: Readonly<Pipeline>): boolean => {
    const id = shownPipelineId(state.pipelines, pipeline.pipelineId);
    return query.finds(id, ...labelsOf(pipeline));
  };
  const found = query.sought === "" ? listed : listed.filter(isFound);
  const byRank = Object.groupBy(found, rankOf);
  const { rows: shown, total, page } = query.pageOf(
    ranks.flatMap((rank) => byRank[rank] ?? []),
  );
  const graphs = [];
  for (const pipeline of shown.slice(0, overviewGraphsMax)) {
    graphs.push(await graphOf(state, pipeline, facts, query));
  }
  return {
    kind: "overview",
    trend: query.sought === "" ? survey.trend : trendOf(
      found.flatMap(({ pipelineId }) =>
        traffic.pipelines.get(pipelineId) ?? []
      ),
    ),
    pipelines: {
      rows: shown.map((pipeline) => rowOf(state, pipeline, facts)),
      total,
      page,
    },
    graphs,
  };
}

export async function pipelineView(
  state: State,
  survey: ShownSurvey,
  query: Query,
  open: readonly ListedProblem[] = [],
  reach?: Reach,
): Promise<PipelineView> {
  const stored = storedIds(state.pipelines, query.text("pipeline"));
  const id = stored.pipelineId;
  const pipeline = state.pipelines.get(id);
  if (pipeline === undefined) {
    throw new ConveyorError(Code.NotFound, `There is no pipeline ${quote(id)}`);
  }
  const traffic = survey.traffic.pipelines.get(id) ?? idlePipeline;
  const stageId = stored.stage(query.text("stage"));
  const series = stageId === "" ? traffic : traffic.stages.get(stageId);
  const problems = Map.groupBy(open, ({ pipelineId }) => pipelineId);
  const facts = { survey, reach, gaps: openGaps(state, id), problems };
  const graph = await graphOf(state, pipeline, facts, query);
  const readers = graph.stages.filter((stage) =>
    graph.buffer && stage.id.endsWith(readerSuffix)
  ).map((stage) => hostedName(id, stored.stage(stage.id)));
  const sourceIds = [...state.sourceIdsOf(pipeline), ...readers]
    .filter((sourceId) => reach?.has(sourceId) ?? true);
  const sources = sourceIds.slice(0, rowsMax).flatMap(
    (sourceId) => {
      const own = progressName(sourceId, id);
      const isUsed = state.offsets.list(own, { first: 0, count: 1 }).length > 0;
      return isUsed ? [sourceId, own] : [sourceId];
    },
  );
  return {
    kind: "pipeline",
    graph,
    trend: (series ?? idleStage).trend,
    sources,
    history: historyOf(state, pipeline),
    mirrors: mirrorRows(state, pipeline, traffic),
  };
}

function mirrorRows(
  state: State,
  { pipelineId, enabled }: Readonly<Pipeline>,
  { stages }: PipelineTraffic,
): MirrorRow[] {
  return copyReports(state, pipelineId).map((report) => {
    const { stageId, tables, tableCount } = report;
    const ageMs = reportAgeMs(state, { pipelineId, stageId });
    const known = reportState({
      enabled,
      ageMs,
      isFailing: (stages.get(stageId)?.troubles.size ?? 0) > 0,
    });
    const rows = tables.slice(0, rowsMax)
      .map((table) => ({ ...table, phase: shownPhase(table.phase, known) }));
    return {
      stageId: shownIds(state.pipelines, pipelineId).stage(stageId),
      atMs: Math.round(systemClock.nowMs() - ageMs),
      heldBytes: known === "current" ? report.heldBytes : 0,
      tables: { rows, total: tableCount },
    };
  });
}

/** A pipeline that was created again counts from 1 again, and a number names its newest version. */
function historyOf(
  { history }: State,
  { pipelineId, version: present }: Readonly<Pipeline>,
): ChangeRow[] {
  const kept = new Set([
    present,
    ...earlierVersions(history, pipelineId).map(({ version }) => version),
  ]);
  const changes = history.of(pipelineId);
  const deleted = changes.findIndex(({ kind }) => kind === "deleted");
  return changes.map((change, at) => ({
    version: change.version,
    change: changeText(change),
    atMs: change.atMs,
    author: change.author,
    isKept: kept.has(change.version) && (deleted < 0 || at < deleted),
  }));
}

export function letterCount(groups: readonly LetterGroup[]): number {
  return groups.reduce((sum, { count }) => sum + count, 0);
}

function mirrorOf(
  state: State,
  pipeline: Readonly<Pipeline>,
): Pick<PipelineRow, "isMirror" | "tablesLeftOut" | "tablesToCopy"> {
  const isMirror =
    hostedPlans([pipeline]).flatMap((plan) => pathsOf(plan)).length > 0;
  // The switch has copied such tables, or the user has accepted their absence.
  const isFollowed = isMirror && !pipeline.isCutOver;
  const tables = (isFollowed ? copyReports(state, pipeline.pipelineId) : [])
    .flatMap(({ tables }) => tables);
  const { queued = [], copying = [], "left out": leftOut = [] } = Object
    .groupBy(tables, ({ phase }) => phase);
  const tablesToCopy = queued.length + copying.length;
  return { isMirror, tablesLeftOut: leftOut.length, tablesToCopy };
}

function rowOf(
  state: State,
  pipeline: Readonly<Pipeline>,
  { survey, gaps, problems }: Facts,
): PipelineRow {
  const { traffic, letters, missing, routers } = survey;
  const { pipelineId: id, enabled } = pipeline;
  const { figures, isTroubled, lags, hasBacklog, hasSettled } =
    traffic.pipelines.get(id) ??
      idlePipeline;
  const shown = shownPipelineId(state.pipelines, id);
  const deadLetters = letterCount(
    letters.filter(({ pipeline }) => pipeline === shown),
  );
  return {
    id: shown,
    enabled,
    activity: pipelineStateOf({
      enabled,
      hasSettled: hasSettled || figures.rate > 0,
      hasRecords: figures.waiting > 0 || hasBacklog,
      oldestMs: figures.oldestMs,
      problems: problems.get(shown) ?? [],
      hasDeadLetters: deadLetters > 0,
      isComplete: missing.length === 0,
    }),
    rejected: routers.values().reduce(
      (sum, { rejected }) => sum + (ownEntry(rejected, id) ?? 0),
      0,
    ),
    severity: worstOf(problems.get(shown)),
    isTroubled: isTroubled || gaps.some(({ pipelineId }) => pipelineId === id),
    ...mirrorOf(state, pipeline),
    deadLetters,
    lags,
    ...figures,
  };
}

function reasonsOf(
  places: ReadonlyMap<string, readonly string[]>,
  reach: Reach | undefined,
  related?: StageTraffic["related"],
): Reason[] {
  return [...places.keys()].sort().map((reason) => ({
    reason: sentenceFor(reason, related?.get(reason), reach),
    places: places.get(reason)!.map((each) => shownProcess(each, reach)).sort(),
  }));
}

async function graphOf(
  state: State,
  pipeline: Readonly<Pipeline>,
  facts: Facts,
  query: Query,
): Promise<PipelineGraph> {
  const { survey, reach, gaps, problems } = facts;
  const { pipelineId, version } = pipeline;
  const shown = shownIds(state.pipelines, pipelineId);
  const stored = storedIds(state.pipelines, shown.pipelineId);
  const shape = await shapeOf(pipeline, query.text("narrow") !== "");
  const { stages, bufferFill } = survey.traffic.pipelines.get(pipelineId) ??
    idlePipeline;
  const letters = survey.letters.filter((each) =>
    each.pipeline === shown.pipelineId
  );
  const open = problems.get(shown.pipelineId) ?? [];
  const rows = shape.stages.map((stage) => {
    const traffic = stages.get(stored.stage(stage.id)) ?? idleStage;
    const { figures, errors, troubles, lags, lagError } = traffic;
    const isSink = stage.type === "sink" && !stage.id.endsWith(writerSuffix);
    return {
      ...stage,
      ...figures,
      severity: worstOf(open.filter(({ stageId }) => stageId === stage.id)),
      errors,
      written: isSink ? traffic.passed : 0,
      filtered: traffic.filtered,
      callMs: traffic.callMs,
      lags,
      lagError,
      deadLetters: letterCount(
        letters.filter((each) => each.stage === stage.id),
      ),
      troubles: reasonsOf(troubles, reach, traffic.related),
      failure: shownSentence(presentFailure(traffic.failing), reach),
      limits: reasonsOf(traffic.limits, reach),
    };
  });
  const causes = causesOf(rows, shape.edges);
  const edgesTo = Map.groupBy(shape.edges, ({ to }) => to);
  // A queue can take thousands of records at once, so what is sent says little about what passes.
  const rateOf = ({ from, to }: Pick<EdgeRow, "from" | "to">): number =>
    (edgesTo.get(to)!.length === 1
      ? stages.get(stored.stage(to))?.figures.rate
      : stages.get(stored.stage(from))?.edgeRates.get(stored.stage(to))
        ?.perSecond) ?? 0;
  const total = (name: keyof Totals) =>
    rows.reduce((sum, row) => sum + row[name], 0);
  return {
    ...rowOf(state, pipeline, facts),
    ...shape,
    bufferFill,
    version,
    gaps: gaps.filter((each) => each.pipelineId === pipelineId).map((
      { stageId, gaps },
    ) => ({ stage: shown.stage(stageId), summary: shown.text(gaps.summary) })),
    written: total("written"),
    filtered: total("filtered"),
    stages: rows.map((row, at) => ({ ...row, waitsFor: causes[at]! })),
    edges: shape.edges.map((edge) => ({
      ...edge,
      condition: query.text("files") === "true" ? edge.condition : "",
      rate: rateOf(edge),
    })),
  };
}
