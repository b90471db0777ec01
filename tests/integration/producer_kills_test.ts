/** Goal: a producer is warned after a crash or a restore that can have lost an offset, and after no other restart. Method: signals. */
import { cpSync, rmSync } from "node:fs";
import { assertEquals } from "@std/assert";
import { SourceClient } from "@conveyor/grpc";
import { onWarning } from "../../lib/base/log.ts";
import { freePort } from "../fixtures/process/free_ports.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { until } from "../fixtures/time/until.ts";

const isWarning = (text: string) => text.includes("may have been used");

Deno.test("only a kill during a push, or a restored disk, makes the next producer hear of used numbers", async () => {
  await using router = await HostedRouter.start({ port: freePort() });
  await router.apply(`
id: shop
enabled: true
stages: [{ id: shop, source: shop }, { id: out, connector: log }]
edges: [shop -> out]`);
  await using stack = new AsyncDisposableStack();
  let heard = 0;
  stack.defer(onWarning((message) => heard += Number(isWarning(message))));
  const offers: bigint[] = [];
  const sell = async (): Promise<SourceClient> => {
    const source = stack.use(await SourceClient.connect(router.url, "shop"));
    const sequenceNumber = (await source.resumePositions()).get(0) ?? 1n;
    const text = `order-${offers.push(sequenceNumber)}`;
    await source.push([{ id: { sequenceNumber }, text }]);
    return source;
  };

  const copy = (from: string, to: string) => () => {
    rmSync(`${router.folder}/${to}`, { recursive: true, force: true });
    cpSync(`${router.folder}/${from}`, `${router.folder}/${to}`, {
      recursive: true,
    });
  };

  await router.restart("SIGTERM", copy("data", "unused"));
  await (await sell()).close();
  await router.restart("SIGKILL", copy("data", "used"));
  const connected = await sell();
  await router.restart("SIGTERM", () => connected.close());
  const surprised = await sell();
  assertEquals([offers, heard], [[1n, 2n, 3n], 0]);

  await router.restart("SIGKILL", () => surprised.close());
  await (await sell()).close();
  await (await sell()).close();
  await until(() => router.logged.length === 2);
  assertEquals([heard, router.process.lines.filter(isWarning).length], [1, 1]);

  for (const [snapshot, offer] of [["used", 2n], ["unused", 1n]] as const) {
    heard = 0;
    await router.restart("SIGKILL", copy(snapshot, "data"));
    await (await sell()).close();
    assertEquals([offers.at(-1), heard], [offer, 1]);
  }
});
