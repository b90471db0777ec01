// Pure: no I/O, no clock, no randomness.
/** Decides what the stored report of a mirror's source says about the present. */

/** A source that runs reports at least twice in this time. An older report counts as unknown. */
export const copyReportAgeMsMax = 30_000;

export type ReportState = "current" | "paused" | "unknown";

export type ShownPhase =
  | "left out"
  | "queued"
  | "copying"
  | "following"
  | Exclude<ReportState, "current">;

export interface ReportFacts {
  readonly enabled: boolean;
  readonly ageMs: number;
  /** True if the source cannot read. */
  readonly isFailing: boolean;
}

export function reportState(
  { enabled, ageMs, isFailing }: ReportFacts,
): ReportState {
  if (!enabled) return "paused";
  return isFailing || ageMs > copyReportAgeMsMax ? "unknown" : "current";
}

/** A table stays left out or queued while its source stands still. */
export function shownPhase<Phase extends string>(
  phase: Phase,
  state: ReportState,
): Phase | Exclude<ReportState, "current"> {
  const isActive = phase === "copying" || phase === "following";
  return isActive && state !== "current" ? state : phase;
}
