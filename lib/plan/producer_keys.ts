/**
 * Finds the sinks that get the idempotency key of a producer twice. A service may read that key, so
 * `key_collisions.ts` changes it only if the collision is certain.
 *
 *   p: orders -> debit -> book, orders -> credit -> book     certain
 *   p: orders -> debit -> book, q: orders -> credit -> book  certain
 *   either, with a condition before credit                   possible
 *   p and q both: orders -> debit -> book                    possible, because q may replace p
 *   p: orders -> book, q: refunds -> book                    none
 */
import { type Stage, StageType } from "../../proto/messages/router.ts";
import { quote } from "../base/errors.ts";
import { hostedName } from "../metadata/state/pipeline_outline.ts";
import { hashOfNames } from "../records/flow/lineage.ts";
import { reachable, reachableTwice } from "../records/pipeline/graph.ts";
import { connectorOf } from "../records/pipeline/hosted_settings.ts";
import { workOf } from "./edits/renames.ts";
import { type Paths, pathsOf } from "./forks.ts";
import {
  type Extent,
  type OtherPipelines,
  overlap,
  overlapNames,
  useNames,
} from "./other_pipelines.ts";
import type { Plan } from "./plan.ts";
import { isPulled } from "./pull_checks.ts";
import type { PlannedStage } from "./reading.ts";

export interface ProducerCollision {
  readonly stage: Stage;
  readonly scope: string;
  /** Says who else brings the key there. */
  readonly rival: string;
  readonly isCertain: boolean;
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
  /** Names the target with each producer all of whose records reach it. */
  readonly feeds: readonly string[];
  /** Equal for two sinks if the stages before them do the same. */
  readonly work: string;
  /** Set if a second path of its own pipeline leads to its target. */
  readonly join: "certain" | "possible" | undefined;
}

export function producerCollisions(
  plan: Plan,
  others: OtherPipelines,
): readonly ProducerCollision[] {
  return sinksOf(plan).flatMap((sink) => {
    const { stage, target, producers, feeds, work, join } = sink;
    if (stage.ownKeys === false) return [];
    // A disabled pipeline gets its warning when it is applied or enabled.
    const uses = plan.config.enabled ? producers.map(running) : producers;
    const rival = join
      ? "another path to it"
      : others.having(uses.flatMap((it) => overlapNames(it, target)));
    if (rival === undefined) return [];
    const isCertain = join === "certain" ||
      feeds.some((feed) => others.count(feed) > others.count(feed + work));
    return [{ stage, scope: target.scope, rival, isCertain }];
  });
}

/** The names under which an index keeps `plan`. */
export function producerKeyNames(plan: Plan): readonly string[] {
  return sinksOf(plan).flatMap(({ target, producers, feeds, work }) => [
    ...producers.flatMap((producer) => useNames(producer, target)),
    ...producers.flatMap((producer) =>
      plan.config.enabled ? useNames(running(producer), target) : []
    ),
    ...feeds.flatMap((feed) => [feed, feed + work]),
  ]);
}

function running(producer: string): string {
  return `running ${producer}`;
}

const knownSinks: WeakMap<Plan, readonly Sink[]> = new WeakMap();

function sinksOf(plan: Plan): readonly Sink[] {
  const sinks = knownSinks.get(plan) ?? findSinks(plan);
  knownSinks.set(plan, sinks);
  return sinks;
}

function findSinks(plan: Plan): readonly Sink[] {
  const { stages, enabled } = plan.config;
  const sources = stages.flatMap((stage, at) =>
    stage.stageType === StageType.Source && !connectorOf(stage) ? at : []
  );
  if (sources.length === 0) return [];
  const { possible, certain } = pathsOf(plan.config);
  const fed = reachable(possible.next, sources);
  const selection = (at: number) => selectionOf(stages[at]!);
  // One address can serve several sources.
  const producer = (at: number) =>
    stages[at]!.address ? selection(at) : serviceOf(stages[at]!);
  // Two stages that read one producer are a fork too.
  const possibleForks = possible.forksAt(fed)
    .concat([...Map.groupBy(sources, producer).values()]);
  const certainForks = certain.forksAt(fed)
    .concat([...Map.groupBy(sources, selection).values()]);
  const targets = keyedTargets(plan, possible);
  const sinksAt = (test: (target: Target) => boolean) =>
    targets.filter(({ target }) => test(target)).map(({ at }) => at);

  return targets.map(({ at, target }) => {
    const before = possible.leadingTo([at]), feeding = certain.leadingTo([at]);
    const same = sinksAt(({ name }) => name === target.name);
    const overlapping = sinksAt((other) => overlap(target, other));
    return {
      stage: stages[at]!,
      target,
      producers: sources.filter((it) => before.has(it)).map(producer),
      // A disabled pipeline may never run beside the other one.
      feeds: sources.filter((it) => enabled && feeding.has(it))
        .map((it) => JSON.stringify([selection(it), target.name])),
      work: digestOf(stages.filter((_, it) => before.has(it))),
      join: certain.meet(certainForks, at, same)
        ? "certain"
        : possible.meet(possibleForks, at, overlapping)
        ? "possible"
        : undefined,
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
  // A callback has the name of its stage. It cannot promise to drop repeats.
  if (!service || service === ownName) return undefined;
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

/** A digest keeps the code of functions out of the index. */
function digestOf(stages: readonly Stage[]): string {
  const works = stages.filter(({ stageType }) =>
    stageType === StageType.Transform || stageType === StageType.Lookup
  ).map((stage) =>
    JSON.stringify([
      workOf(stage),
      selectionOf(stage),
      Object.entries(stage.config).sort(),
      stage.lookup?.keyFields,
    ])
  );
  return `#${hashOfNames(...works.sort())}`;
}
