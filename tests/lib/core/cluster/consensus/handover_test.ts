/** The leader stops while a client writes, on virtual time. No write may wait for a timeout or a heartbeat. */
import { assert, assertEquals, assertLess } from "@std/assert";
import { QuietCluster } from "../../../../simulation/quiet_cluster.ts";

/** Less than the interval of heartbeats. */
const writeMsMax = 70;

Deno.test("leave() holds no write for long, also at a learner", async () => {
  for (const writer of [2, 3, 4]) {
    const cluster = await QuietCluster.start(3, 1);
    assertLess(await cluster.longestWrite(writer, cluster.stop(1)), writeMsMax);
  }
});

Deno.test("leave() keeps the lead until the third voter has caught up", async () => {
  const cluster = await QuietCluster.start(3);
  cluster.node(3).disk.stalledUntilMs = cluster.world.nowMs + 400;
  await cluster.finish(cluster.write(1));
  assertLess(await cluster.longestWrite(2, cluster.stop(1)), writeMsMax);
});

Deno.test("leave() resolves only when the next leader has committed", async () => {
  const cluster = await QuietCluster.start(3);
  cluster.node(3).disk.stalledUntilMs = cluster.world.nowMs + 400;
  const { commit } = cluster.up(2).metadata.status();
  assertLess(await cluster.finish(cluster.stop(1)), writeMsMax);
  assertEquals(cluster.up(2).metadata.status().commit, commit + 1);
});

Deno.test("leave() asks again at once if the successor has missed the request", async () => {
  const cluster = await QuietCluster.start(3);
  const { peer } = cluster.up(2), receive = peer.receive.bind(peer);
  let missed = 0;
  peer.receive = (messages) =>
    messages[0]!.type === "MsgTimeoutNow" && missed++ === 0 ||
    receive(messages);
  assertLess(await cluster.finish(cluster.stop(1)), writeMsMax);
  assert(missed > 1);
});

Deno.test("leave() chooses another successor if the first one has just ended", async () => {
  const cluster = await QuietCluster.start(5);
  cluster.node(2).crash();
  assertLess(await cluster.finish(cluster.stop(1)), writeMsMax);
  assertLess(await cluster.finish(cluster.write(4)), writeMsMax);
});

Deno.test("leave() does not wait for voters that have ended", async () => {
  const cluster = await QuietCluster.start(3);
  for (const id of [2, 3]) cluster.node(id).crash();
  assertLess(await cluster.finish(cluster.stop(1)), writeMsMax);
});

Deno.test("learners that are slow, suspended or gone delay neither writes nor the handover", async () => {
  const cluster = await QuietCluster.start(3, 3);
  cluster.node(4).disk.stalledUntilMs = cluster.world.nowMs + 60_000;
  cluster.node(5).process!.pause();
  cluster.node(6).crash();
  assertLess(await cluster.longestWrite(2, cluster.world.sleep(200)), 35);
  const beganMs = cluster.world.nowMs;
  assertLess(await cluster.longestWrite(2, cluster.stop(1)), writeMsMax);
  assertLess(cluster.world.nowMs - beganMs, 100);
});

Deno.test("transferLeader() to a voter that has ended holds no write for long", async () => {
  const cluster = await QuietCluster.start(3);
  cluster.node(2).crash();
  const handed = cluster.up(1).metadata.transferLeader(2, 200);
  assertLess(await cluster.longestWrite(1, handed), 150);
  assertEquals(await handed, false);
});
