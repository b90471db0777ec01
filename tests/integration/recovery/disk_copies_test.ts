/**
 * Goal: a router whose history has lost joins again and reports its changes, and a copy stops beside its
 * original. Method: routers as processes, whose directories are copied. Each advice of a message is followed.
 */
import { cpSync, rmSync } from "node:fs";
import {
  assert,
  assertEquals,
  assertMatch,
  assertStringIncludes,
} from "@std/assert";
import { Pods } from "../../fixtures/routers/pods.ts";
import {
  ask,
  assertKnows,
  assertRecovers,
  pipelineNamed,
  test,
  threeWithOrders,
} from "../../fixtures/routers/recovery.ts";
import type { RouterNode } from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";

function copy(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true });
  cpSync(from, to, { recursive: true });
}

async function killAll(nodes: readonly RouterNode[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.kill()));
}

test("a fixed member joins two restored ones, and its lost pipeline is a gap with a file", async () => {
  await using cluster = await threeWithOrders();
  const { nodes } = cluster, [one, two, survivor] = nodes;
  await killAll(nodes);
  for (const { dataDir } of [one, two]) copy(dataDir, `${dataDir}-old`);
  await cluster.restart(nodes, {});
  await cluster.apply(pipelineNamed("later"));
  await assertKnows(survivor, "later");
  const fourth = cluster.newcomer(4);
  await fourth.start().line("Node has its vote");
  await fourth.ready();
  await assertKnows(fourth, "later");
  await killAll(nodes);
  for (const { dataDir } of [one, two]) copy(`${dataDir}-old`, dataDir);
  await cluster.restart([one, two], {});
  await cluster.restart([survivor], {});
  const gaps = async () =>
    JSON.parse((await ask(one, "gaps", "-o", "json")).stdout);
  const [gap, ...more] = await gaps();
  assertMatch(gap.what, /undone the creation of pipeline "later"/);
  assertEquals(more, []);
  assert((await ask(survivor, "status", "later")).code !== 0);
  await ask(
    one,
    "apply",
    "-f",
    /apply (\S+) of router 3/.exec(gap.way_out)![1]!,
  );
  await assertKnows(survivor, "later");
  await ask(one, "gaps", "accept", "orders");
  assertEquals(await gaps(), []);

  // One older disk only catches up.
  await two.kill();
  copy(`${two.dataDir}-old`, two.dataDir);
  await cluster.restart([two], {});
  await assertKnows(two, "later");
  assertEquals(
    two.process.lines.filter((line) => /ERROR|history/.test(line)),
    [],
  );

  // The restored routers have never heard of this member. Its lost pipeline is back already.
  await fourth.start().line("Node has its vote");
  await fourth.ready();
  assertEquals(await gaps(), []);
});

test("a copy stops beside its original, moves when that is gone, and begins a drill's cluster", async () => {
  await using pods = new Pods(4), drill = new Pods(3);
  const [original, clone] = [pods.pod(3), pods.pod(4)];
  await pods.start(1, 2, 3);
  await pods.apply(3, pipelineNamed("orders"));
  await original.kill();
  for (const { dataDir } of [clone, drill.pod(1)]) {
    copy(original.dataDir, dataDir);
  }
  await pods.start(3);
  for (let start = 0; start < 2; start++) {
    await clone.start().line("it is a copy of node 3");
    assertEquals(await clone.process.ended(), 78);
    await original.kill();
  }
  await Deno.remove(`${clone.dataDir}/copy`);
  clone.start();
  await until(async () => (await pods.readiness(4)).includes("may be a copy"));
  await clone.ready();
  await pods.hasMembers(1, "1@1 2@2 3@4");

  await killAll(pods.all);
  await assertRecovers(drill.pod(1));
  await drill.start(1, 2, 3);
  assertStringIncludes(await drill.ctl(2, "status"), "orders");

  // The original returns beside the drill.
  await pods.start(1, 2, 4);
  const drillLog = () =>
    drill.all.flatMap(({ process }) => process.lines).join();
  await until(() => drillLog().includes("was recovered from a copy"));
  await pods.hasMembers(1, "1@1 2@2 3@4");
});
