/**
 * Goal: a restore takes each source back, also one whose records wait for a sink.
 * Method: each pipeline has a sink that is down at the restore, and a healthy one. Both keep each repeat.
 */
import { assertEquals } from "@std/assert";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { TwoSinks, upTo } from "../../fixtures/routers/two_sinks.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("a restore sends again what came after the backup, while records wait", async () => {
  await using router = await EmbeddedRouter.start();
  await using running = await TwoSinks.start(router, "running");
  await using paused = await TwoSinks.start(router, "paused");
  const shops = [running, paused];
  const run = async (line: string) => {
    const { code, stdout, stderr } = await router.ctl(...line.split(" "));
    assertEquals(code, 0, stderr);
    return stdout;
  };
  for (const shop of shops) {
    await shop.apply(shop.file());
    shop.put(2);
    await shop.mended(2);
    await until(async () =>
      /after 2 lines/.test(await run(`offsets ${shop.id}/in`))
    );
  }
  await run("backup create night");
  for (const shop of shops) {
    shop.put(3);
    await shop.mended(5);
    shop.book.isDown = true;
    shop.put(2);
    await until(() => shop.book.refusals > 0 && shop.mail.got.includes(7));
  }
  await run("disable paused");
  await run("backup restore night");
  for (const shop of shops) {
    shop.put(1);
    // The healthy sink does not wait for the other one.
    await shop.mail.gets(8);
    const [mail, book] = await shop.mended(8);
    assertEquals(mail, [...upTo(7), ...upTo(8).slice(2)], shop.id);
    // The waiting records arrive before their resends, so no old value wins.
    assertEquals(book, mail, shop.id);
  }
});
