/**
 * Goal: with founders, `recover` is the only step after a lost majority. Method: routers as the pods
 * of a StatefulSet, with tokens, whose volumes go and return.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { ctl } from "../../fixtures/process/ctl.ts";
import { Pods } from "../../fixtures/routers/pods.ts";
import {
  assertKnows,
  assertRecovers,
  assertRefused,
  pipelineNamed,
  test,
} from "../../fixtures/routers/recovery.ts";
import { until } from "../../fixtures/time/until.ts";

async function untilLeaderless(pods: Pods, number: number): Promise<void> {
  await until(async () => /no leader/.test(await pods.readiness(number)));
}

async function idsAt(pods: Pods, number: number): Promise<string> {
  return (await pods.nodes(number))
    .filter(({ healthy, role }) => healthy && !/learner/i.test(role))
    .map(({ node_id }) => node_id).join();
}

test("after two lost volumes the empty pods join the survivor, and so do the old volumes when they return", async () => {
  await using pods = new Pods(3);
  await pods.start(1, 2, 3);
  await pods.apply(3, pipelineNamed("orders"));
  await assertKnows(pods.pod(3), "orders");
  const returns = await Promise.all([1, 2].map((it) => pods.loseVolume(it)));
  for (const number of [1, 2]) pods.pod(number).start();
  await untilLeaderless(pods, 1);
  await assertRefused(pods.pod(1), "has no cluster");
  await untilLeaderless(pods, 3);
  await assertRecovers(pods.pod(3));
  await until(async () => await idsAt(pods, 3) === "3,1001,1002");
  await pods.apply(3, pipelineNamed("after"));

  await returns[0]!();
  await pods.start(1);
  await pods.pod(1).process.line("recovered without this node");
  await until(async () => /^3,100[12],1003$/.test(await idsAt(pods, 3)));
  await assertKnows(pods.pod(1), "after");
  const log = pods.all.flatMap(({ process }) => process.lines).join("\n");
  assert(!log.includes("another history"), log);
});

test("a learner survives all founders, and they join it", async () => {
  await using pods = new Pods(4);
  await pods.start(1, 2, 3, 4);
  await pods.apply(4, pipelineNamed("orders"));
  await assertKnows(pods.pod(4), "orders");
  await Promise.all([1, 2, 3].map((number) => pods.loseVolume(number)));
  await untilLeaderless(pods, 4);
  await assertRecovers(pods.pod(4));
  await pods.start(1, 2, 3);
  await until(async () => await idsAt(pods, 4) === "1001,1002,1003");
  await assertKnows(pods.pod(1), "orders");
});

test("with tokens, a stopped directory needs one to ask the others, and a running router needs none", async () => {
  const folder = await Deno.makeTempDir(), tokens = `${folder}/tokens`;
  await using removal = new AsyncDisposableStack();
  removal.defer(() => Deno.remove(folder, { recursive: true }));
  const words = ["token", "create", "n", "--role", "node", "--tokens-file"];
  const { stdout: token } = await ctl([...words, tokens]);
  await Deno.writeTextFile(`${folder}/node`, token);
  await using pods = new Pods(3, [
    ...["--tokens-file", tokens, "--node-token-file", `${folder}/node`],
  ]);
  await pods.start(1, 2, 3);
  await pods.pod(1).kill();
  await assertRefused(pods.pod(1), "give --bearer-token");
  const { code, stderr } = await ctl([
    ...["recover", "--yes", "--data-dir", pods.pod(1).dataDir],
    ...["--bearer-token", token.trim()],
  ]);
  assertStringIncludes(stderr, "the cluster has a leader");
  assertEquals(code, 78);
  await Promise.all([1, 2].map((number) => pods.loseVolume(number)));
  for (const number of [1, 2]) pods.pod(number).start();
  await untilLeaderless(pods, 1);
  await untilLeaderless(pods, 3);
  await assertRecovers(pods.pod(3));
  for (const number of [1, 2]) await pods.pod(number).ready();
});
