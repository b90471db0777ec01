/**
 * Says what only one router has: dead letters without a spare, and the local files of stages. The answer comes from the
 * replicated state, so every router can give it, also when that router is away.
 */
import type { StageName } from "../../connectors/shared/contract/contract.ts";
import type { ReplicatedState } from "../../core/cluster/consensus/replicated_state.ts";
import { hostedCountIn } from "../../core/cluster/state/pipeline_outline.ts";
import type { NodeIdentity } from "../../core/cluster/store/store.ts";
import { hostedStages } from "../../pipelines/plan/hosted_stages.ts";
import { keepsFiles, placingOf } from "../../pipelines/plan/placement.ts";
import { storedPlan } from "../../pipelines/plan/stored_plan.ts";
import { lettersText } from "../dead_letters/letter_reports.ts";
import { lettersOnlyAt } from "../dead_letters/orphan_lots.ts";
import { keptNamesMax } from "../limits.ts";
import { writtenFiles } from "../hosting/placement/written_files.ts";

/** The router that is asked. A `StartedNode` is one. */
export interface KeptView {
  readonly replicated: ReplicatedState;
  readonly store: { readonly identity: NodeIdentity };
}

/** In words, such as "12 dead letters of orders". Undefined if a removal of the router loses nothing. */
export function keptBy(
  { replicated, store: { identity } }: KeptView,
  nodeId: number,
): string | undefined {
  const { state } = replicated, { clusterId } = identity;
  const reports = lettersOnlyAt(replicated, clusterId, nodeId);
  const written = writtenFiles(state, clusterId)
    .filter((each) => each.nodeId === nodeId);
  const kept = [
    ...reports.flatMap((report) => report.pipelines).map(([id, count]) =>
      `${lettersText(count)} of ${id}`
    ),
    ...new Set(
      [...placedOn(replicated, nodeId), ...written].map((
        { pipelineId, stageId },
      ) => `the files of stage ${stageId} of pipeline ${pipelineId}`),
    ),
  ];
  const more = kept.splice(keptNamesMax).length;
  return [...kept, ...more > 0 ? [`and ${more} more`] : []].join(", ") ||
    undefined;
}

/** The stages whose local files no other member is known to have. */
function placedOn(
  { state, metadata }: ReplicatedState,
  nodeId: number,
): StageName[] {
  const members = metadata.members
    .flatMap(({ id, removed }) => removed ? [] : [id]);
  return state.pipelines.list().flatMap((stored) => {
    if (hostedCountIn(stored.config) === 0) return [];
    const plan = storedPlan(stored);
    return hostedStages(plan).filter(({ stageId }) => {
      const placing = placingOf(plan, stageId, metadata.members);
      return keepsFiles(placing, stored.homes, stageId, members, nodeId);
    });
  });
}
