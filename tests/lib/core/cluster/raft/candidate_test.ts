/** How a candidate handles messages of its own term. Section numbers refer to the Raft paper. */
import { assertEquals } from "@std/assert";
import {
  bytes,
  log,
  members,
  message,
  RaftNetwork,
  snapshotAt,
  storageWith,
} from "../../../../fixtures/consensus/raft_network.ts";

function candidate(preVote = false): RaftNetwork {
  const network = new RaftNetwork();
  network.start(1, storageWith([1, 2, 3], log([1])), { preVote });
  network.node(1).campaign();
  network.process(1);
  network.said();
  return network;
}

for (const preVote of [false, true]) {
  const name = preVote ? "pre-candidate" : "candidate";
  for (const type of ["MsgApp", "MsgHeartbeat", "MsgSnap"] as const) {
    Deno.test(`a ${name} follows a node that sends ${type} as leader of its term (5.2)`, () => {
      const network = candidate(preVote);
      const { node } = network.peer(1);
      const { term, vote } = node.status();
      const snapshot = type === "MsgSnap"
        ? snapshotAt(5, 1, members([1, 2, 3]))
        : undefined;
      node.step(message(type, 2, 1, term, { snapshot, index: 1, logTerm: 1 }));
      const after = node.status();
      assertEquals([after.role, after.lead, after.term], ["follower", 2, term]);
      assertEquals(after.vote, vote, "the vote of the term stays");
      network.process(1);
      assertEquals(network.said().length, 1);
    });
  }

  Deno.test(`a ${name} refuses calls that need a leader`, () => {
    const { node } = candidate(preVote).peer(1);
    assertEquals(node.propose([bytes("a")]), "noLeader");
    assertEquals(node.readIndex(bytes("r")), "noLeader");
    assertEquals(node.transferLeader(2), "noLeader");
  });

  Deno.test(`a ${name} gives the vote of its term to no other node`, () => {
    const network = candidate(preVote);
    const { node } = network.peer(1);
    const { term, vote } = node.status();
    if (preVote) return assertEquals(vote, 0);
    node.step(message("MsgVote", 2, 1, term, { index: 9, logTerm: 9 }));
    network.process(1);
    assertEquals(node.status().vote, 1);
    assertEquals(network.said(), [
      "1->2 MsgVoteResp Term:2 Log:0/0 Rejected (Hint: 0)",
    ]);
  });

  Deno.test(`a ${name} ignores MsgTimeoutNow and unexpected answers`, () => {
    const network = candidate(preVote);
    const { node } = network.peer(1);
    const { term, role } = node.status();
    for (
      const type of ["MsgTimeoutNow", "MsgAppResp", "MsgHeartbeatResp"] as const
    ) {
      node.step(message(type, 2, 1, term));
    }
    assertEquals(node.status().role, role);
  });
}

Deno.test("a pre-candidate becomes a candidate as soon as a quorum supports it", () => {
  const network = candidate(true);
  const { node } = network.peer(1);
  node.step(message("MsgPreVoteResp", 2, 1, 2));
  assertEquals([node.status().role, node.status().term], ["candidate", 2]);
  const ready = network.process(1);
  assertEquals(ready.hardState, { term: 2, vote: 1, commit: 0 });
  assertEquals(network.said(), [
    "1->2 MsgVote Term:2 Log:1/1",
    "1->3 MsgVote Term:2 Log:1/1",
  ]);
});

Deno.test("a pre-candidate that a quorum refuses becomes a follower, and keeps its term", () => {
  const network = candidate(true);
  const { node } = network.peer(1);
  for (const id of [2, 3]) {
    node.step(message("MsgPreVoteResp", id, 1, 1, { reject: true }));
  }
  assertEquals([node.status().role, node.status().term], ["follower", 1]);
});

Deno.test("a candidate ignores pre-vote answers", () => {
  const network = candidate(true);
  const { node } = network.peer(1);
  node.step(message("MsgPreVoteResp", 2, 1, 2));
  network.process(1);
  node.step(message("MsgPreVoteResp", 3, 1, 2));
  assertEquals(node.status().role, "candidate");
  node.step(message("MsgVoteResp", 3, 1, 2));
  assertEquals(node.status().role, "leader");
});

Deno.test("a pre-candidate ignores votes", () => {
  const { node } = candidate(true).peer(1);
  node.step(message("MsgVoteResp", 2, 1, 1));
  assertEquals(node.status().role, "preCandidate");
});

Deno.test("a new leader starts its term with an empty entry (5.2)", () => {
  const network = candidate();
  network.node(1).step(message("MsgVoteResp", 3, 1, 2));
  const ready = network.process(1);
  assertEquals(ready.softState, { lead: 1, role: "leader" });
  assertEquals(network.said(), [
    '1->2 MsgApp Term:2 Log:1/1 Entries:[2/2 ""]',
    '1->3 MsgApp Term:2 Log:1/1 Entries:[2/2 ""]',
  ]);
});
