import { assertEquals } from "@std/assert";
import { advanceCursor } from "../../../../../lib/sdk/cursors/cursor_store.ts";
import { cursorTimeoutMs } from "../../../../../lib/sdk/cursors/limits.ts";
import { replicatedCursors } from "../../../../../lib/router/hosting/stages/replicated_cursors.ts";
import { StateCluster } from "../../../../fixtures/state/state_cluster.ts";

Deno.test("cursors that advance together share a read, and a later question gets its own", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const upToDate = replicated.upToDate.bind(replicated);
  let reads = 0;
  replicated.upToDate = (signal) => {
    reads++;
    return upToDate(signal);
  };
  const store = replicatedCursors(replicated);
  const ids = ["a", "b", "taken"];
  const saved = { cursor: "old", reserved: 1n, epoch: 0 };
  for (const id of ids) {
    await store.save(id, 0, { ...saved, reserved: id === "taken" ? 2n : 1n });
  }
  const advanced = ids.map((id) =>
    advanceCursor(store, id, 0, { ...saved, cursor: id })
  );
  await Promise.resolve();
  assertEquals(reads, 1);
  await store.epoch("a", 0);
  assertEquals(reads, 2);
  assertEquals(await Promise.all(advanced), [true, true, false]);
  const loaded = await Promise.all(ids.map((id) => store.load(id, 0)));
  assertEquals(loaded.map((it) => it?.cursor), ["a", "b", "old"]);
});

Deno.test("the read of a cursor has the timeout that the disks need", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const extended: number[] = [];
  replicated.timeoutMs = (usualMs) => {
    extended.push(usualMs);
    return usualMs;
  };
  await replicatedCursors(replicated).load("a", 0);
  assertEquals(extended, [cursorTimeoutMs]);
});
