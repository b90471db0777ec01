/** What `recover` makes of the answers of the other members, which a small server gives here. */
import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { openMemoryStore } from "../../../../lib/core/cluster/store/open_kv_store.ts";
import { RpcServer } from "../../../../lib/core/net/rpc/server.ts";
import { firstState } from "../../../../lib/router/members/membership.ts";
import { takeStep } from "../../../../lib/router/recovery/recovery.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import {
  NodeSuffrage,
  type StatusResponse,
} from "../../../../proto/messages/cluster.ts";
import { clusterService } from "../../../../proto/services.ts";

/** Node 1 looks. Of `voters` nodes, only node 2 answers. */
async function look(
  voters: number,
  answer: MessageInit<StatusResponse>,
): Promise<string> {
  const nodes = Array.from({ length: voters }, (_, at) => ({
    nodeId: BigInt(at + 1),
    suffrage: NodeSuffrage.Voter,
    storeId: "met",
  }));
  await using server = new RpcServer({}, (_path, error) => {
    throw error;
  });
  server.add(clusterService, {
    status: () => ({ clusterId: "c", nodeId: 2n, nodes, ...answer }),
  });
  const address = `http://${await server.listen("127.0.0.1:0")}`;
  await using store = await openMemoryStore({
    identity: { clusterId: "c", nodeId: 1 },
    first: firstState([{ id: 1, address: "" }, { id: 2, address }]),
  });
  const text = await takeStep("look", {
    store,
    storeOf: () => "met",
    dial: () => ({}),
    install: () => Promise.reject(new Error("a look must change nothing")),
  });
  assertEquals(store.identity.clusterId, "c");
  return text;
}

const leader = { nodeId: 4n };

Deno.test("takeStep() refuses a cluster that has a leader, a majority, or a successor", async () => {
  await assertRejects(() => look(5, { leader }), Error, "a leader, node 4");
  await assertRejects(() => look(3, {}), Error, "nodes 1, 2 are a majority");
  await assertRejects(() => look(5, { clusterId: "c+1" }), Error, "already");
});

Deno.test("takeStep() names a survivor that knows more, and ignores the leader of another history", async () => {
  assertStringIncludes(await look(5, { lastIndex: 2n }), "recover node 2");
  const nodes = [{ nodeId: 2n, storeId: "new" }];
  for (const other of [{ nodes }, { clusterId: "d" }]) {
    assertStringIncludes(
      await look(3, { leader, ...other }),
      "another history",
    );
  }
});
