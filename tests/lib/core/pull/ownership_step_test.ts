/** The rules that the simulation in `tests/handover/` does not reach. */
import { assertEquals } from "@std/assert";
import { pullBeginMs } from "../../../../lib/core/limits.ts";
import {
  keepAssignmentMs,
  nextPhase,
  type OwnershipFacts,
  type Phase,
  workOf,
} from "../../../../lib/core/pull/ownership_step.ts";

const steady: OwnershipFacts = {
  nowMs: 0,
  holder: "me",
  isAlone: false,
  needsClaim: false,
  isOwner: true,
  hasEarlier: false,
  hasPulls: true,
  isPulled: true,
  hasRecords: true,
  hasOpenCalls: false,
  isFenceClosed: false,
  isStopping: false,
  hasUnstoredDoubt: false,
  hasMemory: false,
  isReleased: false,
};
const alone = { isAlone: true, holder: "never" } as const;
const disowned = { isOwner: false, hasMemory: true };

const steps: readonly [string, Phase, Partial<OwnershipFacts>, string][] = [
  [
    "a lone router without a writer needs no claim",
    "waiting",
    alone,
    "reading repair",
  ],
  [
    "with one, it claims at once",
    "waiting",
    { ...alone, needsClaim: true },
    "waiting claim",
  ],
  ["a new member lets the lone router claim first", "waiting", {
    holder: "never",
  }, "waiting"],
  ["it claims a moment later", "waiting", {
    holder: "never",
    nowMs: pullBeginMs,
  }, "waiting claim"],
  ["a router that was alone claims what it reads", "reading", {
    holder: "never",
  }, "reading claim"],
  ["also if the assignment has a new owner", "reading", {
    holder: "never",
    isOwner: false,
  }, "draining claim"],
  ["an assignment that moves on is not claimed", "waiting", {
    holder: "nobody",
    isOwner: false,
  }, "withdrawing"],
  ["the memory is kept for a time", "keeping", {
    ...disowned,
    nowMs: keepAssignmentMs - 1,
  }, "keeping repair"],
  [
    "but not forever",
    "keeping",
    { ...disowned, nowMs: keepAssignmentMs },
    "draining",
  ],
  [
    "an assignment can come back",
    "keeping",
    { hasMemory: true },
    "reading repair",
  ],
  [
    "held acks can settle in a handover",
    "draining",
    { hasUnstoredDoubt: true },
    "draining store doubts",
  ],
  ["a stopped source ends its ownership", "reading", {
    hasPulls: false,
    hasRecords: false,
  }, "withdrawing"],
  [
    "but only after its records, and repairs nothing meanwhile",
    "reading",
    { hasPulls: false, isPulled: false },
    "reading",
  ],
  [
    "the release does not wait for queued records",
    "releasing",
    {},
    "releasing release",
  ],
  ["the next ownership does", "releasing", { isReleased: true }, "releasing"],
  [
    "a stop does not",
    "releasing",
    { isReleased: true, isStopping: true },
    "ended",
  ],
  [
    "an unused ownership does not release the assignment of the earlier one",
    "releasing",
    { hasEarlier: true },
    "releasing",
  ],
];

Deno.test("an ownership takes the step that its phase and the facts ask for", () => {
  for (const [name, phase, changes, expected] of steps) {
    const needsClaim = "holder" in changes && !changes.isAlone;
    const facts = { ...steady, needsClaim, ...changes };
    const next = nextPhase({ phase, sinceMs: 0 }, facts);
    const work = workOf({ phase: next, sinceMs: 0 }, facts);
    assertEquals(work ? `${next} ${work}` : next, expected, name);
  }
});
