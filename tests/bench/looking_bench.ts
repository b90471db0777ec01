// deno-lint-ignore-file no-console -- it reports on the console
/**
 * What it costs to look at a router: five browsers on the dashboard, `ctl status` of 10,000 pipelines, and the offsets
 * of a million partitions. Exits with 1 if a figure is above its bar.
 *
 * `deno task bench looking`
 */
import { assert, assertEquals } from "@std/assert";
import { AdminClient } from "@conveyor/grpc";
import { pause } from "../../lib/base/pause.ts";
import { Channel } from "../../lib/core/net/channel.ts";
import { RpcServer } from "../../lib/core/net/rpc/server.ts";
import { CheckpointHandler } from "../../lib/router/handlers/checkpoint/checkpoint_handler.ts";
import { rawCodec } from "../../proto/service.ts";
import { checkpointService } from "../../proto/services.ts";
import { pipelineConfig } from "../fixtures/flow/pipelines.ts";
import { ctlProcess, withRouter } from "../fixtures/process/ctl.ts";
import {
  browserMissing,
  launchBrowser,
  openPage,
} from "../fixtures/routers/browser.ts";
import { dashboardLink } from "../fixtures/routers/dashboard_login.ts";
import { RouterCluster } from "../fixtures/routers/router_cluster.ts";
import { markup, Shop } from "../fixtures/routers/shop.ts";
import {
  committedFlow,
  StateCluster,
} from "../fixtures/state/state_cluster.ts";
import { cpuMsOf } from "./process_usage.ts";

function report(what: string, value: number, unit: string, bar: number): void {
  console.log(`${what}: ${value.toFixed(1)} ${unit} (bar ${bar})`);
  if (value > bar) Deno.exitCode = 1;
}

/** The lowest of three results. Other load can only make them higher. */
async function leastOf(measure: () => Promise<number>): Promise<number> {
  return Math.min(await measure(), await measure(), await measure());
}

async function browsers(): Promise<void> {
  await using cluster = await RouterCluster.start(3, {}, [
    "--http-addr",
    "127.0.0.1:0",
  ]);
  await using shop = await Shop.open(cluster.urls);
  for (const { id } of cluster.nodes) {
    await shop.push(id, 100, { recordType: "paid" });
    await shop.push(id, 1, { payload: markup });
  }
  const node = cluster.nodes[0]!;
  const percent = async (): Promise<number> => {
    const beforeMs = cpuMsOf(node.process.pid);
    await pause(10_000);
    return (cpuMsOf(node.process.pid) - beforeMs) / 100;
  };
  await using browser = await launchBrowser();
  for (
    const view of [
      "",
      "pipeline&pipeline=orders",
      "letters",
      "services",
      "nodes",
    ]
  ) {
    const { page } = await openPage(
      browser,
      `${await dashboardLink(node.url)}#view=${view}`,
    );
    await page.getByText("live · router").waitFor();
  }
  const watched = await leastOf(percent);
  await browser.close();
  // A router gets cheaper as its code is compiled. In this order, that cannot hide the browsers.
  const alone = await leastOf(percent);
  const more = watched - alone;
  report(
    `five browsers, on top of ${alone} % without them`,
    more,
    "% of a core",
    2,
  );
}

function status(): Promise<void> {
  return withRouter({}, async (_run, _folder, url) => {
    await using admin = await AdminClient.connect(url);
    for (let first = 0; first < 10_000; first += 100) {
      await Promise.all(
        Array.from(
          { length: 100 },
          (_, n) =>
            admin.createPipeline(pipelineConfig({ id: `p${first + n}` })),
        ),
      );
    }
    const ms = await leastOf(async () => {
      const startMs = performance.now();
      const { stdout } = await ctlProcess(["status", "--router", url]);
      assertEquals(stdout.trim().split("\n").length, 20_001);
      return performance.now() - startMs;
    });
    report("ctl status of 10,000 pipelines", ms / 1_000, "s", 2);
  });
}

/** The client runs in the same process, so the pause includes its work. */
async function offsets(): Promise<void> {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  for (let first = 0; first < 1e6; first += 10_000) {
    const partitions = Array.from({ length: 10_000 }, (_, n) => first + n);
    const source = {
      sourceId: "s",
      partitions,
      offsets: partitions.map(BigInt),
    };
    await replicated.change("commit", { commitOffsets: { sources: [source] } });
  }
  const server = new RpcServer({}, console.error).add(
    checkpointService,
    new CheckpointHandler(replicated, committedFlow),
  );
  const channel = await Channel.connect(
    `http://${await server.listen("127.0.0.1:0")}`,
  );
  const method = {
    ...checkpointService.methods.getSourceOffset,
    response: rawCodec,
  };
  const pauseMs = await leastOf(async () => {
    let [lastMs, longestMs] = [performance.now(), 0];
    const probe = setInterval(() => {
      longestMs = Math.max(longestMs, performance.now() - lastMs);
      lastMs = performance.now();
    }, 1);
    const { message } = await channel.unary(method, { sourceId: "s" });
    clearInterval(probe);
    assert(message.length > 20e6);
    return longestMs;
  });
  report(
    "longest pause for the offsets of a million partitions",
    pauseMs,
    "ms",
    50,
  );
  await channel.close();
  await server.close(0);
}

if (import.meta.main) {
  await status();
  await offsets();
  if (browserMissing) console.log(`Not measured: ${browserMissing}`);
  else await browsers();
}
