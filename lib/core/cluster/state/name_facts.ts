// Pure
/** What the state knows about names, for the limits of tokens. */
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
    storedId: (id) => state.pipelines.shownAs(id)?.pipelineId,
    serviceName: (id) => state.services.get(id)?.identity.name,
    readers: (sourceId, mayBe) => readersOf(state, sourceId, mayBe),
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
