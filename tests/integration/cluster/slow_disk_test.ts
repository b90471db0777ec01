/**
 * Goal: pipelines deliver while one disk or all disks are slow, and the operator learns of it. Method: three routers in
 * their own processes, whose flushes take 8 s. Each router names itself in its requests to the target.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { ctl } from "../../fixtures/process/ctl.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { SlowDisks } from "../../fixtures/process/slow_disks.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  RouterCluster,
  type RouterNode,
} from "../../fixtures/routers/router_cluster.ts";
import { until, type UntilOptions } from "../../fixtures/time/until.ts";

const pipelines = ["a", "b", "c", "d", "e", "f"];
/**
 * A cursor needs up to four flushes, and a checkpoint of SQLite adds three. A disk that flushes twice as often while
 * no record arrives makes no progress.
 */
const flushesPerRecordMax = 2 * 7;

async function page(node: RouterNode, path: string): Promise<string> {
  return await (await fetch(await node.dashboard() + path)).text();
}

async function leaderOf(nodes: RouterNode[]): Promise<RouterNode | undefined> {
  for (const node of nodes) {
    if (/^conveyor_leads\S* 1$/m.test(await page(node, "metrics"))) return node;
  }
}

async function problemsAt({ url }: RouterNode): Promise<string> {
  return (await ctl(["problems", "--router", url])).stdout;
}

testOrSkip(
  Deno.build.os === "linux" ? undefined : "it needs Linux",
  "a cluster gets over a leader with a slow disk, and works on if all disks are slow",
  () =>
    inFolder(async (folder) => {
      const got: { pipeline: string; router: number; n: number }[] = [];
      await using target = Deno.serve({
        hostname: "127.0.0.1",
        port: 0,
        onListen() {},
      }, async (request) => {
        const { n } = await request.json();
        const pipeline = new URL(request.url).pathname.slice(1);
        got.push({
          pipeline,
          router: Number(request.headers.get("router")),
          n,
        });
        return new Response();
      });
      /** Waits until these routers have delivered `count` more records of each pipeline, and each router has had a part. */
      function deliveredBy(
        nodes: RouterNode[],
        count: number,
        wait: UntilOptions = {},
      ): Promise<void> {
        const from = got.length;
        const ids = nodes.map(({ id }) => id);
        return until(() => {
          const own = got.slice(from).filter(({ router }) =>
            ids.includes(router)
          );
          return ids.every((id) => own.some(({ router }) => router === id)) &&
            pipelines.every((id) =>
              own.filter(({ pipeline }) => pipeline === id).length >= count
            );
        }, wait);
      }
      const disks = new SlowDisks(folder);
      await using cluster = await RouterCluster.start(
        3,
        (id) => ({ env: { ...disks.env(id), ROUTER: `${id}` } }),
        // An election among slow disks takes minutes, so a busy machine must not cause one.
        [
          "--http-addr",
          "127.0.0.1:0",
          "--election-timeout-ms",
          "2000",
          "--lease-ms",
          "6000",
        ],
      );
      const { nodes } = cluster;
      for (const id of pipelines) {
        await cluster.apply(`id: ${id}
enabled: true
stages:
  - { id: in, connector: { generate: { rate: 2 } } }
  - id: out
    connector:
      http:
        url: http://127.0.0.1:${target.addr.port}/${id}
        headers: { router: "\${env:ROUTER}" }
edges: [in -> out]
`);
      }
      await deliveredBy(nodes, 2);

      const slow = (await leaderOf(nodes))!;
      const others = nodes.filter((node) => node !== slow);
      disks.slow(slow.id);
      await deliveredBy(others, 6);
      const leader = (await leaderOf(others))!;
      assertStringIncludes(
        await page(slow, "readyz"),
        "disk of the router is slow",
      );
      for (const node of nodes) {
        assertStringIncludes(
          await problemsAt(node),
          `The disk of router ${slow.id} takes`,
        );
      }

      disks.repair(slow.id);
      await deliveredBy(nodes, 2);
      await until(async () =>
        !(await page(leader, "metrics")).includes("disk_slow")
      );
      await deliveredBy(nodes, 6);

      for (const { id } of nodes) disks.slow(id);
      for (const node of nodes) {
        await until(async () =>
          (await page(node, "metrics")).includes("disk_slow")
        );
      }
      // The sources wait for their cursors by now. Each stored cursor lets about five records pass.
      const from = got.length;
      let last = { arrived: 0, flushes: disks.flushes(leader.id) };
      await deliveredBy(nodes, 6, {
        progress() {
          // Only the awaited records count, so that one pipeline cannot hide the standstill of another.
          const arrived =
            pipelines.flatMap((id) =>
              got.slice(from).filter(({ pipeline }) => pipeline === id).slice(
                0,
                6,
              )
            ).length;
          const flushes = disks.flushes(leader.id);
          if (arrived > last.arrived) {
            last = { arrived, flushes };
          }
          return arrived +
            Math.min(flushes, last.flushes + flushesPerRecordMax);
        },
      });
      const lines = others.flatMap(({ process }) => process.lines);
      assertEquals(
        lines.filter((line) => line.includes("Handing the lead over")),
        [],
      );
      for (const node of nodes) {
        assertEquals(await page(node, "readyz"), "ready\n");
      }
      for (const [id, own] of Map.groupBy(got, ({ pipeline }) => pipeline)) {
        const numbers = new Set(own.map(({ n }) => n));
        assertEquals(numbers.size, Math.max(...numbers), `${id} lacks records`);
      }
    }),
);
