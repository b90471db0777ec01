// Pure
/** What the state knows about names, for the limits of tokens. */
import type { Pipeline } from "../../../proto/messages/state.ts";
import type { Labelled, NameFacts } from "../../net/access/reach.ts";
import { outlineOf, type StageOutline } from "./pipeline_outline.ts";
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
    selectors: (service) =>
      state.pipelines.index(byLabels).find(Object.keys(service.labels))
        .filter((pipeline) =>
          labelStages(pipeline).some((stage) => selects(stage, service))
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
    services.replicaOf(name) !== undefined ||
    services.list({ name, includeUnhealthy: true }).length > 0;
}

function byServices(pipeline: Readonly<Pipeline>): string[] {
  return outlineOf(pipeline).stages
    .flatMap(({ service, groupId }) => [service, groupId]).filter(Boolean);
}

function byLabels(pipeline: Readonly<Pipeline>): string[] {
  return labelStages(pipeline).flatMap(({ labels }) => Object.keys(labels));
}

function labelStages(pipeline: Readonly<Pipeline>): StageOutline[] {
  return outlineOf(pipeline).stages.filter(({ service, groupId, labels }) =>
    service === "" && groupId === "" && Object.keys(labels).length > 0
  );
}

/** Stages and services number their types alike. */
function selects(stage: StageOutline, { type, labels }: Labelled): boolean {
  return (type === 0 || type === stage.stageType) &&
    Object.entries(stage.labels).every(([name, value]) =>
      labels[name] === value
    );
}
