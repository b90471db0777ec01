/** Goal: a sink that drops repeats has each record, although a restored disk offers used numbers. Method: signals. */
import { cpSync, rmSync } from "node:fs";
import { assertEquals } from "@std/assert";
import { SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";

Deno.test("a closed client's offset survives a kill, and a restored disk loses no record with a used number", async () => {
  const rows = new Map<string, string>();
  await using sink = await serveSink(
    {
      capacity: () => ({ exactlyOnce: true }),
      write({ id, text }) {
        const key = id.idempotencyKey.toHex();
        if (!rows.has(key)) rows.set(key, text);
      },
    },
    { address: "127.0.0.1:0", signals: false },
  );
  await using router = await HostedRouter.start({ port: freePort() });
  await router.apply(`
id: shop
enabled: true
stages: [{ id: shop, source: shop }, { id: out, sink: { url: "${sink.url}" } }]
edges: [shop -> out]`);
  const offers: bigint[] = [];
  const sell = async (): Promise<void> => {
    await using source = await SourceClient.connect(router.url, "shop");
    const sequenceNumber = (await source.resumePositions()).get(0) ?? 1n;
    const text = `order-${offers.push(sequenceNumber)}`;
    await source.push([{ id: { sequenceNumber }, text }]);
  };
  const copy = (from: string, to: string) => () => {
    rmSync(`${router.folder}/${to}`, { recursive: true, force: true });
    cpSync(`${router.folder}/${from}`, `${router.folder}/${to}`, {
      recursive: true,
    });
  };

  await sell();
  await router.restart("SIGKILL", copy("data", "used"));
  await sell();
  await router.restart("SIGKILL", copy("used", "data"));
  await sell();
  assertEquals(offers, [1n, 2n, 2n]);
  assertEquals([...rows.values()], ["order-1", "order-2", "order-3"]);
});
