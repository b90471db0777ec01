import { assertEquals, assertRejects } from "@std/assert";
import { commitOffsets } from "../../../../../lib/core/cluster/consensus/offset_changes.ts";
import {
  erasIn,
  erasKey,
  withNextEras,
} from "../../../../../lib/router/hosting/stages/stored_eras.ts";
import { StateCluster } from "../../../../fixtures/state/state_cluster.ts";

Deno.test("a planned era begins with its reset, also if the router that has planned it is gone", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1), { state } = replicated;
  const key = erasKey("p", "once"), { signal } = new AbortController();
  const numbers = () => erasIn(state, key).map(({ number }) => number);
  const plan = (source: string) =>
    assertRejects(() =>
      withNextEras(
        replicated,
        new Map([[key, { source, sourceIds: [source] }]]),
        signal,
        () => Promise.reject(new Error("gone")),
      )
    );
  const reset = async (sourceId: string) => {
    await commitOffsets(replicated, [{ sourceId, partition: 0, offset: 1n }]);
    await replicated.change("reset", { resetOffsets: { sourceId } });
    return state.position(sourceId, 0)!.epoch;
  };
  await reset("api");
  await Promise.all([plan("api"), plan("file")]);
  assertEquals(numbers(), [0]);
  const first = await reset("file");
  assertEquals(numbers(), [0, first]);
  const second = await reset("api");
  assertEquals(numbers(), [0, first, second]);
});
