// Pure: no I/O, no clock, no randomness.
/**
 * Turns the counters of all routers and sidecars into rates and latencies of the cluster. Each process is compared with
 * its own last report, so a process that joins, leaves or restarts makes no spike.
 */
import type {
  FailingReplica,
  StageActivities,
  StageLag,
} from "../../../proto/messages/sidecar.ts";
import { ownEntry } from "../../base/own_entry.ts";
import {
  readerSuffix,
  writerSuffix,
} from "../../core/topology/buffer_stages.ts";
import { reasonText } from "../../core/flow/limit/limit_reason.ts";
import { RecentErrors } from "../../core/flow/recent_errors.ts";
import type { Related } from "../../../proto/messages/common.ts";
import { mergedRelated } from "../../base/related.ts";
import { pointMs, reasonsMax } from "./limits.ts";
import { fillIn } from "../hosting/stages/buffer_fills.ts";
import { Rate, RateWindow } from "./rate.ts";
import { Series } from "./series.ts";
import type { Fill } from "./types.ts";

/** Pipelines and stages with plots, each 40 kB at most. Further ones have their present figures only. */
export const historiesMax = 500;

/** The counters of one process, by pipeline id. */
export type Report = Readonly<Record<string, StageActivities>>;

/**
 * For each stage of a pipeline that settles records, a text that is the same for the readers of one source. It is
 * empty for other stages, also for a source whose records go into a buffer. Undefined if the pipeline does not exist.
 */
export type StagesOf = (
  pipelineId: string,
) => ReadonlyMap<string, string> | undefined;

/** What one process has settled, by source. All readers of a source get the same records, which count once. */
type Intake = Map<string, Growth>;

type Growth = ReturnType<typeof growthOf>;

const none: readonly never[] = [];

export class StageTraffic extends Series {
  /** As in `StagesOf`. */
  source = "";
  errors = 0;
  /** The finished records that were neither filtered nor dead letters. */
  passed = 0;
  filtered = 0;
  /** The average duration of a call, at the slowest process. */
  callMs = 0;
  lagError = "";
  /** Why a source could not read, as the surveys saw it. The flow does not know these errors. */
  sourceErrors: RecentErrors | undefined;
  /** The processes at which the stage waits, by reason. */
  readonly troubles: Map<string, string[]> = new Map();
  /** The names that belong to each trouble. */
  readonly related: Map<string, readonly Related[]> = new Map();
  /** The processes at which it limits its pipeline, by reason and advice. */
  readonly limits: Map<string, string[]> = new Map();
  /** What each process says about the replicas of its service. */
  failing: readonly FailingReplica[] = none;
  /** The records per second that it sends, by the id of the next stage. */
  readonly edgeRates: Map<string, Rate> = new Map();

  override beginSurvey(): void {
    super.beginSurvey();
    this.errors =
      this.passed =
      this.filtered =
      this.callMs =
        0;
    this.lagError = "";
    this.failing = none;
    // `clear` makes a new table, also for an empty map.
    for (const map of [this.troubles, this.related, this.limits]) {
      if (map.size > 0) map.clear();
    }
  }

  addGrowth({ records, latencies, sent }: Growth): void {
    this.addFinished(records, latencies);
    for (const [to, count] of sent) {
      this.edgeRates.getOrInsertComputed(to, () => new Rate()).add(count);
    }
  }

  override endSurvey(window: RateWindow): void {
    super.endSurvey(window);
    for (const rate of this.edgeRates.values()) rate.endSurvey(window);
  }
}

/** Its rate counts the settled records and replays. With a buffer, a record is settled behind it. */
export class PipelineTraffic extends Series {
  readonly stages: Map<string, StageTraffic> = new Map();
  bufferFill: Fill | undefined;
  /** True if its buffer has records that are not settled. */
  hasBacklog = false;
  /** True if a process says that it has settled a record lately. The first survey has no rate that could show it. */
  hasSettled = false;

  override beginSurvey(): void {
    super.beginSurvey();
    this.bufferFill = undefined;
    this.hasBacklog = false;
    this.hasSettled = false;
  }

  get isTroubled(): boolean {
    return this.stages.values().some(({ troubles }) => troubles.size > 0);
  }

  get isFailing(): boolean {
    return this.stages.values().some(({ failing }) => failing.length > 0);
  }
}

export class Traffic {
  readonly cluster: Series = new Series(true);
  /** The pipelines that have had records or trouble. */
  readonly pipelines: Map<string, PipelineTraffic> = new Map();
  readonly window: RateWindow = new RateWindow();
  readonly #stagesOf: StagesOf;
  #reports: ReadonlyMap<string, Report> = new Map();
  #secondsSincePoint = 0;
  #histories = 0;

  constructor(stagesOf: StagesOf) {
    this.#stagesOf = stagesOf;
  }

  /** Adds a survey that was made `seconds` after the last one. `reports` are by the name of their process. */
  add(
    reports: ReadonlyMap<string, Report>,
    atMs: number,
    seconds: number,
    lags: readonly StageLag[] = [],
  ): void {
    this.#forgetRemoved();
    this.#histories = 0;
    for (const series of this.#all()) {
      series.beginSurvey();
      if (series.hasHistory) this.#histories++;
    }
    for (const [place, report] of reports) {
      const intake: Intake = new Map();
      for (const [id, now] of Object.entries(report)) {
        this.#addPipeline(place, id, now, atMs, intake);
      }
      for (const { records, latencies } of intake.values()) {
        this.cluster.addFinished(records, latencies);
      }
    }
    for (const lag of lags) this.#addLag(lag);
    const all = this.#all();
    if (this.#reports.size > 0) {
      this.window.add(seconds);
      for (const series of all) series.endSurvey(this.window);
      this.#secondsSincePoint += seconds;
    }
    this.#reports = reports;
    if (this.#secondsSincePoint * 1_000 < pointMs) return;
    for (const series of all) series.addPoint(atMs, this.#secondsSincePoint);
    this.#secondsSincePoint = 0;
  }

  #addPipeline(
    place: string,
    id: string,
    now: StageActivities,
    atMs: number,
    intake: Intake,
  ): void {
    const stages = this.#stagesOf(id);
    if (stages === undefined) return;
    const pipeline = this.#seriesIn(this.pipelines, id, PipelineTraffic);
    const last = this.#reports.get(place);
    // The first report of a process is only the start from which it counts.
    const before = last === undefined ? now : ownEntry(last, id);
    for (const [stageId, status] of Object.entries(now.stages)) {
      if (!stages.has(stageId)) continue;
      const stage = this.#seriesIn(pipeline.stages, stageId, StageTraffic);
      stage.source = stages.get(stageId)!;
      const feedsBuffer = stage.source === "" &&
        stages.has(stageId + writerSuffix);
      if (status.recordsBuffered > 0n || status.oldestMs > 0n) {
        const { recordsBuffered, oldestMs } = status;
        for (const series of [stage, pipeline, this.cluster]) {
          series.addWaiting(Number(recordsBuffered), Number(oldestMs));
        }
      }
      // Most of a thousand pipelines rest.
      if (hasGrown(stageId, before, now)) {
        const growth = growthOf(stageId, before, now, stage.source !== "");
        stage.addGrowth(growth);
        pipeline.addFinished(growth.replayed, none);
        this.cluster.addFinished(growth.replayed, none);
        if (stage.source !== "") {
          pipeline.addFinished(growth.records, growth.latencies);
          const counted = intake.get(stage.source)?.records ?? -1;
          if (growth.records > counted) intake.set(stage.source, growth);
        }
      }
      const { recordsProcessed, recordsFiltered, recordsDeadLettered } = status;
      stage.passed += Math.max(
        0,
        Number(recordsProcessed - recordsFiltered - recordsDeadLettered),
      );
      stage.filtered += Number(recordsFiltered);
      stage.callMs = Math.max(stage.callMs, status.avgLatencyMs);
      stage.errors += Number(status.errors);
      const { failing = none, hasSettled } = ownEntry(now.counts, stageId) ??
        {};
      if (hasSettled && !feedsBuffer) pipeline.hasSettled = true;
      if (failing.length > 0) stage.failing = [...stage.failing, ...failing];
      const { trouble, limit } = status;
      if (trouble !== "") addPlace(stage.troubles, trouble, place);
      if (status.related.length > 0) {
        const known = stage.related.get(trouble) ?? [];
        stage.related.set(
          trouble,
          mergedRelated([...known, ...status.related]),
        );
      }
      if (
        trouble !== "" &&
        (stage.source !== "" || feedsBuffer)
      ) {
        stage.sourceErrors ??= new RecentErrors();
        stage.sourceErrors.note(trouble, atMs);
      }
      if (limit) addPlace(stage.limits, reasonText(limit), place);
    }
  }

  #addLag({ pipelineId, stageId, lag }: StageLag): void {
    if (!lag || !this.#stagesOf(pipelineId)?.has(stageId)) return;
    const { unit, error, buffer } = lag, amount = Number(lag.amount);
    // A pipeline that has had nothing to do needs no plots.
    const isIdle = amount === 0 && !error && !buffer?.oldestAt;
    if (isIdle && !this.pipelines.has(pipelineId)) return;
    const pipeline = this.#seriesIn(
      this.pipelines,
      pipelineId,
      PipelineTraffic,
    );
    const stage = this.#seriesIn(pipeline.stages, stageId, StageTraffic);
    stage.lagError ||= error;
    if (buffer) pipeline.bufferFill = fillIn(buffer);
    if (amount > 0 && stageId.endsWith(readerSuffix)) {
      pipeline.hasBacklog = true;
    }
    if (unit === "") return;
    for (const series of [stage, pipeline, this.cluster]) {
      series.addLag({ amount, unit }, Number(lag.ageMs));
    }
  }

  #seriesIn<T>(
    known: Map<string, T>,
    id: string,
    Kind: new (hasHistory: boolean) => T,
  ): T {
    const series = known.get(id) ?? new Kind(this.#histories++ < historiesMax);
    known.set(id, series);
    return series;
  }

  #forgetRemoved(): void {
    for (const [id, { stages }] of this.pipelines) {
      const present = this.#stagesOf(id);
      if (present === undefined) this.pipelines.delete(id);
      for (const [stageId, { edgeRates }] of stages) {
        if (!present?.has(stageId)) stages.delete(stageId);
        for (const to of edgeRates.keys()) {
          if (!present?.has(to)) edgeRates.delete(to);
        }
      }
    }
  }

  #all(): Series[] {
    const all = [this.cluster];
    for (const pipeline of this.pipelines.values()) {
      all.push(pipeline, ...pipeline.stages.values());
    }
    return all;
  }
}

function addPlace(
  reasons: Map<string, string[]>,
  reason: string,
  place: string,
): void {
  const places = reasons.get(reason);
  if (places === undefined) {
    if (reasons.size < reasonsMax) reasons.set(reason, [place]);
  } else if (places.length < reasonsMax) places.push(place);
}

/** A source stage settles its records later than it counts them. */
function hasGrown(
  stageId: string,
  before: StageActivities | undefined,
  now: StageActivities,
): boolean {
  const was = ownEntry(before?.stages, stageId)?.recordsProcessed;
  if (was !== now.stages[stageId]!.recordsProcessed) return true;
  const old = ownEntry(before?.counts, stageId);
  const counts = ownEntry(now.counts, stageId);
  if (!old || !counts) return old !== counts;
  if (old.replayed !== counts.replayed) return true;
  for (const to in counts.sent) {
    if (counts.sent[to] !== old.sent[to]) return true;
  }
  return counts.latencies.some((count, at) => count !== old.latencies[at]);
}

/**
 * How much the counters of a stage have grown between two reports of one process. A stage that `settles` has finished a
 * record when it has measured its latency.
 */
function growthOf(
  stageId: string,
  before: StageActivities | undefined,
  now: StageActivities,
  settles: boolean,
) {
  const [was, is] = [before, now].map((report) =>
    Number(ownEntry(report?.stages, stageId)?.recordsProcessed ?? 0)
  );
  const hasRestarted = is! < was!;
  const old = hasRestarted ? undefined : ownEntry(before?.counts, stageId);
  const counts = ownEntry(now.counts, stageId);
  const grown = (count = 0, from = 0) => Math.max(0, count - from);
  const latencies = (counts?.latencies ?? [])
    .map((count, at) => grown(count, old?.latencies[at]));
  const processed = hasRestarted ? is! : is! - was!;
  return {
    records: settles
      ? latencies.reduce((sum, count) => sum + count, 0)
      : processed,
    replayed: grown(counts?.replayed, old?.replayed),
    latencies,
    sent: Object.entries(counts?.sent ?? {}).map(([to, count]) =>
      [to, grown(count, ownEntry(old?.sent, to))] as const
    ),
  };
}
