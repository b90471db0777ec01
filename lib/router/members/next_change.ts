// Pure
/**
 * Decides who votes, and who is removed. As many members vote as there are founders. Founders are
 * preferred, because a scale-down takes the other routers away together. A vote moves in two steps,
 * first to the new voter and then from the old one, so the cluster never has fewer voters for it.
 */
import type { Member } from "../../core/cluster/consensus/members.ts";
import { removedMembersMax } from "../../core/cluster/limits.ts";
import type { ConfChangeSingle } from "../../core/cluster/raft/types.ts";

/** A present member, as the leader sees it. */
export interface Standing {
  readonly id: number;
  readonly isFounder: boolean;
  readonly votes: boolean;
  /** True if it answers, and has almost the whole log. */
  readonly isCurrent: boolean;
  /** How long it has not answered this leader. */
  readonly awayMs: number;
  /** What it has that no other router has. */
  readonly keeps: string | undefined;
}

export interface MemberRules {
  readonly voters: number;
  readonly removeAfterMs: number;
}

/** The one change that the members need next. */
export function nextChange(
  members: readonly Standing[],
  rules: MemberRules,
): ConfChangeSingle | undefined {
  const isGone = ({ awayMs }: Standing) => awayMs >= rules.removeAfterMs;
  const voters = members.filter(({ votes }) => votes);
  if (voters.length > rules.voters) {
    return { type: "addLearner", nodeId: voters.sort(byFitness).at(-1)!.id };
  }
  const [best] = members.filter(({ votes, isCurrent }) => !votes && isCurrent)
    .sort(byFitness);
  const lacksVoter = voters.filter((each) => !isGone(each)).length <
    rules.voters;
  if (best && (best.isFounder || lacksVoter)) {
    return { type: "addNode", nodeId: best.id };
  }
  const gone = members.find((each) =>
    isGone(each) && whyItStays(each) === undefined
  );
  return gone && { type: "removeNode", nodeId: gone.id };
}

/** What `nodes` says about a member that is away. */
export function noteOn(member: Standing, rules: MemberRules): string {
  const away = `away for ${spanOf(member.awayMs)}`;
  const reason = whyItStays(member);
  if (reason !== undefined) return `${away}; stays, because ${reason}`;
  const leftMs = Math.max(0, rules.removeAfterMs - member.awayMs);
  return `${away}; will be removed in ${spanOf(leftMs)}`;
}

/**
 * An id that no member has ever had. A founder gets its place in the list if that is free, so the
 * routers of a new cluster are numbered as their founders are.
 */
export function freeId(
  members: readonly Member[],
  founders: readonly string[],
  address: string,
): number {
  const place = founders.indexOf(address) + 1;
  // A list of this length may have dropped the id.
  const isFree = members.length < removedMembersMax &&
    !members.some(({ id }) => id === place);
  if (place > 0 && isFree) return place;
  return Math.max(founders.length, members.at(-1)?.id ?? 0) + 1;
}

function whyItStays({ keeps, votes }: Standing): string | undefined {
  if (keeps !== undefined) return `only it has ${keeps}`;
  // With it, three voters have a majority again if it returns and another one fails. Two would not.
  return votes ? "it has a vote until another router takes it" : undefined;
}

function byFitness(one: Standing, other: Standing): number {
  return one.awayMs - other.awayMs ||
    Number(other.isFounder) - Number(one.isFounder) || one.id - other.id;
}

function spanOf(ms: number): string {
  return ms < 120_000
    ? `${Math.round(ms / 1_000)} s`
    : `${Math.round(ms / 60_000)} min`;
}
