/**
 * Finds the sink stages that can send one idempotency key with different outputs to one target, which
 * would drop all but the first. A new stage then gets `own_keys`. A stage that has written keeps its
 * keys, because its target knows repeats by them.
 *
 * On a path from or to a connector, a possible collision is enough for that. Between services, it must be certain.
 */
import {
  type PipelineConfig,
  type Stage,
  StageType,
} from "../../proto/messages/router.ts";
import { quote } from "../base/errors.ts";
import { hostedCount, hostedName } from "../metadata/state/pipeline_outline.ts";
import { reachable, reachableTwice } from "../records/pipeline/graph.ts";
import { connectorOf } from "../records/pipeline/hosted_settings.ts";
import type { OtherPipelines } from "./other_pipelines.ts";
import type { Plan } from "./plan.ts";
import { producerCollisions } from "./producer_keys.ts";
import type { PlannedStage } from "./reading.ts";
import { othersAmong } from "./shared_uses.ts";

/** A sink stage that passes on the keys of its sources unchanged. */
interface KeyedSink {
  readonly stage: Stage;
  readonly name: string;
  readonly scope: string;
  /** The makers of its keys, once for each path. */
  readonly origins: readonly string[];
}

/** The origin of a stage that selects its sources by group or labels, or that pulls from a stage. */
const anyOrigin = "";

/** The form of a pipeline to store. It replaces `before`, and `stored` has at least the rivals of both. */
export function withOwnKeys(
  plan: Plan,
  before: Plan | undefined,
  stored: readonly Plan[],
): Plan {
  const carried = plan.withStages(
    withKeysOf(before?.config, plan.config).stages,
  );
  const written = before ? keyedSinks(before) : [];
  const collided = before ? collisions(before, stored) : [];
  // A stage that has moved to another target is new there. But if it collided before, the target may only have a new name.
  const keepsKeys = ({ name, scope }: KeyedSink): boolean =>
    written.some((each) => each.name === name && each.scope === scope) ||
    collided.some((each) => each.name === name);
  const marked = collisions(carried, stored).filter((sink) => !keepsKeys(sink));
  return withMarks(carried, marked);
}

/** Gives `own_keys` to each new stage whose service or consumers would surely get a producer's key twice. */
export function withServiceKeys(
  plan: Plan,
  before: Plan | undefined,
  others: OtherPipelines,
): Plan {
  const storedIds = new Set(before?.config.stages.map(({ id }) => id));
  const marked = producerCollisions(plan, others)
    .filter(({ isCertain }) => isCertain)
    .filter(({ stage }) => !stage.connector && !storedIds.has(stage.id));
  return withMarks(plan, marked);
}

/** The stages to which the router has given `own_keys` in `keyed`. Neither the file nor the stored version sets it. */
export function markedStageIds(
  plan: Plan,
  before: Plan | undefined,
  keyed: Plan,
): readonly string[] {
  const { stages } = withKeysOf(before?.config, plan.config);
  return keyed.config.stages
    .filter(({ ownKeys }, at) => ownKeys && !stages[at]!.ownKeys)
    .map(({ id }) => id);
}

export function markWarning(stageId: string): string {
  return `Stage ${quote(stageId)} gets "own_keys: true", ` +
    "which changes its idempotency keys, because a record can reach its target in two ways. " +
    "Write that into the file, or a new cluster can give other keys. " +
    'If the target needs the original keys, or this pipeline replaces another one, set "own_keys: false"';
}

function withMarks(plan: Plan, marked: readonly { stage: Stage }[]): Plan {
  return plan.withStages(
    plan.config.stages.map((stage) =>
      marked.some((each) => each.stage === stage)
        ? { ...stage, ownKeys: true }
        : stage
    ),
  );
}

/** `config`, in which each sink that does not set `own_keys` has the value of `before`. */
export function withKeysOf(
  before: PipelineConfig | undefined,
  config: PipelineConfig,
): PipelineConfig {
  const stages = config.stages.map((stage) => {
    // The stored form of a renamed stage has its earlier id already.
    const ids = stage.shownId ? [stage.id] : [stage.id, stage.was];
    const [{ ownKeys } = stage] = ids
      .flatMap((id) => before?.stages.find((each) => each.id === id) ?? []);
    return ownKeys === undefined || stage.stageType !== StageType.Sink
      ? stage
      : { ownKeys, ...stage };
  });
  return { ...config, stages };
}

/** One warning for each stage of `plan` whose keys collide. Without `others`, `stored` must have all pipelines. */
export function keyWarnings(
  plan: Plan,
  stored: readonly Plan[],
  others: OtherPipelines = othersAmong(plan, stored),
): readonly string[] {
  const start = (stage: Stage, scope: string, rival: string) =>
    `Stage ${
      quote(stage.id)
    }: its idempotency keys can collide in ${scope} with those of ${rival}`;
  const advice =
    'Set "own_keys: true" on the stage, which changes its keys, or "own_keys: false" to keep this';
  const ofConnectors = collisions(plan, stored);
  const ofProducers = producerCollisions(plan, others)
    .filter(({ stage }) => !ofConnectors.some((it) => it.stage === stage));
  return [
    ...ofConnectors.map(({ stage, scope, rival }) =>
      start(stage, scope, rival ? quote(rival) : "another path to it") +
      `, so one of two outputs of a record is dropped as a repeat. ${advice}`
    ),
    ...ofProducers.map(({ stage, scope, rival }) =>
      start(stage, scope, rival) +
      `. If a record takes both ways, a target that drops repeats loses one output. ${advice}` +
      (stage.connector
        ? ""
        : '. A sink service gets own keys only if it states "exactly_once"')
    ),
  ];
}

/** The names under which an index keeps `plan`: each scope alone, and with each origin. */
export function keyNames(plan: Plan): readonly string[] {
  return keyedSinks(plan).flatMap(({ scope, origins }) => [
    keyName(scope),
    ...origins.map((origin) => keyName(scope, origin)),
  ]);
}

/** A pipeline whose keys collide with those of `plan` has one of these among its `keyNames`. */
export function rivalKeyNames(plan: Plan): readonly string[] {
  return keyedSinks(plan).flatMap(({ scope, origins }) =>
    origins.includes(anyOrigin)
      ? [keyName(scope)]
      : [anyOrigin, ...origins].map((origin) => keyName(scope, origin))
  );
}

function keyName(scope: string, origin?: string): string {
  return JSON.stringify([scope, origin]);
}

function collisions(
  plan: Plan,
  stored: readonly Plan[],
): readonly (KeyedSink & { readonly rival?: string })[] {
  const own = keyedSinks(plan);
  if (own.length === 0) return [];
  const all = [
    ...own,
    ...stored.filter(({ config }) => config.id !== plan.config.id).flatMap(
      keyedSinks,
    ),
  ];
  return own.flatMap((sink) => {
    const { stage, scope, origins } = sink;
    if (stage.ownKeys === false) return [];
    const rival = all.find((other) =>
      other !== sink && other.scope === scope &&
      other.origins.some((origin) => mayShare(origin, origins))
    );
    if (rival) return [{ ...sink, rival: rival.name }];
    const isJoin = origins.some((origin, at) =>
      mayShare(origin, origins.slice(at + 1))
    );
    return isJoin ? [sink] : [];
  });
}

function mayShare(origin: string, others: readonly string[]): boolean {
  return others.some((other) =>
    other === origin || other === anyOrigin || origin === anyOrigin
  );
}

/** A pipeline is compared many times, so its sinks are found once. */
const knownSinks: WeakMap<Plan, readonly KeyedSink[]> = new WeakMap();

function keyedSinks(plan: Plan): readonly KeyedSink[] {
  const sinks = knownSinks.get(plan) ?? findKeyedSinks(plan);
  knownSinks.set(plan, sinks);
  return sinks;
}

function findKeyedSinks(plan: Plan): readonly KeyedSink[] {
  const { id: pipelineId, stages, edges, buffer } = plan.config;
  if (hostedCount(plan.config) === 0) return [];
  const indexes = new Map(stages.map(({ id }, at) => [id, at]));
  const next = stages.map((): number[] => []);
  for (const { fromStage, toStage } of edges) {
    next[indexes.get(fromStage)!]!.push(indexes.get(toStage)!);
  }
  const sources = stages.flatMap((stage, at) =>
    stage.stageType !== StageType.Source ? [] : [{
      origin: originOf(pipelineId, plan.stages[at]!),
      isHosted: connectorOf(stage) !== undefined,
      once: reachable(next, [at]),
      twice: reachableTwice(next, at),
    }]
  );
  return stages.flatMap((stage, at) => {
    if (stage.stageType !== StageType.Sink || stage.ownKeys) return [];
    const scope = scopeOf(plan.stages[at]!);
    // `producer_keys.ts` judges the paths between two services.
    const reaching = sources.filter(({ once, isHosted }) =>
      once.has(at) && (isHosted || stage.connector)
    );
    // Paths that join behind a connector or a buffer have always extended their keys.
    const isExtended = reaching.some(({ twice, isHosted }) =>
      twice.has(at) && (isHosted || buffer)
    );
    if (scope === undefined || isExtended) return [];
    const origins = reaching.flatMap(({ origin, twice }) =>
      twice.has(at) ? [origin, origin] : [origin]
    );
    return [{ stage, name: hostedName(pipelineId, stage.id), scope, origins }];
  });
}

function originOf(
  pipelineId: string,
  { id, facts, config: { connector, address, serviceSelector } }: PlannedStage,
): string {
  if (facts.keysFrom === "content") return `/${connector!.name}`;
  if (connector || address) return hostedName(pipelineId, id);
  const name = serviceSelector?.serviceName ?? "";
  return name.includes("/") ? anyOrigin : name;
}

function scopeOf({ config, facts }: PlannedStage): string | undefined {
  const name = config.serviceSelector?.serviceName ?? config.address?.url;
  return name ? `the service ${quote(name)}` : facts.keyScope;
}
