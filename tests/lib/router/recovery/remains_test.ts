/** The recovery of one store. Each test is a trap in which a recovery of another Raft has been caught. */
import { assert, assertEquals } from "@std/assert";
import {
  checkpointOf,
  cursorIn,
  isHostedCursor,
} from "../../../../lib/sdk/cursors/cursor_store.ts";
import { cursorNumbers } from "../../../../lib/sdk/cursors/limits.ts";
import { encodeEnvelope } from "../../../../lib/core/cluster/consensus/envelope.ts";
import { Replicated } from "../../../../lib/core/cluster/consensus/replicated.ts";
import { encodeConfChange } from "../../../../lib/core/cluster/raft/conf_change.ts";
import type {
  ConfChangeSingle,
  Entry,
} from "../../../../lib/core/cluster/raft/types.ts";
import { encodeCommand } from "../../../../lib/core/cluster/state/command.ts";
import { State } from "../../../../lib/core/cluster/state/state.ts";
import { decodeIdentity } from "../../../../lib/core/cluster/store/identity.ts";
import type { Kv } from "../../../../lib/core/cluster/store/kv.ts";
import { identityKey } from "../../../../lib/core/cluster/store/kv_keys.ts";
import type { KvStore } from "../../../../lib/core/cluster/store/kv_store.ts";
import { openStore } from "../../../../lib/core/cluster/store/open_store.ts";
import { openKvStore } from "../../../../lib/core/cluster/store/open_kv_store.ts";
import { storedIdentity } from "../../../../lib/core/cluster/store/stored_identity.ts";
import {
  reportCommand,
  reportOf,
} from "../../../../lib/router/dead_letters/letter_reports.ts";
import {
  installAtRest,
  remainsOf,
  stageRecovery,
} from "../../../../lib/router/recovery/remains.ts";
import { inWritten } from "../../../fixtures/releases/released_data.ts";
import { nodeNamed, orders } from "../../../fixtures/state/machine.ts";
import { KvDouble } from "../../../fixtures/store/kv_double.ts";
import { confOf } from "../../../fixtures/store/store_jobs.ts";

type Written = Pick<Entry, "type" | "data">;

function command(init: Parameters<typeof encodeCommand>[0]): Written {
  const requestId = crypto.getRandomValues(new Uint8Array(16));
  const envelope = { requestId, atMs: 5, level: 0 };
  const data = encodeEnvelope({ ...envelope, command: encodeCommand(init) });
  return { type: "normal", data };
}

function pipeline(pipelineId: string): Written {
  return command({ createPipeline: { pipelineId, config: orders } });
}

function change(type: ConfChangeSingle["type"], nodeId: number): Written {
  const context = new Uint8Array(0);
  return encodeConfChange({ version: 1, change: { type, nodeId }, context });
}

/** Learner 3 of the voters 1 and 2. Only the first entry is known to be committed. */
async function survivor(kv: Kv, ...written: Written[]): Promise<KvStore> {
  const members = [1, 2, 3, 4]
    .map((id) => ({ id, address: `http://n${id}:1`, removed: false }));
  const store = await openStore(kv, {
    identity: { clusterId: "old", nodeId: 3 },
    first: {
      confState: { ...confOf(1, 2), learners: [3, 4] },
      chunks: new Replicated(new State(), members).snapshot(),
    },
  });
  await store.persist({
    hardState: { term: 7, vote: 1, commit: 2 },
    entries: written.map((each, at) => ({ ...each, index: at + 2, term: 7 })),
    snapshot: undefined,
  });
  return store;
}

async function recover(store: KvStore): Promise<void> {
  const staged = await stageRecovery(store, await remainsOf(store), "new");
  await installAtRest(store, staged);
}

async function pipelinesOf(store: KvStore): Promise<string[]> {
  const { state } = await remainsOf(store);
  return state.pipelines.list().map(({ pipelineId }) => pipelineId);
}

Deno.test("a recovery keeps entries that are not known to be committed", async () => {
  const kv = await Deno.openKv(":memory:");
  await using store = await survivor(kv, pipeline("a"), pipeline("b"));
  await recover(store);
  assertEquals(await pipelinesOf(store), ["a", "b"]);
});

Deno.test("a recovery leaves one voter, whatever the snapshot and the log say about members", async () => {
  await using store = await survivor(
    await Deno.openKv(":memory:"),
    change("addLearner", 5),
    change("removeNode", 1),
    change("removeNode", 3),
  );
  const { others } = await remainsOf(store);
  assertEquals(others.map(({ id }) => id), [1, 2, 4, 5]);
  await recover(store);
  assertEquals(store.view.initialState().confState, confOf(3));
  const members = (await remainsOf(store)).replicated.members.list();
  assertEquals(members.filter(({ removed }) => !removed), [
    { id: 3, address: "http://n3:1", removed: false },
  ]);
});

Deno.test("a recovery skips the numbers that the lost members may have used", async () => {
  const saved = { cursor: "c", reserved: cursorNumbers, epoch: 4 };
  await using store = await survivor(
    await Deno.openKv(":memory:"),
    command({ saveCheckpoint: checkpointOf("p/in", 2, saved, true) }),
  );
  await recover(store);
  const { state, replicated, lastIndex } = await remainsOf(store);
  state.apply(encodeCommand({ registerNode: nodeNamed(3) }), { atMs: 6 });
  const { term } = store.view.initialState().hardState;
  for (const grown of [state.nodes.generation, lastIndex, term]) {
    assert(grown > 1e9, `${grown}`);
  }
  assertEquals(replicated.members.list().at(-1)!.id, 1_000);
  assertEquals(state.checkpoints.under("").map(cursorIn), [
    { ...saved, reserved: 1_001n * cursorNumbers },
  ]);
  assert(state.checkpoints.under("").every(isHostedCursor));
});

Deno.test("a recovered cluster knows the dead letters that the lost members have reported", async () => {
  const report = { clusterId: "old", storeId: "s", count: 2, pipelines: [] };
  const kv = await Deno.openKv(":memory:");
  await using store = await survivor(kv, command(reportCommand(1, report)));
  await recover(store);
  const { state } = await remainsOf(store);
  assertEquals(reportOf(state, store.identity.clusterId, 1), report);
});

Deno.test("a crash at any commit of a recovery leaves the old cluster or the new one", async () => {
  const outcomes = new Set<string>();
  for (let commits = 0, isDone = false; !isDone; commits++) {
    const kv = await Deno.openKv(":memory:"), disk = new KvDouble(kv);
    {
      await using store = await survivor(disk, pipeline("a"), pipeline("b"));
      const allowed = disk.commitsMax = disk.commits.length + commits;
      await recover(store).catch(() => {});
      await store.close();
      isDone = disk.commits.length < allowed;
    }
    const { value } = await kv.get<Uint8Array>(identityKey);
    const identity = decodeIdentity("the store", value!);
    await using store = await openStore(kv, { identity });
    const { voters } = store.view.initialState().confState;
    outcomes.add(`${identity.clusterId} ${voters} ${await pipelinesOf(store)}`);
  }
  assertEquals([...outcomes], ["old 1,2 a,b", "old+new 3 a,b"]);
});

Deno.test("a recovery keeps the pipelines of each release's data directory", async () => {
  const later = [
    "d4ace07",
    "ad00571",
    "7948727",
    "0e33c0539",
    "edf80b90a",
    "bbfb0e626",
  ]
    .map((it) => `${it}/router/data`);
  for (const path of ["65e7f5e/killed", "25c9b68/plain/data", ...later]) {
    await inWritten(path, async (directory) => {
      const open = async () =>
        openKvStore({
          directory,
          identity: (await storedIdentity(directory))!,
        });
      let before: string[];
      {
        await using store = await open();
        before = await pipelinesOf(store);
        await recover(store);
      }
      await using store = await open();
      assert(before.length > 0 && store.identity.clusterId.endsWith("+new"));
      assertEquals(await pipelinesOf(store), before);
    });
  }
});
