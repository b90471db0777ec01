/** The states of pipelines in `status`. They are those of the dashboard. */
import type { ListedProblem } from "../../../../proto/messages/router.ts";
import {
  type PipelineState,
  pipelineStateOf,
} from "../../../core/monitoring/pipeline_state.ts";
import type { PipelineDescription } from "../../../pipelines/apply/admin_client.ts";
import { printable } from "../../output.ts";

/** Pipelines that a line names. It counts the others. */
const namesMax = 10;
/** The states that get a line. The table shows the others well enough. */
const lateStates: readonly PipelineState[] = ["held up", "waiting", "behind"];

/** Empty also if the request has not asked for the lag. */
export function stateOf(
  { config, status }: PipelineDescription,
  open: readonly ListedProblem[],
): PipelineState {
  if (status.progress === undefined) return "";
  return pipelineStateOf({
    ...status.progress,
    enabled: status.enabled,
    problems: open.filter(({ pipelineId }) => pipelineId === config.id),
    hasDeadLetters: Object.keys(status.deadLetters).length > 0,
  });
}

/** One line for each state in which records are late. `states` are by pipeline id. */
export function stateLines(
  states: ReadonlyMap<string, PipelineState>,
): string[] {
  const byState = Map.groupBy(states.keys(), (id) => states.get(id));
  return lateStates.filter((state) => byState.has(state)).map((state) => {
    const ids = byState.get(state)!;
    const names = ids.slice(0, namesMax).join(", ");
    const more = ids.length > namesMax
      ? ` and ${ids.length - namesMax} more`
      : "";
    return printable(`State "${state}": ${names}${more}`);
  });
}
