/**
 * Goal: a restore takes each source of a cluster back, also a service with numbers whose records wait for a sink.
 * Method: each pipeline has a sink that is down at the restore, and a healthy one. Both keep each repeat.
 */
import { assertEquals } from "@std/assert";
import { CheckpointClient } from "@conveyor/grpc";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { TwoSinks, upTo } from "../../fixtures/routers/two_sinks.ts";
import { ServedLog } from "../../fixtures/services/served_log.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("a restore sends again what came after the backup, while records wait on three routers", async () => {
  await using dialed = new AsyncDisposableStack();
  await using cluster = await RouterCluster.start(3, { deno: onLoopback });
  await using checkpoints = await CheckpointClient.connect(cluster.urls);
  const run = async (line: string) => {
    const { code, stdout, stderr } = await cluster.ctl(...line.split(" "));
    assertEquals(code, 0, stderr);
    return stdout;
  };
  const shops: TwoSinks[] = [];
  const start = async (id: string) => {
    shops.push(dialed.use(await TwoSinks.start(cluster, id)));
    return shops.at(-1)!;
  };
  for (const { id } of cluster.nodes) {
    const shop = await start(`file-${id}`);
    await shop.apply({ ...shop.file(), routers: [id] });
  }
  const live = new ServedLog(), away = new ServedLog();
  for (const [id, log] of Object.entries({ live, away })) {
    const shop = await start(id);
    await shop.apply({ source: { url: await log.serve(shop) } });
  }
  for (const shop of shops) shop.put(2);
  for (const shop of shops) await shop.mended(2);
  for (const { id } of shops.slice(0, 3)) {
    await until(async () =>
      /after 2 lines/.test(await run(`offsets ${id}/in`))
    );
  }
  for (const { sourceId } of [live, away]) {
    await until(async () =>
      (await checkpoints.resumePositions(sourceId)).get(0) === 3n
    );
  }
  await run("backup create night");
  for (const shop of shops) shop.put(3);
  for (const shop of shops) {
    await shop.mended(5);
    shop.book.isDown = true;
    shop.put(2);
  }
  for (const { book, mail } of shops) {
    await until(() => book.refusals > 0 && mail.got.includes(7));
  }
  away.isDown = true;
  await run("backup restore night");
  // The waiting records of this service are settled before its next pull.
  await shops.at(-1)!.mended(7);
  const { refusals } = away;
  await until(() => away.refusals > refusals + 1);
  away.isDown = false;
  for (const shop of shops) shop.put(1);
  const got: Record<string, number[][]> = {}, wanted: typeof got = {};
  for (const shop of shops) {
    await shop.mail.gets(8);
    got[shop.id] = await shop.mended(8);
    // The waiting records arrive before their resends, so no old value wins.
    wanted[shop.id] = [1, 2].map(() => [...upTo(7), ...upTo(8).slice(2)]);
  }
  assertEquals(JSON.stringify(got), JSON.stringify(wanted));
  // The offsets rise again.
  for (const { sourceId } of [live, away]) {
    await until(async () =>
      (await checkpoints.resumePositions(sourceId)).get(0) === 9n
    );
  }
});
