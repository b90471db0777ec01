/**
 * Goal: a cluster with founders is founded once, and heals and scales without a command. Method: routers as
 * processes, whose directories are lost and come back. No leak checks: grpc-js may still dial a router that is gone.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { SourceClient } from "@conveyor/grpc";
import { ctl } from "../../../fixtures/process/ctl.ts";
import { chainOf, on } from "../../../fixtures/routers/chains.ts";
import { Pods } from "../../../fixtures/routers/pods.ts";
import { until } from "../../../fixtures/time/until.ts";

Deno.test({
  name: "a cluster is founded once, and its routers come and go by themselves",
  sanitizeOps: false,
  sanitizeResources: false,
}, async () => {
  await using pods = new Pods(4);
  const says = (number: number, text: string) =>
    until(async () => (await pods.readiness(number)).includes(text));
  const path = `${pods.folder}/out.jsonl`, sent: string[] = [];
  const push = async (number: number): Promise<void> => {
    await using source = await SourceClient.connect(
      pods.pod(number).url,
      "people",
    );
    const text = JSON.stringify({ n: sent.length });
    const id = { partition: sent.length, sequenceNumber: 1n };
    await source.push([{ id, payload: new TextEncoder().encode(text) }]);
    sent.push(text);
  };

  // Two of three founders begin nothing.
  for (const number of [1, 2]) pods.pod(number).start();
  await says(1, `founder at http://${pods.pod(3).raft} must answer`);
  pods.pod(3).start();
  for (const number of [1, 2, 3]) await pods.pod(number).ready();
  await pods.hasMembers(1, "1@1 2@2 3@3");
  await pods.apply(
    1,
    chainOf("orders", [{ source: "people" }, on("file", { path })]),
  );

  // A fourth router works without a vote.
  await pods.start(4);
  await pods.hasMembers(4, "1@1 2@2 3@3 4@4-");
  await push(4);

  // Until it is removed, no command misses it.
  assertEquals(await pods.pod(4).stop(), 0);
  await pods.hasMembers(1, "1@1 2@2 3@3 4@4-?");
  const file = `${pods.folder}/idle.yaml`;
  await Deno.writeTextFile(
    file,
    chainOf("idle", [{ source: "idle" }, on("log", {})]),
  );
  const founders = pods.all.slice(0, 3).map(({ url }) => url).join();
  for (
    const words of [
      ["apply", "-f", file],
      ["letters", "list"],
      ["trace", "people", "1"],
      ["status"],
    ]
  ) {
    const { code, stdout, stderr } = await ctl([
      ...words,
      "--router",
      founders,
    ]);
    // Only the stopped router has seen the record, so its number is unknown.
    assertEquals(code, words[0] === "trace" ? 1 : 0, stderr);
    assert(!/router 4|4 routers/i.test(stdout + stderr), stdout + stderr);
  }

  // An empty first founder takes its member's place.
  const bringBack = await pods.loseVolume(1);
  await until(async () =>
    /stays, because it has a vote[^]*will be removed in 10 min/.test(
      await pods.ctl(2, "nodes"),
    )
  );
  await pods.start(1);
  await pods.hasMembers(1, "2@2 3@3 4@4-? 5@1");
  await push(1);
  await bringBack();

  // A directory of a removed node joins again.
  await pods.start(1);
  await pods.hasMembers(1, "2@2 3@3 4@4-? 6@1");
  await push(1);

  // Two empty founders begin no second cluster.
  await pods.pod(3).kill();
  await pods.loseVolume(1);
  const bringSecondBack = await pods.loseVolume(2);
  const removesSoon = ["--remove-after-ms", "5000"];
  for (const number of [1, 2]) pods.pod(number).start({}, removesSoon);
  await says(1, "must answer, because it may have the cluster's data");
  pods.pod(3).start({}, removesSoon);
  await says(1, "conveyor recover");
  assert(await pods.readiness(3) !== "ready\n");
  await bringSecondBack();
  pods.pod(2).start({}, removesSoon);
  await pods.pod(1).ready();
  assertMatch(await pods.ctl(1, "status"), /orders/);
  await push(1);

  // The leader removes the router that was scaled away.
  await until(async () => {
    const nodes = await pods.nodes(1);
    return nodes.length === 3 && nodes.every(({ node_id }) => node_id !== "4");
  });
  assertEquals((await Deno.readTextFile(path)).trimEnd().split("\n"), sent);
});
