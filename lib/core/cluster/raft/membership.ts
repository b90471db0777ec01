/**
 * Computes the membership after a change, as a pure function. A change can break a rule: no voters
 * left, two voters changed at once without a joint membership, or joint twice. Then the result is
 * the broken rule, so that the change is refused before it enters the log.
 */
import { invariant } from "../../../base/invariant.ts";
import type { ConfChange, ConfState } from "./types.ts";
import { asV2, entersJoint, leavesJoint } from "./conf_change.ts";

/** The rule that forbids a change. */
export interface ForbiddenChange {
  readonly rule: string;
}

/** The membership of a node that knows no members. */
export const noMembers: ConfState = {
  voters: [],
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  autoLeave: false,
};

/** The membership after `change`, or the rule that forbids it. */
export function nextMembership(
  current: ConfState,
  change: ConfChange,
): ConfState | ForbiddenChange {
  const joint = isJoint(current);
  if (leavesJoint(change)) {
    return joint ? leave(current) : { rule: "the membership is not joint" };
  }
  if (joint) return { rule: "the joint membership must be left first" };
  if (entersJoint(change) && current.voters.length === 0) {
    return { rule: "a membership without voters cannot become joint" };
  }
  const v2 = asV2(change);
  const next = new Draft(current, entersJoint(change));
  for (const { type, nodeId } of v2.changes) {
    if (nodeId === 0) continue;
    if (type === "addNode") next.addVoter(nodeId);
    else if (type === "addLearner") next.addLearner(nodeId);
    else if (type === "removeNode") next.remove(nodeId);
  }
  if (next.voters.size === 0) return { rule: "no voter would be left" };
  return next.finish(v2.transition !== "jointExplicit");
}

/** True if the membership has two halves. */
export function isJoint(membership: ConfState): boolean {
  return membership.votersOutgoing.length > 0;
}

/** All members, in ascending order. */
export function membersOf(membership: ConfState): number[] {
  const { voters, votersOutgoing, learners } = membership;
  return ascending([...voters, ...votersOutgoing, ...learners]);
}

/** The ids without duplicates, in ascending order. All loops over members use this order. */
export function ascending(ids: Iterable<number>): number[] {
  return [...new Set(ids)].sort((one, other) => one - other);
}

/** Normalizes a membership that comes from storage or from a peer. */
export function normalMembership(membership: ConfState): ConfState {
  const normal = {
    voters: ascending(membership.voters),
    votersOutgoing: ascending(membership.votersOutgoing),
    learners: ascending(membership.learners),
    learnersNext: ascending(membership.learnersNext),
    autoLeave: membership.autoLeave,
  };
  const broken = brokenRule(normal);
  invariant(broken === undefined, `an impossible membership: ${broken}`);
  return normal;
}

/** The rule that a membership breaks. Undefined if it is valid. */
export function brokenRule(membership: ConfState): string | undefined {
  const { voters, votersOutgoing, learners, learnersNext, autoLeave } =
    membership;
  const votes = (id: number) =>
    voters.includes(id) || votersOutgoing.includes(id);
  if (membersOf(membership).some((id) => !Number.isSafeInteger(id) || id < 1)) {
    return "an id is not a positive integer";
  }
  if (learners.some(votes)) return "a learner is also a voter";
  if (!learnersNext.every((id) => votersOutgoing.includes(id))) {
    return "a voter that becomes a learner is not in the outgoing half";
  }
  return autoLeave && votersOutgoing.length === 0
    ? "autoLeave is set without a joint membership"
    : undefined;
}

function leave(current: ConfState): ConfState {
  return normalMembership({
    voters: current.voters,
    votersOutgoing: [],
    learners: [...current.learners, ...current.learnersNext],
    learnersNext: [],
    autoLeave: false,
  });
}

/**
 * A membership while it is being changed. In a joint membership, the outgoing half keeps its voters
 * to the end.
 */
class Draft {
  readonly voters: Set<number>;
  readonly #outgoing: Set<number>;
  readonly #learners: Set<number>;
  readonly #learnersNext = new Set<number>();

  constructor(current: ConfState, joint: boolean) {
    this.voters = new Set(current.voters);
    this.#outgoing = new Set(joint ? current.voters : []);
    this.#learners = new Set(current.learners);
  }

  addVoter(id: number): void {
    this.#learners.delete(id);
    this.#learnersNext.delete(id);
    this.voters.add(id);
  }

  addLearner(id: number): void {
    this.remove(id);
    // A member cannot vote in one half and be a learner in the other. So it becomes a learner when
    // the outgoing half is left.
    (this.#outgoing.has(id) ? this.#learnersNext : this.#learners).add(id);
  }

  remove(id: number): void {
    this.voters.delete(id);
    this.#learners.delete(id);
    this.#learnersNext.delete(id);
  }

  finish(autoLeave: boolean): ConfState {
    return normalMembership({
      voters: [...this.voters],
      votersOutgoing: [...this.#outgoing],
      learners: [...this.#learners],
      learnersNext: [...this.#learnersNext],
      autoLeave: autoLeave && this.#outgoing.size > 0,
    });
  }
}
