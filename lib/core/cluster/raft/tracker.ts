/**
 * The members of the group: the membership, one Progress for each member, and the votes of the
 * current election. Loops over members use ascending ids.
 */
import type { ConfState } from "./types.ts";
import { membersOf, noMembers } from "./membership.ts";
import { Progress, type WindowLimits } from "./progress.ts";
import {
  jointCommitted,
  jointVote,
  majorityVote,
  type VoteResult,
} from "./quorum.ts";

export class Tracker {
  readonly #limits: WindowLimits;
  #membership: ConfState = noMembers;
  /** In ascending order. */
  #ids: readonly number[] = [];
  #progress = new Map<number, Progress>();
  readonly #votes = new Map<number, boolean>();

  constructor(limits: WindowLimits) {
    this.#limits = limits;
  }

  get membership(): ConfState {
    return this.#membership;
  }

  /** All members, in ascending order. */
  get ids(): readonly number[] {
    return this.#ids;
  }

  get(id: number): Progress | undefined {
    return this.#progress.get(id);
  }

  /** True if the member votes in either half. */
  isVoter(id: number): boolean {
    return this.#membership.voters.includes(id) ||
      this.#membership.votersOutgoing.includes(id);
  }

  /**
   * Changes the membership. Remaining members keep their progress. New members are probed from
   * `next`.
   */
  change(membership: ConfState, next: number): void {
    const before = this.#progress;
    this.#membership = membership;
    this.#ids = membersOf(membership);
    this.#progress = new Map();
    for (const id of this.#ids) {
      const learner = membership.learners.includes(id);
      const known = before.get(id);
      const progress = known ?? new Progress(this.#limits, 0, next, learner);
      // A new member counts as active. Otherwise the next check could miss the quorum.
      if (known === undefined) progress.recentActive = true;
      progress.learner = learner;
      this.#progress.set(id, progress);
    }
  }

  /** Resets all progress and votes for a new term. A node knows only its own log. */
  reset(self: number, lastIndex: number): void {
    this.resetVotes();
    for (const id of this.#ids) {
      const { learner } = this.#progress.get(id)!;
      const match = id === self ? lastIndex : 0;
      const progress = new Progress(
        this.#limits,
        match,
        lastIndex + 1,
        learner,
      );
      this.#progress.set(id, progress);
    }
  }

  /** The highest index that is durable at a quorum. Infinity without voters. */
  committed(): number {
    return this.reachedByQuorum(this.#match);
  }

  /** The highest number that a quorum has reached. */
  reachedByQuorum(reached: (id: number) => number): number {
    const { voters, votersOutgoing } = this.#membership;
    return jointCommitted(voters, votersOutgoing, reached);
  }

  /** True if a quorum was active since the last check. Begins the next check. */
  checkQuorumActive(self: number): boolean {
    const active = new Map<number, boolean>();
    for (const id of this.#ids) {
      const progress = this.#progress.get(id)!;
      active.set(id, id === self || progress.takeActive());
    }
    const { voters, votersOutgoing } = this.#membership;
    return majorityVote(voters, active) === "won" &&
      majorityVote(votersOutgoing, active) === "won";
  }

  resetVotes(): void {
    this.#votes.clear();
  }

  /** Notes a vote. A second vote of the same member is ignored. */
  recordVote(id: number, granted: boolean): void {
    if (!this.#votes.has(id)) this.#votes.set(id, granted);
  }

  voteResult(): VoteResult {
    const { voters, votersOutgoing } = this.#membership;
    return jointVote(voters, votersOutgoing, this.#votes);
  }

  readonly #match = (id: number): number => this.#progress.get(id)!.match;
}
