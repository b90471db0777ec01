// Pure: no I/O, no clock, no randomness.
/** Says in a word what a pipeline does. The page only shows that word. */
import type { ListedProblem } from "../../../proto/messages/router.ts";
import { blameMs } from "./limits.ts";
import type { Activity, Figures } from "./types.ts";

export interface ActivityFacts extends Figures {
  readonly enabled: boolean;
  readonly problems: readonly Pick<ListedProblem, "kind">[];
  readonly deadLetters: number;
  /** False if a router or sidecar has not answered. */
  readonly isComplete: boolean;
}

const heldKinds: readonly string[] = ["source_held", "source_starved"];

/** A pipeline at rest is not idle if its records have failed, or if a silent router may have some. */
export function activityOf(facts: ActivityFacts): Activity {
  const { problems, rate, waiting } = facts;
  const isLate = facts.oldestMs >= blameMs;
  if (!facts.enabled) return "paused";
  if (problems.some(({ kind }) => heldKinds.includes(kind))) return "held up";
  if (rate > 0) return isLate ? "behind" : "flowing";
  if (waiting > 0 || isLate) return "waiting";
  if (problems.length > 0 || facts.deadLetters > 0) return "";
  return facts.isComplete ? "idle" : "unknown";
}
