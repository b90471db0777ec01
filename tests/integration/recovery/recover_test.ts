/**
 * Goal: one command brings back a cluster that has lost its majority, and the old members stay out.
 * Method: three routers as processes. The survivor waits in its start, with its gRPC port closed.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  assertKnows,
  assertRecovers,
  assertShutOut,
  membersAt,
  test,
  threeWithOrders,
} from "../../fixtures/routers/recovery.ts";
import { until } from "../../fixtures/time/until.ts";

test("recover makes a cluster of a router that waits for a majority, and old disks never form a second one", async () => {
  await using cluster = await threeWithOrders();
  const [one, two, survivor] = cluster.nodes;
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  await survivor.start().line("Waiting for a majority");
  const said = await assertRecovers(survivor);
  assertStringIncludes(said, "Pipelines: orders\n");
  assertStringIncludes(said, `node 1 at http://${one.raft} does not answer`);
  await survivor.ready();
  await assertKnows(survivor, "orders");
  for (const old of [one, two]) old.start();
  for (const old of [one, two]) await assertShutOut(old);
  assertEquals(await membersAt(survivor), ["3 leader"]);
  await survivor.kill();
  for (const old of [one, two]) old.start();
  const log = () => one.process.lines.join();
  await until(() => /was removed|is ready/.test(log()));
  assertStringIncludes(log(), "was removed");
  for (const old of [one, two]) await assertShutOut(old);
});
