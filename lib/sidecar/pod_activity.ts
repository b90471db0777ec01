/** The status of a sidecar's pipelines, for operators. */
import type { StageActivities } from "../../proto/messages/sidecar.ts";
import type { Flow } from "../core/flow/front/flow.ts";
import { activitiesOf } from "../router/handlers/stage_status.ts";

/** All pipelines that have had records or have a problem. */
export function podActivity(
  flow: Pick<Flow, "reportedIds" | "totals">,
  nowMs?: number,
): Record<string, StageActivities> {
  return activitiesOf(flow.reportedIds, (id) => flow.totals(id), nowMs);
}
