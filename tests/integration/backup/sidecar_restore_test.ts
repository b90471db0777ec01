/**
 * Goal: a restore takes back a source that a sidecar pulls, also if its records wait for a sink.
 * Method: one sink is down at the restore, and one is healthy. Both keep each repeat.
 */
import { assertEquals } from "@std/assert";
import { CheckpointClient, Sidecar } from "@conveyor/grpc";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { TwoSinks, upTo } from "../../fixtures/routers/two_sinks.ts";
import { ServedLog } from "../../fixtures/services/served_log.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("a sidecar sends again what came after the backup, while records wait", async () => {
  await using router = await EmbeddedRouter.start();
  await using shop = await TwoSinks.start(router, "shop");
  await using checkpoints = await CheckpointClient.connect(router.url);
  const run = async (line: string) => {
    const { code, stderr } = await router.ctl(...line.split(" "));
    assertEquals(code, 0, stderr);
  };
  const next = async () => (await checkpoints.resumePositions("log")).get(0);
  const url = await new ServedLog().serve(shop);
  await using sidecar = new Sidecar({
    sidecarId: "pod",
    routers: router.url,
    grpcAddr: "127.0.0.1:0",
    services: [
      { name: "log", type: "source", url },
      { name: "mail", type: "sink", url: shop.mail.url },
      { name: "book", type: "sink", url: shop.book.url },
    ],
  });
  await router.apply(JSON.stringify({
    id: "shop",
    enabled: true,
    stages: [
      { id: "in", source: "log" },
      { id: "mail", sink: "mail" },
      { id: "book", sink: "book" },
    ],
    edges: ["in -> mail", "in -> book"],
  }));
  await sidecar.start();
  shop.put(2);
  await until(async () => await next() === 3n);
  await run("backup create night");
  shop.put(3);
  await shop.mended(5);
  shop.book.isDown = true;
  shop.put(2);
  await until(() => shop.book.refusals > 0 && shop.mail.got.includes(7));
  await run("backup restore night");
  // A sidecar that has not heard of the restore cannot raise the offset.
  const late = { offset: 7n, hold: undefined, epoch: 0, restoredAt: 0 };
  assertEquals(await checkpoints.commitPosition("log", 0, late), false);
  await until(() => shop.mail.got.length > 7);
  shop.put(1);
  const wanted = [...upTo(7), ...upTo(8).slice(2)];
  assertEquals(await shop.mended(8), [wanted, wanted]);
  await until(async () => await next() === 9n);
});
