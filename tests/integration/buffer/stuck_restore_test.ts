/**
 * Goal: a record that waits for a buffer through a restore does not hide its own resend.
 * Method: `drain` holds the record, until the restore has given up its wait of 15 s.
 */
import { assertEquals } from "@std/assert";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { TwoSinks } from "../../fixtures/routers/two_sinks.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("a buffer delivers a file again whose records were in flight at a restore", async () => {
  await using router = await EmbeddedRouter.start();
  await using shop = await TwoSinks.start(router, "shop");
  await shop.apply(shop.file(), { buffer: { disk: {} } });
  assertEquals((await router.ctl("backup", "create", "one")).code, 0);
  shop.put(1);
  await shop.mended(1);
  await shop.apply(shop.file(), { buffer: { disk: { drain: true } } });
  shop.put(1);
  await until(async () =>
    (await router.stage("shop", "in.to-buffer"))?.recordsBuffered === 1n
  );
  assertEquals((await router.ctl("backup", "restore", "one")).code, 0);
  shop.put(1);
  const [mail] = await shop.mended(3);
  assertEquals(mail!.slice(-3), [1, 2, 3]);
});
