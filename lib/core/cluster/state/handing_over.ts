/**
 * Moves partitions between the members of a group. If the group hands over, a partition never has
 * two owners: its next owner gets it after the previous owner has released it or lost its lease.
 */
import type { Group, GroupMember } from "../../../../proto/messages/state.ts";

type Member = Readonly<GroupMember>;

/**
 * Computes the next partitions of each member. `assignments` has the final partitions of each live
 * member. Members that are not live get none.
 */
export function nextMembers(
  { members, handsOver }: Readonly<Group>,
  live: readonly Member[],
  assignments: ReadonlyMap<string, readonly number[]>,
): Member[] {
  const givingUp = new Map(
    (handsOver ? live : []).map((member) => {
      const wanted = new Set(assignments.get(member.serviceId));
      const had = new Set([...member.assigned, ...member.givingUp]);
      const gone = [...had].filter((partition) => !wanted.has(partition));
      return [member.serviceId, gone.sort((a, b) => a - b)];
    }),
  );
  const taken = new Set([...givingUp.values()].flat());
  return members.map((member) => {
    const assignment = assignments.get(member.serviceId) ?? [];
    const next = {
      assigned: assignment.filter((partition) => !taken.has(partition)),
      givingUp: givingUp.get(member.serviceId) ?? [],
    };
    return isSameList(member.assigned, next.assigned) &&
        isSameList(member.givingUp, next.givingUp)
      ? member
      : { ...member, ...next };
  });
}

export function isSameList<T>(
  a: readonly T[],
  b: readonly T[],
): boolean {
  return a.length === b.length && a.every((each, i) => each === b[i]);
}
