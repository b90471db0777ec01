// Pure
/** What the state knows about names, for the limits of tokens. */
import type { Pipeline } from "../../../proto/messages/state.ts";
import type { NameFacts } from "../../net/access/reach.ts";
import { outlineOf } from "./pipeline_outline.ts";
import type { State } from "./state.ts";

export type NamedState = Pick<
  State,
  "pipelines" | "services" | "sidecars" | "sourceIdsOf"
>;

/** A restore replaces the parts of the state, so they are read at each question. */
export function nameFactsOf(state: NamedState): NameFacts {
  return {
    presentIds: (id) =>
      [state.pipelines.get(id), state.pipelines.shownAs(id)]
        .flatMap((pipeline) => pipeline ? presentId(pipeline) : []),
    serviceName: (id) => state.services.get(id)?.identity.name,
    readers: (sourceId) =>
      state.pipelines.list().filter((pipeline) =>
        state.sourceIdsOf(pipeline).includes(sourceId)
      ).map(presentId),
    isInUse: (name) => name !== "" && isInUse(state, name),
  };
}

function presentId(pipeline: Readonly<Pipeline>): string {
  return outlineOf(pipeline).shownId ?? pipeline.pipelineId;
}

function isInUse(
  { pipelines, services, sidecars }: NamedState,
  name: string,
): boolean {
  const owner = name.slice(0, Math.max(0, name.lastIndexOf("/")));
  return [name, owner].some((id) =>
    pipelines.get(id) ?? pipelines.shownAs(id)
  ) ||
    pipelines.index(byServices).count(name) > 0 ||
    services.get(name) !== undefined || sidecars.get(name) !== undefined ||
    services.replicaOf(name) !== undefined || sidecars.list(name).length > 0 ||
    services.list({ name, includeUnhealthy: true }).length > 0;
}

function byServices(pipeline: Readonly<Pipeline>): string[] {
  return outlineOf(pipeline).stages
    .flatMap(({ service, groupId }) => [service, groupId]).filter(Boolean);
}
