/** The start after a kill during `delete` removes the stream of the buffer, or names it. */
import { existsSync, globSync, rmSync } from "node:fs";
import { assert, assertEquals } from "@std/assert";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import type { NatsServer } from "../../fixtures/servers/nats.ts";
import { until } from "../../fixtures/time/until.ts";
import { Shop } from "../disk/shop.ts";
import { test } from "./trial.ts";

async function hasStream(server: NatsServer): Promise<boolean> {
  return (await server.streams()).includes("orders");
}

test("the start after a kill during a deletion removes the stream, unless a pipeline names it", async (server) => {
  await using shop = new Shop();
  await using router = await HostedRouter.start();
  const buffer = { jetstream: { servers: [server.address], stream: "orders" } };
  const notes = () => globSync(`${router.folder}/data/buffer-marks/*.deleting`);
  const status = async () => (await router.ctl("status")).stdout;
  await router.apply(shop.file(buffer));
  await shop.push(router.url, 5);

  await server.kill();
  {
    // The deletion waits for this port, which never answers.
    const port = Number(server.address.split(":")[1]);
    const silent = Deno.listen({ hostname: "127.0.0.1", port });
    await using admin = await AdminClient.connect(router.url);
    admin.deletePipeline("orders", true).catch(() => {});
    await until(() =>
      router.process.lines.some((it) => /action=delete/.test(it))
    );
    await router.restart("SIGKILL", () => silent.close());
  }
  await until(async () => /Cannot remove stream "orders"/.test(await status()));
  const [path] = notes();
  const note = Deno.readFileSync(path!);
  rmSync(path!);
  await until(async () => !/Cannot remove/.test(await status()));

  const restartWithNote = () =>
    router.restart("SIGTERM", () => Deno.writeFileSync(path!, note));
  await server.restart();
  assert(await hasStream(server));
  await restartWithNote();
  assertEquals([await hasStream(server), notes()], [false, []]);

  await router.apply(shop.file(buffer));
  await shop.push(router.url, 5);
  await restartWithNote();
  assert(!existsSync(path!));
  await (await shop.start()).delivered(5);
});
