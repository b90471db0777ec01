/** Finds out which routers take the sources of a pipeline's dedupe stages. */
import type { FileHomes } from "../../../proto/messages/state.ts";
import { hasOnePuller } from "../../metadata/state/selection.ts";
import { dedupedSources, type Spread } from "../../plan/dedupe_checks.ts";
import { hostedStages } from "../../plan/hosted_stages.ts";
import { homeOf, isNamedFor, placingOf } from "../../plan/placement.ts";
import type { Plan } from "../../plan/plan.ts";
import type { PlannedStage } from "../../plan/reading.ts";
import type { ConnectorHost } from "../stages/remote_driver.ts";
import { askMs } from "./limits.ts";
import { placedStep } from "./placed_step.ts";

export async function sourceSpreads(
  plan: Plan,
  homes: FileHomes | undefined,
  host: ConnectorHost,
): Promise<ReadonlyMap<PlannedStage, Spread>> {
  const { buffer } = plan.reading;
  const members = host.peers?.members ?? [];
  const spreadOf = async (source: PlannedStage): Promise<Spread> => {
    if (buffer) return { routers: members, isShared: buffer.partitions > 1 };
    const placing = placingOf(plan, source.id, host.peers?.history);
    const routers = homeOf(homes, source.id, members) ??
      members.filter((id) => isNamedFor(placing, id));
    return {
      routers,
      isShared: routers.length > 1 && await isShared(plan, source, host),
    };
  };
  const spreads = dedupedSources(plan).map(async (source) =>
    [source, await spreadOf(source)] as const
  );
  return new Map(await Promise.all(spreads));
}

async function isShared(
  plan: Plan,
  { id, config, facts }: PlannedStage,
  host: ConnectorHost,
): Promise<boolean> {
  if (config.address) return config.address.partitions > 1;
  const stage = hostedStages(plan).find(({ stageId }) => stageId === id);
  if (stage?.kind !== "connector") {
    return !host.registry ||
      !hasOnePuller(host.registry(), config.serviceSelector!);
  }
  if (!facts.isPartitioned) return facts.listens !== undefined;
  // The check of the stage has reported a server that does not answer.
  const state = await placedStep(
    host,
    plan,
    stage,
    "sourceState",
    undefined,
    askMs,
  )
    .catch(() => undefined);
  return Number(state?.sharing) > 1;
}
