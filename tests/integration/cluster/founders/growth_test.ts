/**
 * Goal: the steps that the manual gives for a cluster with founders work. Method: routers as processes. No
 * leak checks: grpc-js may still dial a router that is gone.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { exitCodes } from "../../../../lib/base/exit_codes.ts";
import { ctl } from "../../../fixtures/process/ctl.ts";
import { ServerProcess } from "../../../fixtures/process/server_process.ts";
import { chainOf, on } from "../../../fixtures/routers/chains.ts";
import { Pods } from "../../../fixtures/routers/pods.ts";
import { until } from "../../../fixtures/time/until.ts";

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

Deno.test({
  name: "a cluster turns TLS on and off, if all its routers restart together",
  sanitizeOps: false,
  sanitizeResources: false,
}, async () => {
  await using pods = new Pods(3);
  const files = "tests/fixtures/net/tls/address";
  const ca = ["--tls-ca", `${files}.pem`];
  const tls = ["--tls-cert", `${files}.pem`, "--tls-key", `${files}.key`];
  await pods.start(1, 2, 3);
  for (const scheme of ["https", "http"]) {
    const flags = scheme === "https" ? [...ca, ...tls] : [];
    for (const pod of pods.all) await pod.kill();
    for (const pod of pods.all) pod.start({}, flags);
    const url = pods.pod(1).url.replace("http", scheme);
    await until(async () => {
      const { stdout } = await ctl(
        ["nodes", "--router", url, ...flags.slice(0, ca.length)],
      );
      return pods.all.every(({ id, raft }) =>
        new RegExp(`^${id} +${scheme}://${raft} `, "m").test(stdout)
      );
    }, 500);
  }
});
