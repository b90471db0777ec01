/**
 * Assigns the partitions of a group to its members. The numbers of partitions differ by at most
 * one, and as few partitions as possible move. If possible, a partition moves to a member that
 * prefers it. This is a pure function, so all nodes with the
 * same members get the same result.
 */
import type { GroupMember } from "../../../../proto/messages/state.ts";

type Member = Readonly<GroupMember>;

/** A member while its partitions are being chosen. */
interface Assignment {
  readonly serviceId: string;
  readonly preferences: readonly number[];
  readonly kept: Set<number>;
  quota: number;
}

/**
 * The partitions of each member in ascending order, by member id. Partitions are numbered from 0 to
 * `partitions - 1`.
 */
export function assignPartitions(
  members: readonly Member[],
  partitions: number,
): Map<string, readonly number[]> {
  const assignments = assignmentsOf(members, partitions);
  setQuotas(assignments, partitions);
  const wanted = preferredPartitions(assignments);
  const free = new Set(Array.from({ length: partitions }, (_, i) => i));
  for (const assignment of assignments) {
    release(assignment, wanted);
    for (const partition of assignment.kept) free.delete(partition);
  }
  fillByPreference(assignments, free);
  const rest = free.values();
  for (const { kept, quota } of assignments) {
    while (kept.size < quota) kept.add(rest.next().value!);
  }
  return new Map(
    assignments.map((
      { serviceId, kept },
    ) => [serviceId, [...kept].sort((a, b) => a - b)]),
  );
}

/**
 * Members in order of their id, each with the partitions that it can keep. No partition has two
 * members.
 */
function assignmentsOf(
  members: readonly Member[],
  partitions: number,
): Assignment[] {
  const taken = new Set<number>();
  const inOrder = members.toSorted((a, b) =>
    a.serviceId < b.serviceId ? -1 : 1
  );
  return inOrder.map(({ serviceId, preferences, assigned }) => {
    const kept = assigned.filter((partition) =>
      partition < partitions && !taken.has(partition)
    );
    for (const partition of kept) taken.add(partition);
    return { serviceId, preferences, kept: new Set(kept), quota: 0 };
  });
}

/**
 * Sets the number of partitions for each member. If they do not divide evenly, the members with the
 * most partitions get one more.
 */
function setQuotas(
  assignments: readonly Assignment[],
  partitions: number,
): void {
  const base = Math.floor(partitions / assignments.length);
  let extra = partitions % assignments.length;
  for (
    const assignment of assignments.toSorted((a, b) =>
      b.kept.size - a.kept.size
    )
  ) {
    assignment.quota = base + (extra-- > 0 ? 1 : 0);
  }
}

/** The partitions preferred by members that can get more. */
function preferredPartitions(assignments: readonly Assignment[]): Set<number> {
  return new Set(
    assignments.filter(({ kept, quota }) => kept.size < quota)
      .flatMap(({ preferences }) => preferences),
  );
}

/**
 * Removes the partitions above the quota. Partitions that other members prefer are removed first,
 * and those that this member prefers last.
 */
function release(assignment: Assignment, wanted: ReadonlySet<number>): void {
  const { kept, quota, preferences } = assignment;
  if (kept.size <= quota) return;
  const own = new Set(preferences);
  const cost = (partition: number) =>
    own.has(partition) ? 2 : wanted.has(partition) ? 0 : 1;
  const order = [...kept].sort((a, b) => cost(a) - cost(b) || b - a);
  for (const partition of order.slice(0, kept.size - quota)) {
    kept.delete(partition);
  }
}

/**
 * Members take turns. Each takes its next preferred partition that is free, until its quota is
 * reached.
 */
function fillByPreference(
  assignments: readonly Assignment[],
  free: Set<number>,
): void {
  const wishes = assignments.map((assignment) => ({ assignment, next: 0 }));
  for (let took = true; took;) {
    took = false;
    for (const wish of wishes) {
      const { assignment } = wish;
      if (assignment.kept.size >= assignment.quota) continue;
      while (wish.next < assignment.preferences.length) {
        const partition = assignment.preferences[wish.next++]!;
        if (!free.delete(partition)) continue;
        assignment.kept.add(partition);
        took = true;
        break;
      }
    }
  }
}

/** The changes for a member. It must release partitions before it takes new ones. */
export interface PartitionMoves {
  readonly revoke: readonly number[];
  readonly assign: readonly number[];
}

/** The difference between the partitions that a member knows of and those that it now has. */
export function partitionMoves(
  known: readonly number[],
  assigned: readonly number[],
): PartitionMoves {
  const before = new Set(known);
  const after = new Set(assigned);
  return {
    revoke: known.filter((partition) => !after.has(partition)),
    assign: assigned.filter((partition) => !before.has(partition)),
  };
}
