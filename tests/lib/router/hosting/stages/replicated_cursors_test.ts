import { assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { advanceCursor } from "../../../../../lib/sdk/cursors/cursor_store.ts";
import { cursorTimeoutMs } from "../../../../../lib/sdk/cursors/limits.ts";
import { replicatedCursors } from "../../../../../lib/router/hosting/stages/replicated_cursors.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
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
  const saved = { cursor: "old", reserved: 1n, epoch: 0, restoredAt: 0 };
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

Deno.test("no cursor is saved during a restore, and none of an earlier read after it", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const store = replicatedCursors(replicated);
  const saved = { cursor: "night", reserved: 1n, epoch: 0, restoredAt: 0 };
  await store.save("a", 0, saved);
  const parts = [...replicated.state.snapshot()];
  const restoreId = "night";
  const advance = (restoredAt: number) =>
    advanceCursor(store, "a", 0, { ...saved, cursor: "day", restoredAt });
  await replicated.change("begin", { beginRestore: { restoreId } });
  await rejection(advance(0), Code.Unavailable);
  for (const [part, data] of parts.entries()) {
    await replicated.change("send", { restorePart: { restoreId, part, data } });
  }
  const finishRestore = { restoreId, parts: parts.length };
  await replicated.change("finish", { finishRestore });
  assertEquals(await advance(0), false);
  assertEquals((await store.load("a", 0))?.cursor, "night");
  assertEquals(await advance(await store.restoredAt()), true);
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
