import { assertEquals } from "@std/assert";
import { commitOffsets } from "../../../../../lib/core/cluster/consensus/offset_changes.ts";
import { StateCluster } from "../../../../fixtures/state/state_cluster.ts";

const hold = { first: 101n, last: 200n };
const place = { sourceId: "a", partition: 0 };

Deno.test("commitOffsets() commits offsets with their holds, and returns the outcome of each", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const { state } = replicated;
  const other = { sourceId: "b", partition: 3 };
  assertEquals(
    await commitOffsets(replicated, [
      { ...other, offset: undefined, hold, epoch: 0 },
      { ...place, offset: 100n, hold, epoch: 0 },
    ]),
    ["committed", "committed"],
  );
  assertEquals(state.position("a", 0), { offset: 100n, hold, epoch: 0 });
  assertEquals(state.position("b", 3), { offset: undefined, hold, epoch: 0 });
  // A caller without holds and epochs raises only the offset.
  await replicated.change("reset", { resetOffsets: { sourceId: "b" } });
  assertEquals(
    await commitOffsets(replicated, [
      { ...other, offset: 7n },
      { ...place, offset: 99n, epoch: 0 },
    ]),
    ["committed", "lower"],
  );
  assertEquals(
    await commitOffsets(replicated, [{ ...other, offset: 8n, epoch: 0 }]),
    ["lower"],
  );
  assertEquals(state.position("b", 3)?.offset, 7n);
  assertEquals(state.position("a", 0)?.hold, undefined);
});
