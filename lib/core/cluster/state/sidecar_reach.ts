// Pure
/** What a sidecar may learn. A sidecar without a node token has registered the patterns of its token. */
import type { Sidecar } from "../../../../proto/messages/state.ts";
import { memoized } from "../../../base/memoized.ts";
import { NamePatterns } from "../../../base/name_patterns.ts";
import { type NameKind, Reach } from "../../net/access/reach.ts";
import type { HeldAssignment } from "./assignments.ts";
import type { State } from "./state.ts";
import { type NamedState, nameFactsOf } from "./name_facts.ts";

const patternsOf = memoized(({ only }: Readonly<Sidecar>) =>
  NamePatterns.of(only!)
);

/** Undefined for a sidecar with a node token. */
export function reachOfSidecar(
  state: NamedState,
  sidecar: Readonly<Sidecar> | undefined,
): Reach | undefined {
  if (sidecar?.only === undefined) return undefined;
  return new Reach(patternsOf(sidecar), nameFactsOf(state));
}

/** True if the sidecar may be asked about `name`. An empty name stands for all that the sidecar has. */
export function mayAsk(
  state: NamedState,
  sidecar: Readonly<Sidecar>,
  name: string,
  kind: NameKind = "name",
): boolean {
  return name === "" ||
    (reachOfSidecar(state, sidecar)?.has(name, kind) ?? true);
}

export function sidecarsToAsk(
  state: NamedState,
  name: string,
  kind?: NameKind,
): Readonly<Sidecar>[] {
  return state.sidecars.list().filter((it) => mayAsk(state, it, name, kind));
}

/** The assignments of a pipeline, without the sidecars that do not reach it and so never get it. */
export function runningPlaces(
  state: NamedState & Pick<State, "assignments">,
  pipelineId: string,
): readonly HeldAssignment[] {
  return state.assignments.ofPipeline(pipelineId).filter(({ sidecarId }) =>
    reachOfSidecar(state, state.sidecars.get(sidecarId))
      ?.has(pipelineId, "storedPipeline") ?? true
  );
}
