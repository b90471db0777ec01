/** Checks whether a router can replay a dead letter. */
import { StageType } from "../../../proto/messages/router.ts";
import { quote } from "../../base/errors.ts";
import {
  hostedName,
  outlineOf,
  type StageOutline,
} from "../../core/cluster/state/pipeline_outline.ts";
import {
  childLineage,
  hashOfNames,
  sourceLineage,
} from "../../core/flow/lineage.ts";
import {
  isCallable,
  isSelected,
  routerListings,
} from "../../core/cluster/state/listings.ts";
import type { State } from "../../core/cluster/state/state.ts";

/** Ways through lookups that are tried for a dead letter without its source's record. Beyond them, it is refused. */
const lookupPathsMax = 1_000;

export type ReplayState = Pick<
  State,
  "pipelines" | "groups" | "services" | "sidecars"
>;

/**
 * Names the services from a stage on that a router cannot call. Undefined if there are none. Without
 * `stageId`, the record starts at the source of its pipeline.
 */
export function missingServices(
  state: ReplayState,
  pipelineId: string,
  stageId: string | undefined,
): string | undefined {
  const pipeline = state.pipelines.get(pipelineId);
  const { stages } = pipeline ? outlineOf(pipeline) : { stages: [] };
  const entry = stages.find(({ id, stageType }) =>
    stageId === undefined ? stageType === StageType.Source : id === stageId
  );
  // The flow refuses pipelines that are not enabled here.
  if (!pipeline?.enabled || !entry) return undefined;
  // Each router hosts connectors and functions, which are not in the registry.
  const missing = servedFrom(entry, stages).filter((stage) =>
    stage.service !== hostedName(pipelineId, stage.id) &&
    !isListed(state, stage)
  );
  return missing.length > 0 ? namesOf(missing) : undefined;
}

/**
 * True if a record with this lineage has passed no transform. Lookups only set metadata, so the
 * record can start at the source again.
 */
export function isUntransformed(
  state: Pick<ReplayState, "pipelines">,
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
  state: ReplayState,
  { service: serviceName, groupId, labels }: StageOutline,
): boolean {
  const selector = { serviceName, groupId, labels: Object.entries(labels) };
  return routerListings(state, serviceName)
    .some((each) => isSelected(selector, each) && isCallable(each));
}

function namesOf(stages: readonly StageOutline[]): string {
  const names = stages.map(({ service, groupId }) =>
    service ? `service ${quote(service)}` : `group ${quote(groupId)}`
  );
  return [...new Set(names)].join(" and ");
}
