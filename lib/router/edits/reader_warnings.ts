/** Tells the caller and the log which pipelines miss records after a pause or a resume. */
import { log } from "../../base/log.ts";
import type { State } from "../../metadata/state/state.ts";
import { pauseWarnings, resumeWarnings } from "../../plan/paused_readers.ts";
import type { HostedLifecycle } from "../../hosting/stages/hosted_lifecycle.ts";
import { storedPlan } from "../../plan/stored_plan.ts";

/** `switchedIds` has the stored ids of the pipelines that one command has enabled or disabled. It deletes the retired ones. */
export function warnOfPausedReaders(
  state: State,
  switchedIds: readonly string[],
  retiredIds: readonly string[] = [],
): string[] {
  const switched = switchedIds.flatMap((id) => state.pipelines.get(id) ?? []);
  const paused = switched.filter(({ enabled }) => !enabled);
  const resumed = switched.filter(({ enabled }) => enabled);
  const retired = retiredIds.flatMap((id) => state.pipelines.get(id) ?? []);
  const warnings = [
    ...pauseWarnings(state, paused),
    ...resumeWarnings(state, resumed, [...paused, ...retired]),
  ];
  for (const warning of warnings) {
    log.warn("Paused pipeline misses records", { warning });
  }
  return warnings;
}

/** Waits for the sources of a pipeline that was enabled. */
export async function startWarnings(
  { pipelines }: State,
  hosted: Pick<HostedLifecycle, "kept">,
  pipelineId: string,
): Promise<string[]> {
  const stored = pipelines.get(pipelineId);
  return stored ? [...await hosted.kept(storedPlan(stored))] : [];
}
