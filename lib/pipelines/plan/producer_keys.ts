/**
 * Finds the sinks that can get the idempotency key of a producer twice.
 *
 *   p: orders -> debit -> book, orders -> credit -> book     two paths, also with a condition before credit
 *   p: orders -> debit -> book, q: orders -> credit -> book  two pipelines, also if one is disabled
 *   p: orders -> book, q: refunds -> book                    no collision
 */
import { type Stage, StageType } from "../../../proto/messages/router.ts";
import { quote } from "../../base/errors.ts";
import { hostedName } from "../../core/cluster/state/pipeline_outline.ts";
import { reachable, reachableTwice } from "../../core/topology/graph.ts";
import { connectorOf } from "../../core/topology/hosted_settings.ts";
import { Paths } from "./forks.ts";
import {
  type Extent,
  type OtherPipelines,
  overlap,
  overlapNames,
  useNames,
} from "./other_pipelines.ts";
import type { Plan } from "./plan.ts";
import { isPulled } from "./checks/pull_checks.ts";
import type { PlannedStage } from "./reading.ts";

/** A sink stage that does not state `own_keys`, and whose target can get one key twice. */
export interface Collision {
  readonly stage: Stage;
  /** The name of the target in a message. */
  readonly scope: string;
  /** Names the other pipelines that bring the key there. Undefined for a second path of the stage's own pipeline. */
  readonly rival?: string;
}

interface Target extends Extent {
  /** Its name in a message. */
  readonly scope: string;
}

/** A sink stage that passes on the keys of producers unchanged. */
interface Sink {
  readonly stage: Stage;
  readonly target: Target;
  /** The producers whose records can reach it. */
  readonly producers: readonly string[];
  /** True if a second path of its own pipeline leads to its target. */
  readonly isJoined: boolean;
}

export function producerJoins(plan: Plan): readonly Collision[] {
  return undecidedSinks(plan).filter(({ isJoined }) => isJoined)
    .map(({ stage, target }) => ({ stage, scope: target.scope }));
}

export function producerRivals(
  plan: Plan,
  others: OtherPipelines,
): readonly Collision[] {
  return undecidedSinks(plan).flatMap(({ stage, target, producers }) => {
    const names = producers.flatMap((it) => overlapNames(it, target));
    const rival = others.having(names);
    return rival === undefined ? [] : [{ stage, scope: target.scope, rival }];
  });
}

/** The names under which an index keeps `plan`. */
export function producerKeyNames(plan: Plan): readonly string[] {
  return sinksOf(plan).flatMap(({ target, producers }) =>
    producers.flatMap((producer) => useNames(producer, target))
  );
}

function undecidedSinks(plan: Plan): readonly Sink[] {
  return sinksOf(plan).filter(({ stage }) => stage.ownKeys === undefined);
}

const knownSinks: WeakMap<Plan, readonly Sink[]> = new WeakMap();

function sinksOf(plan: Plan): readonly Sink[] {
  const sinks = knownSinks.get(plan) ?? findSinks(plan);
  knownSinks.set(plan, sinks);
  return sinks;
}

function findSinks(plan: Plan): readonly Sink[] {
  const { stages } = plan.config;
  const sources = stages.flatMap((stage, at) =>
    stage.stageType === StageType.Source && !connectorOf(stage) ? at : []
  );
  if (sources.length === 0) return [];
  const paths = new Paths(plan.config);
  // One address can serve several sources.
  const producer = (at: number) =>
    stages[at]!.address ? selectionOf(stages[at]!) : serviceOf(stages[at]!);
  // Two stages that read one producer are a fork too.
  const forks = paths.forksAt(reachable(paths.next, sources))
    .concat([...Map.groupBy(sources, producer).values()]);
  const targets = keyedTargets(plan, paths);

  return targets.map(({ at, target }) => {
    const before = paths.leadingTo([at]);
    const overlapping = targets.filter((it) => overlap(target, it.target));
    return {
      stage: stages[at]!,
      target,
      producers: sources.filter((it) => before.has(it)).map(producer),
      isJoined: paths.meet(forks, at, overlapping.map((it) => it.at)),
    };
  });
}

/** The targets of the sinks that do not extend their keys. */
function keyedTargets(
  { config: { id, buffer }, stages }: Plan,
  { next }: Paths,
): readonly { readonly at: number; readonly target: Target }[] {
  const joins = stages
    .filter(({ config }) => config.stageType === StageType.Source)
    .filter(({ config }) => buffer || connectorOf(config))
    .map(({ index }) => reachableTwice(next, index));
  return stages.flatMap((stage, at) => {
    const { stageType, ownKeys } = stage.config;
    const isKeyed = stageType === StageType.Sink && !ownKeys &&
      !joins.some((behind) => behind.has(at));
    const target = isKeyed && targetOf(hostedName(id, stage.id), stage);
    return target ? [{ at, target }] : [];
  });
}

function targetOf(
  ownName: string,
  { config, facts }: PlannedStage,
): Target | undefined {
  const whole = (scope: string, name = scope) => ({
    scope,
    name,
    within: [name],
  });
  if (isPulled(config)) return whole("its consumers", `pulled ${ownName}`);
  if (facts.keyScope) return whole(facts.keyScope);
  const service = config.address?.url ?? config.serviceSelector?.serviceName;
  if (!service) return undefined;
  const name = selectionOf(config);
  const within = [name, serviceOf(config)];
  return { scope: `the service ${quote(service)}`, name, within };
}

function serviceOf({ address, serviceSelector }: Stage): string {
  return address
    ? `address ${plainUrl(address.url)}`
    : `service ${serviceSelector?.serviceName}`;
}

function plainUrl(url: string): string {
  return url.replace("//localhost:", "//127.0.0.1:").replace(/\/$/, "");
}

/** The service, with the group, the labels or the name that select a part of it. */
function selectionOf(stage: Stage): string {
  const { groupId, labels = {} } = stage.serviceSelector ?? {};
  const part = groupId || stage.address?.name || [];
  const parts = [part, Object.entries(labels).sort()].flat();
  return [serviceOf(stage), ...parts].join("\0");
}
