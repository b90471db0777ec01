// Pure: no I/O, no clock, no randomness.
/** Says in a word what a pipeline does. The dashboard, `status` and the metrics show this word. */
import type { ListedProblem } from "../../../proto/messages/router.ts";
import { lateRecordMs } from "./limits.ts";

/** Empty if a pipeline rests with a problem. */
export type PipelineState =
  | "paused"
  | "held up"
  | "behind"
  | "flowing"
  | "waiting"
  | "idle"
  | "unknown"
  | "";

export interface StateFacts {
  readonly enabled: boolean;
  /** True if a record or a replay was settled lately. A record in a buffer is not settled. */
  readonly hasSettled: boolean;
  /** True if a record is in flight, or waits in the buffer. */
  readonly hasRecords: boolean;
  /** The age of the oldest record that waits: in flight, in the buffer, or at the server of a source. */
  readonly oldestMs: number;
  readonly problems: readonly Pick<ListedProblem, "kind">[];
  readonly hasDeadLetters: boolean;
  /** False if a router or sidecar has not answered. */
  readonly isComplete: boolean;
}

const heldKinds: readonly string[] = ["source_held", "source_starved"];

/** A pipeline at rest is not idle if its records have failed, or if a silent router may have some. */
export function pipelineStateOf(facts: StateFacts): PipelineState {
  const { problems } = facts;
  const isLate = facts.oldestMs >= lateRecordMs;
  if (!facts.enabled) return "paused";
  if (problems.some(({ kind }) => heldKinds.includes(kind))) return "held up";
  if (facts.hasSettled) return isLate ? "behind" : "flowing";
  if (facts.hasRecords || isLate) return "waiting";
  if (problems.length > 0 || facts.hasDeadLetters) return "";
  return facts.isComplete ? "idle" : "unknown";
}
