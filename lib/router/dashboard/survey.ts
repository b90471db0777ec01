/**
 * Asks all routers and sidecars for their counters, and keeps the answers. One survey serves all browsers. Surveys
 * go on slowly without a browser, so that the plots have the last hour when an operator comes to look.
 */
import type { RouterActivity } from "../../../proto/messages/sidecar.ts";
import type { Clock } from "../../base/clock.ts";
import { messageOf } from "../../base/errors.ts";
import { outlineOf } from "../../core/cluster/state/pipeline_outline.ts";
import type { PipelinesView } from "../../core/cluster/state/pipelines.ts";
import {
  readerSuffix,
  writerSuffix,
} from "../../core/topology/buffer_stages.ts";
import { sidecarsAskedAtOnce } from "../limits.ts";
import { bufferedSources } from "../status/pipeline_progress.ts";
import { pointMs, surveyMs } from "./limits.ts";
import type { Process } from "./processes.ts";
import { type Report, Traffic } from "./traffic.ts";
import type { LetterGroup, Trend } from "./types.ts";
import { shownIds } from "../../pipelines/plan/shown_ids.ts";

/** Time between surveys of the largest clusters. */
const surveyMsMax = 30_000;
/** With older figures, a frame waits for a new survey. Surveys are rare while no browser watches. */
const surveyAgeMsMax = 2 * surveyMs;

/** Each process, pipeline and stage adds this to the pause after a survey: about 200 times its CPU time. */
const pauseMsPer = { place: 100, pipeline: 0.5, reportedStage: 5 };

export interface SurveyParts {
  readonly state: {
    readonly pipelines: Pick<PipelinesView, "get" | "size" | "withRenames">;
    readonly sidecars: { readonly size: number };
  };
  readonly processes: () => readonly Process[];
  readonly clock: Clock;
}

/** A warning, with the names that decide who may see it. */
export interface Notice {
  readonly text: string;
  readonly process: string;
  readonly source?: string;
}

export class Survey {
  readonly traffic: Traffic = new Traffic((id) => this.#stagesOf(id));
  /** The routers that answered, by name. */
  routers: ReadonlyMap<string, RouterActivity> = new Map();
  /** The stored dead letters of these routers, by shown ids. */
  letters: readonly LetterGroup[] = [];
  /** Processes that did not answer, and sources that sidecars refuse. */
  notices: readonly Notice[] = [];
  /** The texts of the notices, sorted. */
  warnings: readonly string[] = [];
  /** The names of the processes that did not answer. */
  missing: readonly string[] = [];
  /** False if a router has not answered, so that it may have further dead letters. */
  hasAllLetters = false;
  readonly #parts: SurveyParts;
  /** The state replaces the object of a pipeline at each change. */
  readonly #stages = new WeakMap<object, ReadonlyMap<string, string>>();
  #routersBefore = this.routers;
  #lastMs: number;
  #pauseMs = 0;
  #hasRun = false;
  #running: Promise<void> | undefined;

  constructor(parts: SurveyParts) {
    this.#parts = parts;
    this.#lastMs = parts.clock.monotonicMs();
  }

  get trend(): Trend {
    return this.traffic.cluster.trend;
  }

  /** The least time between two surveys while a browser watches. */
  get watchedPauseMs(): number {
    return Math.min(this.#pauseMs, surveyMsMax);
  }

  /** A large cluster is surveyed less often, and only while a browser watches. */
  isDue(isWatched: boolean): boolean {
    const passedMs = this.#parts.clock.monotonicMs() - this.#lastMs;
    // A frame can have asked just now, and a rate over a moment means nothing.
    if (isWatched) {
      return passedMs >= Math.max(this.watchedPauseMs, surveyMs / 2);
    }
    // Hundreds of sidecars can have started since the last survey.
    const sidecarsMs = pauseMsPer.place * this.#parts.state.sidecars.size;
    return passedMs >= pointMs &&
      Math.max(this.#pauseMs, sidecarsMs) <= pointMs;
  }

  /** Resolves when the figures are recent. Without a survey, every pipeline would look idle. */
  async recent(): Promise<void> {
    const ageMs = this.#parts.clock.monotonicMs() - this.#lastMs;
    const isRecent = ageMs <= surveyAgeMsMax + this.watchedPauseMs;
    if (!this.#hasRun || !isRecent) await this.run(true);
  }

  /** While a browser watches, the routers also measure the lag of their sources more often. */
  run(isWatched = false): Promise<void> {
    this.#running ??= this.#run(isWatched)
      .finally(() => this.#running = undefined);
    return this.#running;
  }

  async #run(isWatched: boolean): Promise<void> {
    const { clock, state } = this.#parts;
    const startMs = clock.monotonicMs();
    const processes = this.#parts.processes();
    const { reports, routers, notices } = await askAll(processes, isWatched);
    const seconds = Math.max(1, startMs - this.#lastMs) / 1_000;
    const lags = [...routers.values()].flatMap(({ lags }) => lags);
    this.traffic.add(reports, clock.nowMs(), seconds, lags);
    this.#routersBefore = this.routers;
    this.routers = routers;
    this.letters = letterGroups(routers.values()).map((group) => {
      const ids = shownIds(this.#parts.state.pipelines, group.pipeline);
      return {
        ...group,
        pipeline: ids.pipelineId,
        stage: ids.stage(group.stage),
      };
    });
    this.missing = processes.map(({ name }) => name).filter((name) =>
      !reports.has(name)
    );
    this.hasAllLetters = !this.missing.some((it) => it.startsWith("router "));
    this.#hasRun = true;
    this.notices = notices;
    this.warnings = notices.map(({ text }) => text).sort();
    this.#lastMs = startMs;
    const stages = reports.values().flatMap((report) => Object.values(report))
      .reduce((sum, { stages }) => sum + Object.keys(stages).length, 0);
    this.#pauseMs = pauseMsPer.place * processes.length +
      pauseMsPer.pipeline * state.pipelines.size +
      pauseMsPer.reportedStage * stages;
  }

  /** The cores that a router has used between the last two surveys. Undefined unless one process answered both. */
  coresOf(name: string): number | undefined {
    const before = this.#routersBefore.get(name)?.usage;
    const now = this.routers.get(name)?.usage;
    if (!before || !now) return undefined;
    const passedMs = now.uptimeMs - before.uptimeMs;
    const usedMs = now.cpuMs - before.cpuMs;
    return passedMs > 0 && usedMs >= 0 ? usedMs / passedMs : undefined;
  }

  #stagesOf(pipelineId: string): ReadonlyMap<string, string> | undefined {
    const pipeline = this.#parts.state.pipelines.get(pipelineId);
    if (pipeline === undefined) return undefined;
    const known = this.#stages.get(pipeline);
    if (known) return known;
    const { stages } = outlineOf(pipeline);
    const targets = new Set(stages.flatMap(({ next }) => next));
    const found = new Map(stages.map(({ id, service, groupId, labels }) => [
      id,
      targets.has(id) ? "" : JSON.stringify([service, groupId, labels]),
    ]));
    // A durable buffer adds these stages, and its reader settles the records.
    const buffered = bufferedSources(pipeline);
    for (const { id } of stages) {
      if (targets.has(id)) continue;
      found.set(id + writerSuffix, "").set(id + readerSuffix, found.get(id)!);
      if (buffered.has(id)) found.set(id, "");
    }
    this.#stages.set(pipeline, found);
    return found;
  }
}

async function askAll(processes: readonly Process[], isWatched: boolean) {
  const request = isWatched ? { lagWaitMs: 0 } : {};
  const reports = new Map<string, Report>();
  const routers = new Map<string, RouterActivity>();
  const notices: Notice[] = [];
  const left = processes.values();
  const ask = async (): Promise<void> => {
    for (const { name, activity } of left) {
      try {
        const { pipelines, router, refusedSources } = await activity(request);
        reports.set(name, pipelines);
        if (router) routers.set(name, router);
        for (const [source, reason] of Object.entries(refusedSources)) {
          const text = `Source "${source}" is refused by ${name}: ${reason}`;
          notices.push({ text, process: name, source });
        }
      } catch (error) {
        const text = `The figures leave out ${name}: ${messageOf(error)}`;
        notices.push({ text, process: name });
      }
    }
  };
  await Promise.all(processes.slice(0, sidecarsAskedAtOnce).map(ask));
  return { reports, routers, notices };
}

function letterGroups(routers: Iterable<RouterActivity>): LetterGroup[] {
  const groups = new Map<string, LetterGroup>();
  for (const { deadLetters } of routers) {
    for (const each of deadLetters) {
      const { pipelineId: pipeline, stageId: stage, errorCode: code } = each;
      const key = JSON.stringify([pipeline, stage, code]);
      const count = Number(each.count) + (groups.get(key)?.count ?? 0);
      groups.set(key, { pipeline, stage, code, count });
    }
  }
  // The order must not depend on the counts, or a row would move away under the pointer.
  return [...groups.keys()].sort().map((key) => groups.get(key)!);
}
