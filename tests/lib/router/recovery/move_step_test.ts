import { assertEquals } from "@std/assert";
import {
  type Answers,
  type Mover,
  moveStep,
} from "../../../../lib/router/recovery/move_step.ts";
import { NodeSuffrage } from "../../../../proto/messages/cluster.ts";

const mover: Mover = {
  clusterId: "a",
  nodeId: 1,
  run: "own",
  address: "http://new:1",
  home: "http://one:1",
  others: [{ id: 2, address: "http://two:1", removed: false }],
  named: ["https://two:1"],
};

/** The answer of one node, which lists node 1 at `first`. */
function from(
  nodeId: bigint,
  clusterId = "a",
  first = mover.home,
): Partial<Answers> {
  const nodes = [first, "http://two:1"].map((address, at) => ({
    nodeId: BigInt(at + 1),
    address,
    suffrage: NodeSuffrage.Voter,
    storeId: "",
  }));
  return { statuses: [{ clusterId, nodeId, nodes }] };
}

/** The steps at first, and after the wait. */
function steps(answers: Partial<Answers>, own: Partial<Mover> = {}): string {
  const all = { atHome: undefined, statuses: [], atNamed: [], ...answers };
  return [false, true].map((hasWaited) =>
    moveStep({ ...mover, ...own }, all, hasWaited).kind
  ).join();
}

Deno.test("a directory is a copy if its original answers, also after a recovery", () => {
  assertEquals(steps(from(1n)), "copy,copy");
  assertEquals(steps(from(1n), { clusterId: "a+1", others: [] }), "copy,copy");
  assertEquals(steps(from(1n, "b")), "wait,start");
});

Deno.test("a directory waits for a silent original, and for good beside a cluster that it does not name", () => {
  const drill = { named: ["http://drill:1"] };
  assertEquals(steps(from(2n)), "wait,start");
  assertEquals(steps(from(2n), { named: [] }), "wait,start");
  assertEquals(steps(from(2n), drill), "wait,wait");
  assertEquals(steps({}, drill), "wait,start");
});

Deno.test("a directory moves if its options have other names for the members", () => {
  const own = { named: ["http://two.example:1"] };
  const at = (clusterId: string) => ({ ...from(2n), atNamed: [{ clusterId }] });
  assertEquals(steps(at("a"), own), "wait,start");
  assertEquals(steps(at("b"), own), "wait,wait");
});

Deno.test("a directory that was recovered waits only for former members that have a leader", () => {
  const own = { clusterId: "a+1", others: [], named: ["http://new:2"] };
  const statuses = from(2n).statuses!.map((it) => ({
    ...it,
    leader: { ...it.nodes[1]!, term: 1n },
  }));
  assertEquals(steps(from(2n), own), "start,start");
  assertEquals(steps({ statuses }, own), "wait,wait");
});

Deno.test("a directory moves at once if no original can return", () => {
  assertEquals(steps({ atHome: { run: "own", nodeId: 0n } }), "start,start");
  assertEquals(steps({ atHome: { run: "empty", nodeId: 0n } }), "start,start");
  assertEquals(steps(from(2n, "a", mover.address)), "start,start");
  assertEquals(steps({}, { others: [] }), "start,start");
});
