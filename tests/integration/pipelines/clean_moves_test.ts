/** Partitions move between routers without a crash, while their records wait for one sink. */
import { assertEquals } from "@std/assert";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { TwoSinks, upTo } from "../../fixtures/routers/two_sinks.ts";
import { until } from "../../fixtures/time/until.ts";

const options = { deno: onLoopback };

Deno.test("a rolling restart repeats nothing beside a sink that is down", async () => {
  // A lost lease may repeat records, so the leases outlast a busy machine.
  const flags = ["--drain-timeout-ms", "500", "--lease-ms", "30000"];
  await using cluster = await RouterCluster.start(3, options, flags);
  await using shop = await TwoSinks.start(cluster, "shop");
  const template = '{"n":{{n}}}';
  let count = 0;
  const sendMore = async () => {
    count += 50;
    await shop.apply({
      connector: { generate: { count, rate: 1e4, template } },
    });
    await shop.mail.gets(count);
  };
  shop.book.isDown = true;
  await sendMore();
  const logs = (text: string) =>
    cluster.nodes.some(({ process }) =>
      process.lines.some((line) => line.includes(text))
    );
  for (const node of cluster.nodes) {
    const { lines } = node.process;
    await node.stop();
    await sendMore();
    node.start(options);
    await node.ready();
    if (!lines.some((line) => line.includes("Drain timeout"))) continue;
    // The partition moves back to its owner.
    await until(() => logs("Records withdrawn"));
    break;
  }
  await sendMore();
  assertEquals(await shop.mended(count), [upTo(count), upTo(count)]);
});
