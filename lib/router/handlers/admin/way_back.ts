/**
 * Decides whether the routers can be restarted with the previous release. That release refuses a log or
 * a snapshot above its own level, and the level of a log never falls. The pipelines only explain the answer.
 * A backup has no log, so that release restores a fresh one unless a pipeline has a new setting.
 */
import type { WayBack } from "../../../../proto/messages/router.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import {
  previousRelease,
  type Release,
} from "../../../core/cluster/state/command_levels.ts";
import { shownId } from "../../../pipelines/plan/shown_ids.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";

export function wayBack(
  { metadata, state }: ReplicatedState,
  { commit: release, level }: Release = previousRelease,
): WayBack {
  if (metadata.levels.levelNeeded <= level) {
    return { release, possible: true, reason: "" };
  }
  const newer = state.pipelines.list().values().map(storedPlan)
    .find((plan) => plan.level > level);
  const reason = newer
    ? `that release lacks a setting of pipeline "${shownId(newer.config)}"`
    : "that release cannot read the cluster's log, which has a new command, or a new setting that has since been removed. " +
      "No pipeline needs this version, so that release can also restore a fresh backup, which forgets nothing";
  return { release, possible: false, reason };
}
