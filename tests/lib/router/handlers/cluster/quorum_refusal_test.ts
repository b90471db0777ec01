import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { quorumRefusal } from "../../../../../lib/router/handlers/cluster/quorum_refusal.ts";
import type {
  ConfChangeSingle,
  PeerStatus,
  Status,
} from "../../../../../lib/core/cluster/raft/types.ts";

/** The status of leader 1 of `voters`, which gets answers from `active`. */
function statusOf(
  voters: readonly number[],
  active: readonly number[],
  learners: readonly number[] = [],
): Status {
  const peers = [...voters, ...learners].map((id): PeerStatus => ({
    id,
    learner: learners.includes(id),
    state: "replicate",
    match: 9,
    next: 10,
    paused: false,
    pendingSnapshot: 0,
    recentActive: active.includes(id),
    lost: false,
    inflight: 0,
    inflightFull: false,
  }));
  return {
    id: 1,
    role: "leader",
    lead: 1,
    term: 2,
    vote: 1,
    commit: 9,
    applied: 9,
    leadTransferee: 0,
    voters,
    votersOutgoing: [],
    learners,
    learnersNext: [],
    autoLeave: false,
    peers,
  };
}

function refused(
  status: Status,
  nodeId: number,
  type: ConfChangeSingle["type"] = "removeNode",
): string | undefined {
  const refusal = quorumRefusal(status, { type, nodeId });
  if (refusal !== undefined) {
    assertEquals(refusal.code, Code.FailedPrecondition);
  }
  return refusal?.message;
}

Deno.test("quorumRefusal() refuses to remove a live voter that the rest needs for a majority", () => {
  assertEquals(
    refused(statusOf([1, 2, 3], [2]), 2),
    "Cannot remove node 2: a majority of nodes 1, 3, the remaining voters, must answer, and node 3 did not lately; restart it, or remove it first",
  );
  assert(refused(statusOf([1, 2, 3], [2]), 1)?.includes("node 3 did not"));
  const five = statusOf([1, 2, 3, 4, 5], [2, 3]);
  assert(
    refused(five, 3)?.includes("nodes 4, 5 did not lately; restart one"),
  );
});

Deno.test("quorumRefusal() allows removing a voter that is not needed, or does not answer", () => {
  assertEquals(refused(statusOf([1, 2, 3], [2, 3]), 2), undefined);
  assertEquals(refused(statusOf([1, 2, 3], [2, 3]), 1), undefined);
  assertEquals(refused(statusOf([1, 2], [2]), 2), undefined);
  assertEquals(refused(statusOf([1, 2, 3], [2]), 3), undefined);
  assertEquals(refused(statusOf([1, 2, 3, 4, 5], [2, 3]), 5), undefined);
  assertEquals(refused(statusOf([1, 2, 3, 4, 5], [2, 3, 4]), 4), undefined);
  // This holds even without a majority: each removal brings the rest closer to one.
  assertEquals(refused(statusOf([1, 2, 3], []), 3), undefined);
});

Deno.test("quorumRefusal() refuses to remove the only voter, with or without learners", () => {
  for (const learners of [[], [4]]) {
    assertEquals(
      refused(statusOf([1], [4], learners), 1),
      "Cannot remove node 1: it is the only voter; add another node and give it a vote first",
    );
  }
});

Deno.test("quorumRefusal() allows adding and removing learners, and promoting one that answers", () => {
  const status = statusOf([1, 2, 3], [2, 4], [4, 5]);
  assertEquals(refused(status, 4), undefined);
  assertEquals(refused(status, 5), undefined);
  assertEquals(refused(status, 6, "addLearner"), undefined);
  assertEquals(refused(status, 4, "addNode"), undefined);
  assertEquals(refused(status, 3, "addNode"), undefined);
});
