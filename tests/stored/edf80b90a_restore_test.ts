/**
 * Goal: a buffer delivers a resend after a restore that is only in the log, also once the log is shortened.
 * Method: release edf80b90a serves the restore. That leaves the same log as a router that dies at the restore's end.
 */
import { assertEquals } from "@std/assert";
import { CheckpointClient, SourceClient } from "@conveyor/grpc";
import { RouterServer } from "../../lib/router/router_server.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { TwoSinks } from "../fixtures/routers/two_sinks.ts";

async function send(url: string, ...orders: number[]): Promise<void> {
  await using source = await SourceClient.connect(url, "orders");
  await source.push(
    orders.map((n) => ({ id: { idempotencyKey: `order-${n}` }, json: { n } })),
  );
}

/** Runs this version, which writes a snapshot after each command. */
async function withRouter(
  folder: string,
  work: (url: string) => Promise<unknown>,
): Promise<void> {
  await using server = new RouterServer({
    grpcAddr: "127.0.0.1:0",
    httpAddr: "",
    dataDir: `${folder}/data`,
    settings: { consensus: { snapshotLogBytes: 1 } },
  });
  await work(`http://${(await server.start()).grpc}`);
}

testOrSkip(
  await releaseMissing("edf80b90a"),
  "a buffer delivers a resend after a restore by release edf80b90a, and a later snapshot",
  () =>
    withVersions("edf80b90a", async ({ folder, released }) => {
      await using old = await HostedRouter.start(released);
      await using shop = await TwoSinks.start(old, "shop");
      const buffer = { disk: { keep: "1h" } };
      await shop.apply({ source: "orders" }, { buffer });
      await send(old.url, 1);
      await shop.mended(1);
      assertEquals((await old.ctl("backup", "create", "one")).code, 0);
      await send(old.url, 2, 3);
      await shop.mended(3);
      assertEquals((await old.ctl("backup", "restore", "one")).code, 0);
      old.process.signal("SIGTERM");
      await old.process.ended();

      await withRouter(folder, async (url) => {
        await using checkpoints = await CheckpointClient.connect(url);
        await checkpoints.commitOffset("other", 0, 1n);
      });
      await withRouter(folder, async (url) => {
        await send(url, 2, 4);
        const [mail] = await shop.mended(4);
        assertEquals(mail!.slice(-3), [3, 2, 4]);
      });
    }),
);
