import { assert, assertEquals, assertThrows } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import { PeerGate } from "../../../../../lib/core/cluster/consensus/peer_gate.ts";
import type {
  Hello,
  NodeInfo,
} from "../../../../../lib/core/cluster/consensus/transport.ts";
import { emptyTimeline } from "../../../../../lib/core/cluster/consensus/timeline.ts";
import { knownPeersMax } from "../../../../../lib/core/cluster/limits.ts";
import { helloOf } from "../../../../fixtures/consensus/raft_stream.ts";

const nodeInfo: NodeInfo = {
  clusterId: "test",
  nodeId: 2,
  incarnation: 3,
  storeId: "own",
  level: 0,
  run: 3,
  timeline: emptyTimeline,
  lastIndex: 40,
  lastTerm: 5,
  term: 6,
  address: "http://there:1",
  memberAt: 30,
};

function gateOf(admit: (hello: Hello) => void = () => {}): PeerGate {
  return new PeerGate({ nodeInfo: () => nodeInfo, admit });
}

function refusal(code: Code, call: () => unknown): string {
  const error = assertThrows(call, ConveyorError);
  assertEquals(Code[error.code], Code[code]);
  return error.message;
}

Deno.test("hello() numbers the streams, and describes the log only on message streams", () => {
  const gate = gateOf();
  const claim = { lastIndex: 40, lastTerm: 5, term: 6 };
  const { address, memberAt } = nodeInfo;
  const own = { nodeId: 2, incarnation: 3, storeId: "own", address, memberAt };
  assertEquals(gate.hello("messages"), helloOf(1, { ...own, ...claim }));
  assertEquals(gate.hello("snapshot"), helloOf(2, own));
  assertEquals(gate.hello("messages"), helloOf(3, { ...own, ...claim }));
  assertEquals(gate.answer(), helloOf(0, own));
});

Deno.test("admit() keeps only the latest stream of each lane", async () => {
  const gate = gateOf();
  const first = gate.admit(helloOf(1), "messages");
  const snapshot = gate.admit(helloOf(2), "snapshot");
  const other = gate.admit(helloOf(1, { nodeId: 3 }), "messages");
  const second = gate.admit(helloOf(3), "messages");
  const lost = await first.ended.catch((error) => error.message);
  assertEquals(
    lost,
    "Cannot continue this stream: stream 3 of node 1 replaces it",
  );
  assert(first.isEnded);
  // Leaving late must not affect the next stream.
  first.release();
  assert(!snapshot.isEnded && !other.isEnded && !second.isEnded);
  for (const stream of [1, 2, 3]) {
    const message = refusal(
      Code.Aborted,
      () => gate.admit(helloOf(stream), "messages"),
    );
    assert(message.includes("stream 3 was already admitted"), message);
  }
  const restarted = helloOf(1, { incarnation: 2 });
  assert(!gate.admit(restarted, "messages").isEnded);
  assert(second.isEnded);
});

Deno.test("expel() ends the streams of one node, which may connect again", async () => {
  const gate = gateOf();
  const messages = gate.admit(helloOf(1), "messages");
  const snapshot = gate.admit(helloOf(2), "snapshot");
  const other = gate.admit(helloOf(1, { nodeId: 3 }), "messages");
  gate.expel(1);
  for (const { ended } of [messages, snapshot]) {
    const reason = await ended.catch((error) => error.message);
    assertEquals(
      reason,
      "Cannot continue this stream: node 1 is no longer a peer",
    );
  }
  assert(messages.isEnded && snapshot.isEnded && !other.isEnded);
  assert(!gate.admit(helloOf(3), "messages").isEnded);
});

Deno.test("admit() refuses another store under the id of a known node", () => {
  const gate = gateOf();
  gate.admit(helloOf(1), "messages");
  for (const incarnation of [1, 2]) {
    const other = helloOf(9, { incarnation, storeId: "another" });
    for (const lane of ["messages", "snapshot"] as const) {
      const said = refusal(
        Code.AlreadyExists,
        () => gate.admit(other, lane),
      );
      assert(said.includes("another store than before"), said);
      assert(
        said.includes("stop node 2, remove the line of node 1 from"),
        said,
      );
      assert(said.includes('the file "met" in its data directory'), said);
    }
    refusal(Code.AlreadyExists, () => gate.admitAnswer(other, 1));
  }
  // A refused store does not replace the known one.
  gate.admit(helloOf(2), "messages");
});

Deno.test("storeOf() knows the store of this node and of admitted peers", () => {
  const gate = gateOf();
  gate.admit(helloOf(1, { storeId: "first" }), "messages");
  assertEquals([1, 2, 3].map((id) => gate.storeOf(id)), ["first", "own", ""]);
});

Deno.test("admitAnswer() refuses another node than the dialled one", () => {
  refusal(Code.FailedPrecondition, () => gateOf().admitAnswer(helloOf(0), 3));
});

Deno.test("a refused stream does not replace the previous one", () => {
  let member = true;
  const gate = gateOf(() => {
    if (!member) throw new ConveyorError(Code.NotFound, "Cannot admit it");
  });
  const first = gate.admit(helloOf(1), "messages");
  member = false;
  refusal(Code.NotFound, () => gate.admit(helloOf(2), "messages"));
  assert(!first.isEnded);
  member = true;
  gate.admit(helloOf(2), "messages");
  assert(first.isEnded);
});

Deno.test("onAdmitted() is called for each admitted stream, and for no other", () => {
  const gate = gateOf();
  const admitted: number[] = [];
  gate.onAdmitted = (nodeId) => admitted.push(nodeId);
  gate.admit(helloOf(1), "messages");
  gate.admit(helloOf(2, { nodeId: 3 }), "snapshot");
  refusal(Code.Aborted, () => gate.admit(helloOf(1), "messages"));
  gate.admitAnswer(helloOf(0, { nodeId: 4 }), 4);
  assertEquals(admitted, [1, 3]);
});

Deno.test("PeerGate forgets the peer that it has not heard from for longest", () => {
  const gate = gateOf();
  const admit = (nodeId: number, stream: number): void =>
    gate.admit(helloOf(stream, { nodeId }), "messages").release();
  for (let nodeId = 10; nodeId < 10 + knownPeersMax; nodeId++) {
    admit(nodeId, 5);
  }
  admit(10, 6);
  admit(1, 5);
  refusal(Code.Aborted, () => admit(10, 5));
  admit(11, 1);
});

/** What two gates conclude if the first one dials the second one at `calledAt`. */
function meeting(
  dialler: Partial<NodeInfo>,
  dialled: Partial<NodeInfo>,
  calledAt = "there:1",
): string[] {
  const found = ["", ""];
  const [from, to] = [{ nodeId: 1, ...dialler }, dialled].map((own, at) => {
    const port = { nodeInfo: () => ({ ...nodeInfo, ...own }), admit() {} };
    const gate = new PeerGate(port, new Map([[1, "own"]]));
    gate.onReplaced = () => found[at] = "stops";
    gate.onOtherHistory = () => found[at] = "alert";
    return gate;
  });
  const admit = () => to!.admit(from!.hello("messages"), "messages", calledAt);
  from!.refusedBy("url", assertThrows(admit, ConveyorError));
  return found;
}

Deno.test("a member of a replaced cluster stops, whichever side dials and whatever its term", () => {
  const old = { clusterId: "a", term: 1e12 }, next = { clusterId: "a+1+2" };
  assertEquals(meeting(old, next), ["stops", ""]);
  assertEquals(meeting(next, old), ["", "stops"]);
  // The replaced node stops for this code.
  const gate = new PeerGate({
    nodeInfo: () => ({ ...nodeInfo, ...next }),
    admit() {},
  });
  const unknown = helloOf(1, { ...old, nodeId: 9 });
  refusal(Code.FailedPrecondition, () => gate.admit(unknown, "messages"));
});

Deno.test("both sides raise an alert for another history, but not for a stranger that dials by mistake", () => {
  const both = ["alert", "alert"], none = ["", ""], other = { clusterId: "b" };
  assertEquals(meeting({ storeId: "new" }, {}), both);
  assertEquals(meeting(other, {}), both);
  assertEquals(
    meeting({ clusterId: "a+1" }, { clusterId: "a+2" }, "x:1"),
    both,
  );
  assertEquals(meeting(other, {}, "elsewhere:1"), none);
  assertEquals(meeting({ ...other, address: "" }, {}), none);
});

Deno.test("a recovered copy of a member that runs raises an alert, and stops nobody", () => {
  assertEquals(meeting({ clusterId: "a+1", nodeId: 2 }, { clusterId: "a" }), [
    "alert",
    "alert",
  ]);
});
