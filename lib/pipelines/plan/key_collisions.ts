/**
 * Finds the sink stages that can send one idempotency key with different outputs to one target, which would drop all
 * but the first.
 *
 *   a new stage, and two paths of its pipeline     it gets `own_keys`
 *   a new stage, and another pipeline              refused, because one pipeline may replace the other
 *   a stored stage that begins to collide          refused, because its target knows repeats by its keys
 *   a stage that states `own_keys`                 accepted
 */
import {
  type PipelineConfig,
  type Stage,
  StageType,
} from "../../../proto/messages/router.ts";
import { type FieldViolation, quote } from "../../base/errors.ts";
import {
  hostedCount,
  hostedName,
} from "../../core/cluster/state/pipeline_outline.ts";
import { reachable, reachableTwice } from "../../core/topology/graph.ts";
import { connectorOf } from "../../core/topology/hosted_settings.ts";
import type { OtherPipelines } from "./other_pipelines.ts";
import type { Plan } from "./plan.ts";
import {
  type Collision,
  producerJoins,
  producerRivals,
} from "./producer_keys.ts";
import type { PlannedStage } from "./reading.ts";
import { shownId } from "./shown_ids.ts";

/** A sink stage that passes on the keys of its sources unchanged. */
interface KeyedSink {
  readonly stage: Stage;
  readonly pipeline: PipelineConfig;
  readonly scope: string;
  /** The makers of its keys, once for each path. */
  readonly origins: readonly string[];
  /** The `keySalt` of each of its sources. */
  readonly salts: readonly (string | undefined)[];
}

/** The origin of a stage that selects its sources by group or labels, or that pulls from a stage. */
const anyOrigin = "";

/** The form of a pipeline to store in place of `before`. It depends on no other pipeline. */
export function withOwnKeys(plan: Plan, before: Plan | undefined): Plan {
  const carried = plan.withStages(
    withKeysOf(before?.config, plan.config).stages,
  );
  const storedIds = new Set(before?.config.stages.map(({ id }) => id));
  const joinedIds = idsOf([
    ...connectorCollisions(carried, []),
    ...producerJoins(carried),
  ]).difference(storedIds);
  return carried.withStages(
    carried.config.stages.map((stage) =>
      joinedIds.has(stage.id) ? { ...stage, ownKeys: true } : stage
    ),
  );
}

/** The stages of `plan` that must state `own_keys`. `stored` has at least the rivals of `plan` and `before`. */
export function keyFaults(
  plan: Plan,
  before: Plan | undefined,
  stored: readonly Plan[],
  others: OtherPipelines,
): readonly FieldViolation[] {
  const collisionsOf = (version: Plan) => [
    ...connectorCollisions(version, stored),
    ...producerJoins(version),
    ...producerRivals(version, others),
  ];
  const collisions = collisionsOf(plan);
  if (collisions.length === 0) return [];
  // A stored stage that collides already counts as `own_keys: false`.
  const acceptedIds = idsOf(before ? collisionsOf(before) : []);
  return plan.config.stages.flatMap(({ id }, at) => {
    const found = collisions.find(({ stage }) => stage.id === id);
    if (found === undefined || acceptedIds.has(id)) return [];
    return { field: `stages[${at}].own_keys`, description: ruleFor(found) };
  });
}

function ruleFor({ scope, rival }: Collision): string {
  const start = `must be set, because ${rival ?? "another path"} can bring ` +
    `the same idempotency key to ${scope}, where one output would be dropped as a repeat. `;
  return start +
    (rival
      ? 'Set "own_keys: true" to keep both outputs. ' +
        'Set "own_keys: false" if this pipeline replaces the other one, or if the target needs the original key'
      : 'To keep both outputs, set "own_keys: true" while no record is in flight, as it changes the keys of the stage. ' +
        'Set "own_keys: false" if no record takes both paths, or if the target needs the original key');
}

function idsOf(collisions: readonly Collision[]): Set<string> {
  return new Set(collisions.map(({ stage }) => stage.id));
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

/** The collisions on paths from or to a connector. */
function connectorCollisions(
  plan: Plan,
  stored: readonly Plan[],
): readonly Collision[] {
  const own = keyedSinks(plan);
  if (own.length === 0) return [];
  const all = [
    ...own,
    ...stored.filter(({ config }) => config.id !== plan.config.id).flatMap(
      keyedSinks,
    ),
  ];
  return own.flatMap((sink): Collision[] => {
    const { stage, scope, origins } = sink;
    if (stage.ownKeys === false) return [];
    const rival = all.find((other) =>
      other !== sink && other.scope === scope &&
      other.origins.some((origin) => mayShare(origin, origins)) &&
      (own.includes(other) || !haveOtherSalts(sink, other))
    );
    if (rival && !own.includes(rival)) {
      const name = quote(shownId(rival.pipeline));
      return [{ stage, scope, rival: `pipeline ${name}` }];
    }
    const isJoin = origins.some((origin, at) =>
      mayShare(origin, origins.slice(at + 1))
    );
    return rival || isJoin ? [{ stage, scope }] : [];
  });
}

function mayShare(origin: string, others: readonly string[]): boolean {
  return others.some((other) =>
    other === origin || other === anyOrigin || origin === anyOrigin
  );
}

/** True for webhooks that accept different paths. */
function haveOtherSalts(a: KeyedSink, b: KeyedSink): boolean {
  return ![...a.salts, ...b.salts].includes(undefined) &&
    !a.salts.some((salt) => b.salts.includes(salt));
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
      salt: plan.stages[at]!.facts.keySalt,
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
    const salts = reaching.map(({ salt }) => salt);
    return [{ stage, pipeline: plan.config, scope, origins, salts }];
  });
}

function originOf(
  pipelineId: string,
  { id, facts, config }: PlannedStage,
): string {
  const connector = connectorOf(config);
  if (facts.keysFrom === "content") return `/${connector!.name}`;
  if (connector || config.address) return hostedName(pipelineId, id);
  const name = config.serviceSelector?.serviceName ?? "";
  return name.includes("/") ? anyOrigin : name;
}

function scopeOf({ config, facts }: PlannedStage): string | undefined {
  const name = config.serviceSelector?.serviceName ?? config.address?.url;
  return name ? `the service ${quote(name)}` : facts.keyScope;
}
