/** A source gets no ack before its records are flushed, and a kill during a flush leaves no half of a deletion. */
import { existsSync, globSync } from "node:fs";
import { assert, assertEquals } from "@std/assert";
import { SourceClient } from "../../../clients/source_client.ts";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { inTime } from "../../../lib/base/pause.ts";
import { textOf } from "../../fixtures/drivers/direct_stage.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { SlowDisks } from "../../fixtures/process/slow_disks.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { bufferFiles, bytesIn } from "./files.ts";
import { payloadOf, Shop } from "./shop.ts";

/** An ack that did not wait for the disk would come within this time. */
const earlyAckMs = 2_000;

testOrSkip(
  Deno.build.os === "linux" ? undefined : "it needs Linux",
  "a buffer on disk acks a written record only after its flush",
  () =>
    inFolder(async (folder) => {
      const disks = new SlowDisks(folder);
      await using shop = new Shop();
      await using router = await HostedRouter.start({ env: disks.env(1) });
      const { file } = bufferFiles(`${router.folder}/data`, "orders");
      await router.apply(shop.file());
      // The first rest empties the write-ahead log. That, and the next write, have flushes of their own.
      await until(() => existsSync(file) && bytesIn(file).includes("batches"));
      await until(() => Deno.statSync(`${file}-wal`).size === 0);
      await using source = await SourceClient.connect(router.url, "orders");
      await source.push(shop.record());

      disks.slow(1);
      let isSlow = true;
      const isEarly = source.push(shop.record())
        .then(() => isSlow && disks.flushes(1) === 0);
      await until(() => bytesIn(file).includes(textOf(payloadOf(2))));
      await inTime(earlyAckMs, isEarly);
      isSlow = false;
      disks.repair(1);
      assert(!await isEarly, "the ack came before a flush");
      await router.restart();
      await (await shop.start()).delivered();
    }),
);

testOrSkip(
  Deno.build.os === "linux" ? undefined : "it needs Linux",
  "a kill during a deletion leaves no file, and no record for the next pipeline",
  () =>
    inFolder(async (folder) => {
      const disks = new SlowDisks(folder);
      await using shop = new Shop();
      await using router = await HostedRouter.start({ env: disks.env(1) });
      const data = `${router.folder}/data`;
      await router.apply(shop.file());
      await shop.push(router.url, 5);
      await router.ctl("disable", "orders");
      await router.restart();

      // The fields "pipeline_id" and "force" of the command in Raft's log.
      const command = "\x0a\x06orders\x10\x01";
      disks.slow(1);
      await using admin = await AdminClient.connect(router.url);
      const deletion = admin.deletePipeline("orders", true).catch(() => {});
      await until(() => bytesIn(`${data}/raft.kv`).includes(command));
      await router.restart("SIGKILL", () => {
        assert(existsSync(bufferFiles(data, "orders").file));
        disks.repair(1);
      });
      await admin.close();
      await deletion;
      assertEquals(globSync(`${data}/buffer*/*`), []);

      await router.apply(shop.file());
      await shop.push(router.url, 5);
      await (await shop.start()).delivered(5);
    }),
);
