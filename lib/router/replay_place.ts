/**
 * Decides where a dead letter can be replayed: on this router if it can call all services after its
 * stage, else on an old sidecar that reaches them. If neither is possible, the reason names the
 * missing services.
 */
import { StageType } from "../../proto/messages/router.ts";
import { quote } from "../base/errors.ts";
import {
  hostedName,
  outlineOf,
  type StageOutline,
} from "../metadata/state/pipeline_outline.ts";
import {
  childLineage,
  hashOfNames,
  sourceLineage,
} from "../records/flow/lineage.ts";
import { lookupPathsMax } from "../records/limits.ts";
import {
  isCallable,
  isSelected,
  routerListings,
} from "../metadata/state/listings.ts";
import type { State } from "../metadata/state/state.ts";

/** The place, or the reason why there is none. */
export type ReplayPlace =
  | { readonly kind: "router" }
  | {
    readonly kind: "sidecar";
    readonly sidecarId: string;
    readonly url: string;
    /** The stage that gets the record. */
    readonly stageId: string;
  }
  | { readonly kind: "nowhere"; readonly reason: string };

export type PlacedState = Pick<
  State,
  "assignments" | "pipelines" | "groups" | "services" | "sidecars"
>;

/** Finds the place for a dead letter. Without `stageId` it starts at the source of its pipeline. */
export function replayPlace(
  state: PlacedState,
  pipelineId: string,
  stageId: string | undefined,
): ReplayPlace {
  const pipeline = state.pipelines.get(pipelineId);
  const { stages } = pipeline ? outlineOf(pipeline) : { stages: [] };
  const entry = stages.find(({ id, stageType }) =>
    stageId === undefined ? stageType === StageType.Source : id === stageId
  );
  // The flow refuses pipelines that are not enabled here.
  if (!pipeline?.enabled || !entry) return { kind: "router" };
  const served = servedFrom(entry, stages);
  // Each router hosts connectors and functions, which are not in the registry.
  const unregistered = served.filter((stage) =>
    stage.service !== hostedName(pipelineId, stage.id) &&
    !isListed(state, stage)
  );
  if (unregistered.length === 0) return { kind: "router" };
  let inNoPod = served;
  for (
    const { sidecarId, assignment } of state.assignments.ofPipeline(pipelineId)
  ) {
    const here = new Map(
      assignment.stages.map((stage) => [stage.stageId, stage]),
    );
    const isEntered = entry.stageType === StageType.Source ||
      here.get(entry.id)?.localEndpoint !== undefined;
    const missing = served.filter(({ id }) =>
      !here.get(id)?.localEndpoint && !here.get(id)?.remoteSidecar
    );
    const { endpoint: url, secret } = state.sidecars.get(sidecarId) ?? {};
    // A sidecar with a secret relays nothing, and routers can call all its services.
    if (secret !== undefined) continue;
    if (isEntered && missing.length === 0 && url) {
      return { kind: "sidecar", sidecarId, url, stageId: entry.id };
    }
    if (missing.length < inNoPod.length) inNoPod = missing;
  }
  return { kind: "nowhere", reason: reasonOf(unregistered, inNoPod) };
}

/**
 * True if a record with this lineage has passed no transform. Lookups only set metadata, so the
 * record can start at the source again.
 */
export function isUntransformed(
  state: Pick<PlacedState, "pipelines">,
  pipelineId: string,
  lineage: number,
): boolean {
  const pipeline = state.pipelines.get(pipelineId);
  const stages = pipeline ? outlineOf(pipeline).stages : [];
  const lineages = [sourceLineage];
  const entering = new Map<string, Set<number>>();
  for (const { id, stageType, next } of stages) {
    if (lineages.length > lookupPathsMax) break;
    const leaving = stageType === StageType.Source
      ? [sourceLineage]
      : stageType === StageType.Lookup
      ? Array.from(
        entering.get(id) ?? [],
        (parent) => childLineage(parent, hashOfNames(pipelineId, id), 0),
      )
      : [];
    lineages.push(...leaving);
    for (const after of next) {
      entering.set(after, new Set([...entering.get(after) ?? [], ...leaving]));
    }
  }
  return lineages.includes(lineage);
}

/** The stages from `entry` on that need a service. `stages` are in the order of the flow. */
function servedFrom(
  entry: StageOutline,
  stages: readonly StageOutline[],
): readonly StageOutline[] {
  const reached = new Set([entry.id]);
  return stages.filter(({ id, next, stageType, labels }) => {
    if (!reached.has(id)) return false;
    for (const after of next) reached.add(after);
    return stageType !== StageType.Source &&
      labels["conveyor/delivery"] !== "pull";
  });
}

function isListed(
  state: PlacedState,
  { service: serviceName, groupId, labels }: StageOutline,
): boolean {
  const selector = { serviceName, groupId, labels: Object.entries(labels) };
  return routerListings(state, serviceName)
    .some((each) => isSelected(selector, each) && isCallable(each));
}

function reasonOf(
  unregistered: readonly StageOutline[],
  inNoPod: readonly StageOutline[],
): string {
  const nowhere = unregistered.filter((stage) => inNoPod.includes(stage));
  return nowhere.length > 0
    ? `no router and no pod reaches ${namesOf(nowhere)}`
    : `${namesOf(unregistered)} is reached by pods only, and ` +
      `${namesOf(inNoPod)} by routers only`;
}

function namesOf(stages: readonly StageOutline[]): string {
  const names = stages.map(({ service, groupId }) =>
    service ? `service ${quote(service)}` : `group ${quote(groupId)}`
  );
  return [...new Set(names)].join(" and ");
}
