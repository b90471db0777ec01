import { assert, assertEquals, assertRejects } from "@std/assert";
import { applySliceAnswers } from "../../../../../lib/core/cluster/consensus/applier.ts";
import { draft } from "../../../../../lib/core/cluster/raft/message.ts";
import { ListMachine } from "../../../../fixtures/consensus/list_machine.ts";
import {
  MetadataCluster,
  storesInMemory,
  until,
} from "../../../../fixtures/consensus/metadata_cluster.ts";

/** Without elections and heartbeats, only the test gives a node work. */
const silent = { heartbeatIntervalMs: 60_000, electionTimeoutMs: 120_000 };

/** Waits until all messages and writes have arrived. */
async function settled(): Promise<void> {
  for (let turn = 0; turn < 50; turn++) {
    await new Promise((resolve) => setImmediate(resolve));
  }
}

Deno.test("Driver writes entries that arrived during a disk write, without waiting for another message", async () => {
  let busy = Promise.resolve();
  const open = storesInMemory();
  await using cluster = await MetadataCluster.start(
    3,
    () => new ListMachine(),
    silent,
    async (identity, first) => {
      const store = await open(identity, first);
      const persist = store.persist.bind(store);
      store.persist = async (job) => {
        if (identity.nodeId !== 1) await busy;
        await persist(job);
      };
      return store;
    },
  );
  await until(() => cluster.metadata(1).role.role === "leader");
  const metadata = cluster.metadata(1);
  await metadata.propose(new Uint8Array([1]));
  await settled();
  const disks = Promise.withResolvers<void>();
  busy = disks.promise;
  const first = metadata.propose(new Uint8Array([2]));
  await settled();
  const second = metadata.propose(new Uint8Array([3]));
  await settled();
  cluster.lose("MsgApp");
  disks.resolve();
  await first;
  await second;
});

Deno.test("Driver answers the first requests of a large commit before it applies the rest", async () => {
  await using cluster = await MetadataCluster.start(
    1,
    () => new ListMachine(),
    silent,
  );
  const metadata = cluster.metadata(await cluster.leader());
  const { index } = await metadata.propose(new Uint8Array(1));
  const appliedAtAnswer = await Promise.all(
    Array.from({ length: 4 * applySliceAnswers }, async () => {
      await metadata.propose(new Uint8Array(1));
      return metadata.status().applied - index;
    }),
  );
  assert(appliedAtAnswer[0]! <= applySliceAnswers, `${appliedAtAnswer}`);
  assertEquals(appliedAtAnswer.at(-1), 4 * applySliceAnswers);
});

Deno.test("Driver of a single node answers a read that has waited for another one, without a tick", async () => {
  const disk = Promise.withResolvers<void>();
  const open = storesInMemory();
  await using cluster = await MetadataCluster.start(
    1,
    () => new ListMachine(),
    silent,
    async (identity, first) => {
      const store = await open(identity, first);
      const persist = store.persist.bind(store);
      store.persist = async (job) => {
        if (job.entries?.length) await disk.promise;
        await persist(job);
      };
      return store;
    },
  );
  const metadata = cluster.metadata(1);
  let answers = 0;
  for (let read = 0; read < 2; read++) {
    await settled();
    metadata.read().then(() => answers++, () => {});
  }
  await settled();
  // A new leader answers no read before its first entry is committed.
  assertEquals(answers, 0);
  disk.resolve();
  await settled();
  assertEquals(answers, 2);
});

Deno.test("Driver forwards no change of the members to a leader that has just replaced it", async () => {
  await using cluster = await MetadataCluster.start(
    3,
    () => new ListMachine(),
    silent,
  );
  const [old, next] = [cluster.metadata(1), cluster.metadata(2)];
  await until(() => old.role.role === "leader");
  await settled();
  for (const other of [2, 3]) cluster.cut(other, 1);
  cluster.node(2).peer.receive([draft("MsgTimeoutNow", 1, 2, old.term)]);
  await until(() => next.role.role === "leader");
  await settled();
  assertEquals(old.role.role, "leader");
  // The node learns of its successor in the turn in which it has the change.
  cluster.node(1).peer.receive([draft("MsgHeartbeat", 2, 1, next.term)]);
  await assertRejects(() =>
    old.changeMembership([{ type: "addLearner", nodeId: 4 }], "http://late:1")
  );
  await settled();
  assertEquals(next.status().learners, []);
});
