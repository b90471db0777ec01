/** Tells the caller and the log which pipelines miss records after a pause or a resume. */
import { log } from "../../base/log.ts";
import type { State } from "../../metadata/state/state.ts";
import { pauseWarnings, resumeWarnings } from "../../plan/paused_readers.ts";

/** `switchedIds` has the stored ids of the pipelines that one command has enabled or disabled. */
export function warnOfPausedReaders(
  state: State,
  switchedIds: readonly string[],
): string[] {
  const switched = switchedIds.flatMap((id) => state.pipelines.get(id) ?? []);
  const paused = switched.filter(({ enabled }) => !enabled);
  const resumed = switched.filter(({ enabled }) => enabled);
  const warnings = [
    ...pauseWarnings(state, paused),
    ...resumeWarnings(state, resumed),
  ];
  for (const warning of warnings) {
    log.warn("Paused pipeline misses records", { warning });
  }
  return warnings;
}
