/**
 * Goal: the steps that the manual gives for a cluster with founders work. Method: routers as processes. No
 * leak checks: grpc-js may still dial a router that is gone.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { exitCodes } from "../../../lib/base/exit_codes.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import { Pods } from "../../fixtures/routers/pods.ts";

Deno.test({
  name:
    "a router that ran alone becomes a founder, and a removed router joins at its next start",
  sanitizeOps: false,
  sanitizeResources: false,
}, async () => {
  await using pods = new Pods(4);
  const { url, dataDir } = pods.pod(2);
  {
    await using alone = new ServerProcess([
      ...["--listen-addr", new URL(url).host, "--http-addr", "off"],
      ...["--data-dir", dataDir],
    ]);
    await alone.url();
    await pods.apply(2, chainOf("orders", [{ source: "shop" }, on("log", {})]));
  }
  await pods.start(2, 3);
  await pods.start(1);
  await pods.start(4);
  await pods.hasMembers(4, "1@2 3@3 4@1 5@4-");
  assertMatch(await pods.ctl(4, "status"), /orders/);

  const promoted = await ctl(["nodes", "promote", "5", "--router", url]);
  assertMatch(promoted.stderr, /must be among "--founders"/);
  await pods.ctl(1, "nodes", "remove", "5");
  const { process } = pods.pod(4);
  assertEquals(await process.ended(), exitCodes.unavailable);
  await process.line("start the router again");
  await pods.start(4);
  await pods.hasMembers(4, "1@2 3@3 4@1 6@4-");

  // The step for a damaged store.
  await pods.pod(3).kill();
  await Deno.remove(`${pods.pod(3).dataDir}/raft.kv`);
  await pods.start(3);
  await pods.hasMembers(3, "1@2 4@1 6@4- 7@3");
});
