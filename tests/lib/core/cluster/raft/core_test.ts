/** The four roles of a node, and rules that hold for any input. */
import { assertEquals, assertThrows } from "@std/assert";
import { InvariantViolation } from "../../../../../lib/base/invariant.ts";
import { Core } from "../../../../../lib/core/cluster/raft/core.ts";
import { MemoryStorage } from "../../../../../lib/core/cluster/raft/memory_storage.ts";
import {
  config,
  log,
  members,
  snapshotAt,
  storageWith,
} from "../../../../fixtures/consensus/raft_network.ts";

function core(voters = [1, 2, 3], given = {}): Core {
  return new Core(config(1, storageWith(voters, log([1, 2])), given));
}

Deno.test("Core starts as a follower without a leader, with the stored term and vote", () => {
  const storage = storageWith([1, 2, 3], log([1, 2]));
  storage.setHardState({ term: 5, vote: 3, commit: 1 });
  const one = new Core(config(1, storage));
  assertEquals([one.role, one.lead], ["follower", 0]);
  assertEquals(one.hardState(), { term: 5, vote: 3, commit: 1 });
});

Deno.test("Core counts the entries in its snapshot as committed and applied", () => {
  const storage = new MemoryStorage(snapshotAt(7, 2, members([1])));
  storage.setHardState({ term: 2, vote: 0, commit: 0 });
  const { log } = new Core(config(1, storage));
  assertEquals([log.committed, log.applied], [7, 7]);
});

Deno.test("Core keeps its vote when it follows a leader of the same term", () => {
  const one = core();
  one.becomeCandidate();
  assertEquals([one.term, one.vote], [3, 1]);
  one.becomeFollower(3, 2);
  assertEquals([one.vote, one.lead], [1, 2]);
  one.becomeFollower(4, 0);
  assertEquals([one.vote, one.lead], [0, 0]);
});

Deno.test("Core gives one vote per term", () => {
  const one = core();
  one.voteFor(2);
  one.voteFor(2);
  assertThrows(() => one.voteFor(3), InvariantViolation, "second vote");
});

Deno.test("Core never returns to an earlier term", () => {
  assertThrows(
    () => core().becomeFollower(1, 2),
    InvariantViolation,
    "the term fell",
  );
});

Deno.test("Core changes neither term nor vote as a pre-candidate", () => {
  const one = core();
  one.voteFor(2);
  one.becomePreCandidate();
  assertEquals([one.role, one.term, one.vote], ["preCandidate", 2, 2]);
});

Deno.test("Core becomes leader only after its own election, and sends no vote requests as leader", () => {
  const one = core();
  assertThrows(() => one.becomeLeader(), InvariantViolation, "election");
  one.becomeCandidate();
  one.becomeLeader();
  assertEquals([one.role, one.lead], ["leader", 1]);
  assertThrows(() => one.becomeCandidate(), InvariantViolation, "leader asks");
  assertThrows(() => one.becomePreCandidate(), InvariantViolation, "leader");
});

Deno.test("Core refuses membership changes as a leader before its log is applied", () => {
  const one = core();
  one.becomeCandidate();
  one.becomeLeader();
  assertEquals(one.pendingConfIndex, 2);
});

Deno.test("Core becomes leader only as a member", () => {
  const one = core([2, 3]);
  one.becomeCandidate();
  assertThrows(() => one.becomeLeader(), InvariantViolation, "not a member");
});

Deno.test("Core sends to itself only messages that wait for the disk", () => {
  const one = core();
  one.emit("MsgAppResp", 1);
  one.emit("MsgHeartbeat", 2);
  assertEquals([one.answers.length, one.messages.length], [1, 1]);
  assertThrows(() => one.emit("MsgApp", 1), InvariantViolation, "disk");
});

Deno.test("Core can be promoted if it is a voter and its snapshot is installed", () => {
  assertEquals(core([1, 2]).promotable(), true);
  assertEquals(core([2]).promotable(), false);
  const storage = storageWith([2]);
  const learner = new MemoryStorage({
    ...snapshotAt(1, 1, members([2], [1])),
  });
  assertEquals(new Core(config(1, learner)).promotable(), false);
  const installing = new Core(config(2, storage));
  installing.log.restore(snapshotAt(9, 1, members([1, 2])));
  assertEquals(installing.promotable(), false);
});
