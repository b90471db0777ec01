/**
 * Splits the pipelines of one `apply` into waves. A wave is sent at once, after the wave before it has ended.
 * The result must be that of sending the pipelines one by one, so those of a wave share nothing.
 *
 *   a: port 8001 -> a.jsonl      wave 1
 *   b: port 8002 -> the log      wave 1
 *   c: port 8003 -> the log      wave 2, because the router compares it with b
 *   d: port 8004 -> d.jsonl      wave 2
 *   e: was: old                  wave 3, because a rename goes alone
 */
import { resolve } from "node:path";
import { StageType } from "../../../../proto/messages/router.ts";
import type { Clock } from "../../../base/clock.ts";
import { hasReference } from "../../../connectors/shared/secrets/secret_references.ts";
import {
  functionCount,
  type HostedBounds,
  surelyFitting,
} from "../../../router/hosting/stages/hosted_bounds.ts";
import { sinkNames } from "../../../pipelines/plan/edits/effects.ts";
import { workOf } from "../../../pipelines/plan/edits/renames.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";

/** Stages of the pipelines that `apply` sends at once. The router checks all of them at the same time. */
const applyWaveStagesMax = 64;
/** Pipelines that `apply` sends at once, until it knows how fast the router is. */
const applyFirstWavePipelines = 4;

/** What the new and the stored version of a pipeline use. */
interface Footprint {
  /** Sources, targets and servers. */
  readonly names: ReadonlySet<string>;
  /** The ports on which it listens. */
  readonly ports: ReadonlySet<string>;
  /** The paths of its files, up to the first pattern or placeholder. */
  readonly paths: readonly string[];
  readonly stages: number;
  goesAlone: boolean;
}

/** The number of pipelines in each wave. `stored` has all pipelines of the cluster. */
export function waveSizes(
  plans: readonly Plan[],
  stored: readonly Plan[],
  bounds: HostedBounds,
): number[] {
  const byId = new Map(stored.map((plan) => [plan.config.id, plan]));
  const all = plans.map((plan) => footprintOf(plan, byId.get(plan.config.id)));
  for (const each of all.slice(surelyFitting(plans, byId, bounds))) {
    each.goesAlone = true;
  }
  keepDistances(all);
  const waves: Footprint[][] = [];
  for (const each of all) {
    const wave = waves.at(-1);
    if (wave && mayJoin(each, wave)) wave.push(each);
    else waves.push([each]);
  }
  return waves.map(({ length }) => length);
}

/**
 * Splits waves further while they take `slowMs` or more. The checks of a wave share the router's time, and none
 * may reach its timeout because of the others. The caller must finish a part before it takes the next.
 */
export function* pacedWaves<Item>(
  waves: readonly (readonly Item[])[],
  slowMs: number,
  clock: Pick<Clock, "monotonicMs">,
): Generator<readonly Item[]> {
  let size = applyFirstWavePipelines;
  for (const wave of waves) {
    const left = [...wave];
    while (left.length > 0) {
      const part = left.splice(0, size);
      const startMs = clock.monotonicMs();
      yield part;
      size = clock.monotonicMs() - startMs < slowMs
        ? Math.max(size, 2 * part.length)
        : Math.ceil(part.length / 2);
    }
  }
}

function footprintOf(plan: Plan, before: Plan | undefined): Footprint {
  const versions = before ? [plan, before] : [plan];
  const facts = versions.flatMap(({ running }) => running.parts)
    .map(({ facts }) => facts);
  const hosts = facts.flatMap(({ uses }) => uses?.hosts ?? []);
  const paths = facts.flatMap(({ files }) => files?.path ?? []);
  return {
    names: new Set([
      ...versions.flatMap(namesOf),
      ...facts.flatMap(({ keyScope }) => keyScope ?? []),
      // One server can have several host names.
      ...hosts.map(portOf),
    ]),
    ports: new Set(facts.flatMap(({ listens }) => listens ?? []).map(portOf)),
    paths: paths.map((path) => resolve(path).replace(/[*?[{].*/s, "")),
    stages: plan.running.parts.length,
    // Only the router knows what a reference stands for.
    goesAlone: [...hosts, ...paths].some(hasReference) ||
      versions.some(({ config }) => config.was),
  };
}

function namesOf(plan: Plan): readonly string[] {
  const sources = plan.config.stages
    .filter(({ stageType }) => stageType === StageType.Source);
  // Each check of a function starts a process. Many at once could run out of time or memory.
  const processes = functionCount(plan) > 0 ? ["processes"] : [];
  return [...sources.map(workOf), ...sinkNames(plan), ...processes];
}

function portOf(address: string): string {
  return address.split(":").at(-1)!;
}

/**
 * A pipeline takes or frees its ports and files a moment after it is stored. The check of a later pipeline must
 * find them so. If two such pipelines are near, they and all between them go alone.
 */
function keepDistances(all: readonly Footprint[]): void {
  for (const [at, later] of all.entries()) {
    const near = all.slice(Math.max(0, at - applyWaveStagesMax), at);
    const first = near.findIndex((each) => sharePortOrFile(each, later));
    if (first < 0) continue;
    for (const each of [...near.slice(first), later]) each.goesAlone = true;
  }
}

function sharePortOrFile(a: Footprint, b: Footprint): boolean {
  const isOfB = (path: string): boolean =>
    b.paths.some((other) => path.startsWith(other) || other.startsWith(path));
  return !a.ports.isDisjointFrom(b.ports) || a.paths.some(isOfB);
}

function mayJoin(next: Footprint, wave: readonly Footprint[]): boolean {
  const stages = wave.reduce((sum, each) => sum + each.stages, next.stages);
  return !next.goesAlone && stages <= applyWaveStagesMax &&
    wave.every(({ goesAlone, names }) =>
      !goesAlone && names.isDisjointFrom(next.names)
    );
}
