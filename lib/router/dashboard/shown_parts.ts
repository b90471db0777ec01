// Pure
/** The part of the state and of a survey that a login may see. Without a reach, each function returns its input. */
import type { Sidecar } from "../../../proto/messages/state.ts";
import type { PipelinesView } from "../../core/cluster/state/pipelines.ts";
import type { Reach } from "../../core/net/access/reach.ts";
import type { Survey } from "./survey.ts";
import type { PipelineTraffic, StageTraffic } from "./traffic.ts";
import type { Figures, Trend } from "./types.ts";

export type PipelineList = Pick<PipelinesView, "get" | "list">;

export type ShownSurvey = Pick<
  Survey,
  | "hasAllLetters"
  | "letters"
  | "missing"
  | "routers"
  | "traffic"
  | "trend"
  | "warnings"
>;

export function shownPipelines(
  all: PipelineList,
  reach: Reach | undefined,
): PipelineList {
  if (reach === undefined) return all;
  const isOwn = (id: string) => reach.has(id, "storedPipeline");
  return {
    get: (id) => isOwn(id) ? all.get(id) : undefined,
    list: () => all.list().filter(({ pipelineId }) => isOwn(pipelineId)),
  };
}

/** A sidecar with a node token can have the services of several teams. */
export function shownSidecars(
  all: readonly Readonly<Sidecar>[],
  reach: Reach | undefined,
): readonly Readonly<Sidecar>[] {
  if (reach === undefined) return all;
  return all.filter(({ sidecarId }) => reach.has(sidecarId)).map((sidecar) => ({
    ...sidecar,
    services: sidecar.services.filter((it) => reach.has(it.serviceName)),
    unhealthy: sidecar.unhealthy.filter((name) => reach.has(name)),
  }));
}

/** `traffic` and `routers` stay whole, because the views look up only the pipelines that they show. */
export function shownSurvey(
  survey: ShownSurvey & Pick<Survey, "notices">,
  reach: Reach | undefined,
): ShownSurvey {
  if (reach === undefined) return survey;
  const { traffic, letters, hasAllLetters, missing, notices, routers } = survey;
  const isOwn = (id: string) => reach.has(id, "pipeline");
  return {
    traffic,
    routers,
    hasAllLetters,
    letters: letters.filter(({ pipeline }) => isOwn(pipeline)),
    missing: missing.filter((process) => reach.hasProcess(process)),
    warnings: notices.filter(({ process, source }) =>
      reach.hasProcess(process) && (source === undefined || reach.has(source))
    ).map(({ text }) => text).sort(),
    get trend() {
      const own = [...traffic.pipelines].filter(([id]) => isOwn(id));
      return trendOf(own.map(([, pipeline]) => pipeline));
    },
  };
}

/** The figures of these pipelines together. */
export function trendOf(pipelines: readonly PipelineTraffic[]): Trend {
  const stages = pipelines.flatMap(({ stages }) => [...stages.values()]);
  const sum = sumOfTrends(pipelines.map(({ trend }) => trend));
  return withoutRepeats(sum, stages);
}

/** All readers of a source get the same records, which count once. */
function withoutRepeats(sum: Trend, stages: readonly StageTraffic[]): Trend {
  const readers = stages.filter(({ source }) => source !== "");
  const groups = [...Map.groupBy(readers, ({ source }) => source).values()]
    .filter(({ length }) => length > 1)
    .map((group) => group.map(({ trend }) => trend));
  const pointsByTime = groups.map((group) =>
    Map.groupBy(group.flatMap(({ points }) => points), ({ atMs }) => atMs)
  );
  const less = <T extends Figures>(all: T, shared: (readonly Figures[])[]) => {
    const repeats = shared.flatMap((same) =>
      same.map(({ rate }) => rate).sort((a, b) => b - a).slice(1)
    );
    const rate = repeats.reduce((left, each) => left - each, all.rate);
    return { ...all, rate: Math.max(0, Math.round(rate * 100) / 100) };
  };
  return {
    ...sum,
    now: less(sum.now, groups.map((group) => group.map(({ now }) => now))),
    points: sum.points.map((point) =>
      less(point, pointsByTime.map((points) => points.get(point.atMs) ?? []))
    ),
  };
}

function sumOfTrends(trends: readonly Trend[]): Trend {
  const lags = Map.groupBy(trends.flatMap((it) => it.lags), (it) => it.unit);
  const points = Map.groupBy(
    trends.flatMap((it) => it.points),
    (it) => it.atMs,
  );
  return {
    now: sumOfFigures(trends.map(({ now }) => now)),
    lags: [...lags.keys()].sort().map((unit) => ({
      amount: lags.get(unit)!.reduce((sum, { amount }) => sum + amount, 0),
      unit,
    })),
    points: [...points].map(([atMs, all]) => ({ atMs, ...sumOfFigures(all) }))
      .sort((a, b) => a.atMs - b.atMs),
  };
}

/** Quantiles cannot be added, so the latencies are those of the slowest pipeline. */
function sumOfFigures(all: readonly Figures[]): Figures {
  const most = (a: number | null, b: number | null) =>
    a === null ? b : Math.max(a, b ?? a);
  return all.reduce((sum, each) => ({
    rate: Math.round((sum.rate + each.rate) * 100) / 100,
    waiting: sum.waiting + each.waiting,
    oldestMs: Math.max(sum.oldestMs, each.oldestMs),
    p50Ms: most(sum.p50Ms, each.p50Ms),
    p99Ms: most(sum.p99Ms, each.p99Ms),
  }), { rate: 0, waiting: 0, oldestMs: 0, p50Ms: null, p99Ms: null });
}
