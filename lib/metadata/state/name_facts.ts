// Pure
/** What the state knows about names, for the limits of tokens. */
import type { Pipeline } from "../../../proto/messages/state.ts";
import type { NameFacts } from "../../net/access/reach.ts";
import { outlineOf } from "./pipeline_outline.ts";
import { sourceStages } from "./selection.ts";
import type { State } from "./state.ts";

export type NamedState = Pick<
  State,
  "history" | "pipelines" | "services" | "sidecars" | "sourceIdsOf"
>;

/** A restore replaces the parts of the state, so they are read at each question. */
export function nameFactsOf(state: NamedState): NameFacts {
  return {
    presentIds: (id) => presentIds(state, id),
    serviceName: (id) => state.services.get(id)?.identity.name,
    readers: (sourceId, mayBe) => readersOf(state, sourceId, mayBe),
    isInUse: (name) => name !== "" && isInUse(state, name),
  };
}

/** The history and the dead letters of a deleted pipeline stay with the team that had it last. */
function presentIds({ pipelines, history }: NamedState, id: string): string[] {
  const config = pipelines.get(id)?.config ?? history.of(id)[0]?.replaced;
  const stored = config
    ? [outlineOf({ pipelineId: id, config }).shownId ?? id]
    : [];
  return pipelines.shownAs(id) ? [...stored, id] : stored;
}

function readersOf(
  state: NamedState,
  sourceId: string,
  mayBe: (name: string) => boolean,
): string[] {
  const all = state.pipelines.list();
  const known = all.filter((it) => state.sourceIdsOf(it).includes(sourceId));
  const readers = known.length > 0
    ? known
    : all.filter((it) =>
      sourceStages(it).some(({ service }) => mayBe(service))
    );
  return readers.map(({ pipelineId }) => pipelineId);
}

function isInUse(
  { history, pipelines, services, sidecars }: NamedState,
  name: string,
): boolean {
  const owner = name.slice(0, Math.max(0, name.lastIndexOf("/")));
  return [name, owner].some((id) =>
    pipelines.get(id) ?? pipelines.shownAs(id)
  ) ||
    history.of(name).length > 0 ||
    pipelines.index(byServices).count(name) > 0 ||
    services.get(name) !== undefined || sidecars.get(name) !== undefined ||
    services.replicaOf(name) !== undefined || sidecars.list(name).length > 0 ||
    services.list({ name, includeUnhealthy: true }).length > 0;
}

function byServices(pipeline: Readonly<Pipeline>): string[] {
  return outlineOf(pipeline).stages
    .flatMap(({ service, groupId }) => [service, groupId]).filter(Boolean);
}
