/**
 * Warns if a pipeline selects a service that is not registered. Most often its name is mistyped.
 */
import { asConveyorError, quote } from "../../base/errors.ts";
import { ServiceType } from "../../../proto/messages/common.ts";
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import type { RegisteredService } from "../../../proto/messages/registry.ts";
import { lackOfPod } from "../../metadata/state/listings.ts";
import { isHosted } from "../../metadata/state/pipeline_outline.ts";
import {
  type Selected,
  selectedBy,
  selects,
} from "../../plan/selected_services.ts";
import type { Call } from "../command.ts";

/** Largest number of places that a warning lists. */
const placesNamedMax = 3;
/** For more pipelines, a list of all is faster than a call for each. */
const singleLookupsMax = 32;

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
      for (const text of oldSidecarWarnings(config, instancesOf)) note(text);
      for (const text of labelWarnings(config, instancesOf)) note(text);
    }
    unregistered = await outsideOfPods(
      session,
      selected.filter((each) => instancesOf(each).length === 0),
    );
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

/** One warning for each service that a router must call, if only sidecars of release 6 or earlier have it. */
function oldSidecarWarnings(
  config: PipelineConfig,
  instancesOf: (selected: Selected) => readonly RegisteredService[],
): string[] {
  const selected = selectedBy(config);
  const isOutside = (each: Selected): boolean =>
    each.stageId !== "" && instancesOf(each).length > 0 &&
    instancesOf(each).every(({ pod }) => !pod);
  const needsRouter = config.buffer || selected.some(isOutside) ||
    config.stages.some((stage) => isHosted(stage) || stage.address);
  // Routers write all dead letters.
  return selected.filter(({ stageId }) => needsRouter || stageId === "")
    .flatMap((each) => {
      const pods = instancesOf(each).map(({ pod }) => pod);
      if (!pods[0] || pods.some((pod) => !pod || pod.passesCalls)) return [];
      return `Warning: service ${quote(each.name)} is behind sidecar ${
        quote(pods[0].sidecarId)
      }, which is too old to pass calls. Records wait at ${each.place} until you update that sidecar`;
    });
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

/** The selections whose service is in no pod. Routers of release 6 and earlier do not list the services of pods. */
async function outsideOfPods(
  session: Call["session"],
  selected: readonly Selected[],
): Promise<readonly Selected[]> {
  if (selected.length === 0) return selected;
  await using admin = await session.admin();
  const inPods = new Set<string>();
  const ids = [...new Set(selected.map(({ pipelineId }) => pipelineId))];
  const options = { includeSidecars: true };
  const found = ids.length > singleLookupsMax
    ? await admin.describePipelines(options)
    : await Promise.all(ids.map((id) => admin.getPipeline(id, options)));
  for (const { config: { id }, status } of found.flatMap((it) => it ?? [])) {
    const stages = Object.entries(status.sidecarStatuses);
    for (const [stageId, { trouble }] of stages) {
      if (trouble === "") inPods.add(JSON.stringify([id, stageId]));
    }
  }
  return selected.filter(({ pipelineId, stageId }) =>
    !inPods.has(JSON.stringify([pipelineId, stageId]))
  );
}
