/**
 * Warns if a pipeline selects a service that is not registered. Most often its name is mistyped.
 */
import { asConveyorError, quote } from "../../../base/errors.ts";
import { ServiceType } from "../../../../proto/messages/common.ts";
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import type { RegisteredService } from "../../../../proto/messages/registry.ts";
import { lackOfPod } from "../../../core/cluster/state/listings.ts";
import {
  type Selected,
  selectedBy,
  selects,
} from "../../../pipelines/plan/selected_services.ts";
import type { Call } from "../../command.ts";

/** Largest number of places that a warning lists. */
const placesNamedMax = 3;

/**
 * Warns of each missing service of the pipelines. They are applied anyway, as services may start
 * later.
 */
export async function noteMissingServices(
  { session, note }: Pick<Call, "session" | "note">,
  configs: readonly PipelineConfig[],
): Promise<void> {
  const selected = configs.flatMap(selectedBy);
  if (selected.length === 0) return;
  let unregistered: readonly Selected[];
  try {
    await using registry = await session.registry();
    const services = await registry.listServices({
      includeUnhealthy: true,
      includePods: true,
    });
    const byName = Map.groupBy(services, ({ identity }) => identity?.name);
    const instancesOf = ({ name, type }: Selected) =>
      (byName.get(name) ?? []).filter(({ identity }) =>
        !identity?.serviceType || identity.serviceType === type
      );
    for (const config of configs) {
      for (const text of labelWarnings(config, instancesOf)) note(text);
    }
    unregistered = selected.filter((each) => instancesOf(each).length === 0);
  } catch (error) {
    const { message } = asConveyorError(error);
    return note(`Cannot check whether all services are registered: ${message}`);
  }
  const missing = Map.groupBy(
    unregistered,
    ({ name, type }) => `${ServiceType[type]!.toLowerCase()} ${quote(name)}`,
  );
  for (const [service, selections] of missing) {
    const { name } = selections[0]!;
    const asAddress = /^https?:\/\//.test(name)
      ? `. To call that address, write { url: ${quote(name)} }`
      : "";
    note(
      `Warning: no ${service} is registered. Records wait at ${
        listed(selections.map(({ place }) => place))
      } until one is, or a sidecar has it${asAddress}`,
    );
  }
}

/** One warning for each stage that selects none of the pods with its service. */
function labelWarnings(
  config: PipelineConfig,
  instancesOf: (selected: Selected) => readonly RegisteredService[],
): string[] {
  return selectedBy(config).flatMap((each) => {
    const instances = instancesOf(each), pod = instances[0]?.pod;
    const mayWork = instances.some((service) =>
      !service.pod?.passesCalls || selects(each, service)
    );
    if (!pod || mayWork) return [];
    return `Warning: records wait at ${each.place}. Service ${
      quote(each.name)
    } of sidecar ${quote(pod.sidecarId)} ${lackOfPod(each.selector)}`;
  });
}

/** Lists the first places, and the number of others. */
function listed(places: readonly string[]): string {
  const named = places.slice(0, placesNamedMax).join(", ");
  const more = places.length - placesNamedMax;
  return more > 0 ? `${named} and ${more} more` : named;
}
