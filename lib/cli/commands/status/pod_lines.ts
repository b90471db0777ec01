/** The lines of `status` that name the pods which serve a stage. */
import { HealthStatus } from "../../../../proto/messages/common.ts";
import type { RegisteredService } from "../../../../proto/messages/registry.ts";
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import { quote } from "../../../base/errors.ts";
import {
  selectedBy,
  selects,
} from "../../../pipelines/plan/selected_services.ts";
import type { Call } from "../../command.ts";

/** Largest number of pods that a line names. */
const podsNamedMax = 8;

export async function podLines(
  session: Call["session"],
  configs: readonly PipelineConfig[],
): Promise<string[]> {
  if (configs.flatMap(selectedBy).length === 0) return [];
  // The table of stages is of use without these lines.
  const services = await podServices(session).catch(() => []);
  const byName = Map.groupBy(services, ({ identity }) => identity?.name);
  return configs.flatMap((config) =>
    selectedBy(config).flatMap((selected) => {
      const { stageId, name } = selected;
      const serving = (byName.get(name) ?? []).filter((each) =>
        selects(selected, each)
      );
      if (stageId === "" || serving.length === 0) return [];
      return `${config.id}: Stage ${quote(stageId)} is served in pods: ${
        podsOf(serving)
      }`;
    })
  );
}

async function podServices(
  session: Call["session"],
): Promise<RegisteredService[]> {
  await using registry = await session.registry();
  const all = await registry.listServices({
    includeUnhealthy: true,
    includePods: true,
  });
  return all.filter(({ pod }) => pod);
}

function podsOf(services: readonly RegisteredService[]): string {
  const named = services.slice(0, podsNamedMax).map(({ pod, health }) =>
    health?.status === HealthStatus.Unhealthy
      ? `${pod!.sidecarId} (unhealthy)`
      : pod!.sidecarId
  ).join(", ");
  const more = services.length - podsNamedMax;
  return more > 0 ? `${named} and ${more} more` : named;
}
