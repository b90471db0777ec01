import { assert, assertEquals } from "@std/assert";
import {
  assignPartitions,
  partitionMoves,
} from "../../../../../lib/core/cluster/registry/group.ts";
import type { GroupMember } from "../../../../../proto/messages/state.ts";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import { testSeed as seed } from "../../../../fixtures/test_seed.ts";

function member(
  serviceId: string,
  assigned: number[] = [],
  preferences: number[] = [],
): GroupMember {
  return { serviceId, assigned, preferences, givingUp: [] };
}

function shares(members: readonly GroupMember[], partitions: number) {
  return Object.fromEntries(assignPartitions(members, partitions));
}

Deno.test("assignPartitions() divides partitions evenly, in order of ids", () => {
  assertEquals(shares([member("b"), member("a")], 5), {
    a: [0, 1, 2],
    b: [3, 4],
  });
  assertEquals(shares([member("a"), member("b"), member("c")], 2), {
    a: [0],
    b: [1],
    c: [],
  });
  assertEquals(shares([], 3), {});
});

Deno.test("assignPartitions() moves only its share to a new member", () => {
  assertEquals(
    shares([member("a", [0, 1, 2]), member("b", [3, 4, 5]), member("c")], 6),
    { a: [0, 1], b: [3, 4], c: [2, 5] },
  );
});

Deno.test("assignPartitions() keeps the partitions of remaining members", () => {
  assertEquals(
    shares([member("a", [0, 5]), member("c", [1, 4])], 6),
    { a: [0, 2, 5], c: [1, 3, 4] },
  );
});

Deno.test("assignPartitions() keeps an extra partition at its owner", () => {
  assertEquals(shares([member("a", [0]), member("b", [1, 2])], 3), {
    a: [0],
    b: [1, 2],
  });
});

Deno.test("assignPartitions() follows preferences if balance and ownership allow it", () => {
  assertEquals(
    shares([member("a", [], [3, 1]), member("b", [], [3, 0])], 4),
    { a: [1, 3], b: [0, 2] },
  );
  // The preference of the new member decides which partitions move, not how many.
  assertEquals(
    shares([member("a", [0, 1, 2, 3]), member("b", [], [0, 1])], 4),
    { a: [2, 3], b: [0, 1] },
  );
  assertEquals(
    shares([member("a", [0, 1, 2, 3], [0, 1]), member("b", [], [0, 1])], 4),
    { a: [0, 1], b: [2, 3] },
  );
  assertEquals(shares([member("a", [], [99])], 2), { a: [0, 1] });
});

Deno.test("assignPartitions() drops partitions above the number of partitions", () => {
  assertEquals(shares([member("a", [0, 9]), member("b", [8, 1])], 4), {
    a: [0, 2],
    b: [1, 3],
  });
});

Deno.test("assignPartitions() assigns every partition evenly with the fewest moves, for random members", () => {
  const random = seededRandom(seed);
  const below = (n: number) => Math.floor(random() * n);
  let members: GroupMember[] = [];
  for (let round = 0; round < 2_000; round++) {
    const partitions = 1 + below(20);
    members = members.filter(() => random() < 0.8);
    while (random() < 0.6 && members.length < 8) {
      const preferences = Array.from({ length: below(4) }, () => below(20));
      members.push(member(`m-${round}-${members.length}`, [], preferences));
    }
    const assigned = assignPartitions(members, partitions);
    const given = [...assigned.values()];
    if (members.length > 0) {
      assertEquals(
        given.flat().sort((a, b) => a - b),
        Array.from({ length: partitions }, (_, i) => i),
        `SEED ${seed}`,
      );
      const sizes = given.map(({ length }) => length);
      assert(Math.max(...sizes) - Math.min(...sizes) <= 1, `SEED ${seed}`);
      assertEquals(
        keptBy(members, assigned),
        mostKept(members, partitions),
        `SEED ${seed}`,
      );
    }
    members = members.map((each) => ({
      ...each,
      assigned: [...assigned.get(each.serviceId)!],
    }));
  }
});

/** The number of partitions that do not move. */
function keptBy(
  members: readonly GroupMember[],
  assigned: ReadonlyMap<string, readonly number[]>,
): number {
  return members.reduce((sum, { serviceId, assigned: before }) => {
    const after = new Set(assigned.get(serviceId));
    return sum + before.filter((partition) => after.has(partition)).length;
  }, 0);
}

/** The most partitions that can stay in a balanced assignment, found by trying every one. */
function mostKept(members: readonly GroupMember[], partitions: number): number {
  const base = Math.floor(partitions / members.length);
  const extra = partitions % members.length;
  const held = members.map(({ assigned }) =>
    assigned.filter((partition) => partition < partitions).length
  );
  let best = 0;
  for (let chosen = 0; chosen < 2 ** members.length; chosen++) {
    const more = held.map((_, i) => chosen >>> i & 1);
    if (more.reduce((sum, each) => sum + each, 0) !== extra) continue;
    const kept = held.reduce(
      (sum, each, i) => sum + Math.min(each, base + more[i]!),
      0,
    );
    best = Math.max(best, kept);
  }
  return best;
}

Deno.test("partitionMoves() is the difference to the assignments that were sent", () => {
  assertEquals(partitionMoves([0, 1], [1, 2]), { revoke: [0], assign: [2] });
  assertEquals(partitionMoves([1], [1]), { revoke: [], assign: [] });
});
