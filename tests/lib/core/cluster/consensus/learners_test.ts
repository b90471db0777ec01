/** What learners cost the leader, and how long their own calls take, on virtual time. */
import { assertEquals, assertLess } from "@std/assert";
import { QuietCluster } from "../../../../simulation/quiet_cluster.ts";

Deno.test("a learner gets a few messages for many writes and reads, and all entries", async () => {
  const cluster = await QuietCluster.start(3, 1);
  const { received } = cluster.network;
  received.clear();
  const untilMs = cluster.world.nowMs + 500;
  while (cluster.world.nowMs < untilMs) {
    await cluster.finish(cluster.write(1));
    await cluster.finish(cluster.up(2).metadata.read());
  }
  assertLess(100, received.get(3)!);
  // A heartbeat and a batch in each 100 ms.
  assertLess(received.get(4)!, 13);
  await cluster.pass(210);
  assertEquals(cluster.up(4).machine.digest, cluster.up(1).machine.digest);
});

Deno.test("a write and a read at a learner wait for no heartbeat", async () => {
  const cluster = await QuietCluster.start(3, 1);
  const { metadata } = cluster.up(4);
  for (let round = 0; round < 10; round++) {
    assertLess(await cluster.finish(cluster.write(4)), 35);
    await cluster.finish(cluster.write(1));
    assertLess(await cluster.finish(metadata.read()), 35);
    assertEquals(metadata.appliedIndex, cluster.up(1).metadata.appliedIndex);
  }
});
