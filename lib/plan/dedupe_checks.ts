/** Finds the dedupe stages that can miss repeats, because each router remembers only the keys that it has seen. */
import { StageType } from "../../proto/messages/router.ts";
import { quote } from "../base/errors.ts";
import { stagesBehind } from "./edge_checks.ts";
import type { Plan } from "./plan.ts";
import type { PlannedStage } from "./reading.ts";

/** How a cluster takes the records of a source, or reads them from the buffer. */
export interface Spread {
  /** The routers that may do so. */
  readonly routers: readonly number[];
  /** True if several of them can do so at the same time. */
  readonly isShared: boolean;
}

/** The sources whose records reach a dedupe stage. */
export function dedupedSources(plan: Plan): readonly PlannedStage[] {
  return plan.stages.filter(({ id, config }) =>
    config.stageType === StageType.Source &&
    stagesBehind(plan, [id]).some(({ config }) => config.dedupe)
  );
}

/** `spreads` has each of the `dedupedSources`. */
export function dedupeWarnings(
  plan: Plan,
  spreads: ReadonlyMap<PlannedStage, Spread>,
): string[] {
  return plan.stages.filter(({ config }) => config.dedupe).flatMap((stage) => {
    const sources = [...spreads.keys()].filter((each) =>
      leadsTo(plan, each, stage)
    );
    const routers = new Set(
      sources.flatMap((each) => spreads.get(each)!.routers),
    );
    // Keys with the id of their source never meet those of another source.
    const mixes = sources.length > 1 &&
      !stage.config.dedupe!.key.includes("source_id");
    const divides = sources.some((each) => {
      const { isShared, routers } = spreads.get(each)!;
      return isShared && routers.length > 1 &&
        !staysInPartition(plan, each, stage);
    });
    if (!divides && !(mixes && routers.size > 1)) return [];
    const names = sources.map(({ id }) => quote(id)).join(" and ");
    const common = [...routers].filter((id) =>
      sources.every((each) => spreads.get(each)!.routers.includes(id))
    );
    const other = common.length > 0 &&
      wayToOneRouter(plan, sources, Math.min(...common));
    return `Stage ${
      quote(stage.id)
    } can miss repeats: several routers can take the records of ${names}, and each remembers only its own keys. ` +
      `Let a table drop the repeats, with "key" and on_conflict: nothing${
        other ? `. Or ${other}` : ""
      }`;
  });
}

function leadsTo(plan: Plan, from: PlannedStage, to: PlannedStage): boolean {
  return stagesBehind(plan, [from.id]).includes(to);
}

/** True if all records with the same dedupe key come from one partition of the source. */
function staysInPartition(
  plan: Plan,
  source: PlannedStage,
  stage: PlannedStage,
): boolean {
  if (!plan.config.buffer && !source.facts.isPartitioned) return false;
  const { key } = stage.config.dedupe!;
  const mayChangeKey = stagesBehind(plan, [source.id]).some((each) =>
    each.config.stageType === StageType.Transform && !each.config.dedupe &&
    leadsTo(plan, each, stage)
  );
  return key.includes("partition") || key.includes("key") && !mayChangeKey;
}

function wayToOneRouter(
  plan: Plan,
  sources: readonly PlannedStage[],
  nodeId: number,
): string | undefined {
  if (plan.config.buffer) {
    return sources.length === 1 ? "give the buffer partitions: 1" : undefined;
  }
  if (sources.every(({ config }) => config.connector || config.function)) {
    return `give ${
      sources.length === 1 ? "the" : "each"
    } source routers: [${nodeId}]`;
  }
}
