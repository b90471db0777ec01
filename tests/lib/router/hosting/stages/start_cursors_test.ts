import { assertEquals } from "@std/assert";
import { checkpointOf } from "../../../../../lib/sdk/cursors/cursor_store.ts";
import {
  startCheckpoint,
  storedCursor,
} from "../../../../../lib/router/hosting/stages/start_cursors.ts";
import { commitOffsets } from "../../../../../lib/core/cluster/consensus/offset_changes.ts";
import { StateCluster } from "../../../../fixtures/state/state_cluster.ts";

Deno.test("a start cursor counts from its reset on, and survives a late save and an unfinished reset", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1), { state } = replicated;
  const sourceId = "p/in", reserved = 7n;
  const stored = () => storedCursor(state, sourceId, 0)!;
  const save = (cursor: string, epoch: number) =>
    replicated.change("save", {
      saveCheckpoint: checkpointOf(sourceId, 0, { cursor, reserved, epoch }),
    });
  const prepare = (next: string) =>
    replicated.change("prepare", {
      saveCheckpoint: startCheckpoint(state, sourceId, 0, next),
    });
  await commitOffsets(replicated, [{ sourceId, partition: 0, offset: 1n }]);
  await save("900", 0);
  await prepare("500");
  assertEquals(stored().cursor, "900");

  await replicated.change("reset", { resetOffsets: { sourceId } });
  const { epoch } = state.position(sourceId, 0)!;
  await save("950", 0);
  await prepare("700");
  assertEquals(stored(), { cursor: "500", reserved, epoch });
  await save("510", epoch);
  assertEquals(stored().cursor, "510");
});
