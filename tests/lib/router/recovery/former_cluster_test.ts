import { assertEquals } from "@std/assert";
import {
  type Answer,
  FormerCluster,
} from "../../../../lib/router/recovery/former_cluster.ts";
import { NodeSuffrage } from "../../../../proto/messages/cluster.ts";

const patienceMs = 20_000;

function answer(nodeId: bigint, clusterId = "a", ids = [1n, 2n, 3n]): Answer {
  const nodes = ids.map((nodeId) => ({
    nodeId,
    address: `at${nodeId}`,
    suffrage: NodeSuffrage.Voter,
    storeId: "",
  }));
  return { clusterId, nodeId, nodes };
}

/** What the recovery of node 1 does at each look. Its whole patience passes between two looks. */
async function outcomes(...looks: Record<string, Answer>[]): Promise<string[]> {
  const done: string[] = [], alerts: string[] = [];
  const former = new FormerCluster({
    ask: (address) => Promise.resolve(looks[done.length]![address]),
    isMember: ({ nodeId }) => nodeId === 1n,
    alert: () => alerts.push("alert"),
    patienceMs,
    clock: { monotonicMs: () => done.length * patienceMs },
  });
  while (done.length < looks.length) {
    const told = await former.toTell("a+1", ["at2", "at3"]);
    done.push([...told, ...alerts.splice(0)].join());
  }
  return done;
}

const at2 = answer(2n);

Deno.test("a recovered copy spares its original, also during a later outage", async () => {
  assertEquals(await outcomes({ at1: answer(1n), at2 }, { at2 }, { at2 }, {}), [
    "alert",
    "alert",
    "alert",
    "",
  ]);
});

Deno.test("a recovered cluster waits for a silent original from the meeting on", async () => {
  assertEquals(await outcomes({ at2 }, {}, { at2 }, { at2 }), [
    "",
    "",
    "",
    "at2",
  ]);
});

Deno.test("a recovered cluster tells the others at once if its survivor has left them", async () => {
  assertEquals(await outcomes({ at1: answer(1n, "a+1"), at2 }), ["at2"]);
  assertEquals(await outcomes({ at2: answer(2n, "a", [2n, 3n]) }), ["at2"]);
  assertEquals(await outcomes({ at2: answer(2n, "a+2") }), ["at2"]);
});
