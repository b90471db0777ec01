/** A reset for one sink meets a clean restart, while the other sink is down. The sinks keep each repeat. */
import { assertEquals } from "@std/assert";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { TwoSinks, upTo } from "../../fixtures/routers/two_sinks.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("a clean restart beside a reset for one sink", async (t) => {
  await using router = await HostedRouter.start({
    args: ["--drain-timeout-ms", "2000"],
  });
  await using stack = new AsyncDisposableStack();
  /** Both sinks have record 1, and only mail has those up to 20. */
  const shop = async (id: string) => {
    const made = stack.use(await TwoSinks.start(router, id));
    await made.apply(made.file(), { buffer: { disk: { keep: "1d" } } });
    made.put(1);
    await made.mended(1);
    await until(async () =>
      /record 1\b/.test((await router.ctl("offsets", `${id}/in`)).stdout)
    );
    made.book.isDown = true;
    made.put(19);
    await made.mail.gets(20);
    return made;
  };
  const reset = async ({ id }: TwoSinks, sink: string) => {
    const line = `offsets reset ${id}/in --to earliest --only ${sink} --yes`;
    const { code, stderr } = await router.ctl(...line.split(" "));
    assertEquals(code, 0, stderr);
  };
  const healthy = await shop("healthy"), stuck = await shop("stuck");
  const paused = await shop("paused");
  await reset(healthy, "mail");
  await until(() => healthy.mail.got.length === 40);
  await reset(stuck, "book");
  await router.ctl("disable", "paused");
  await router.restart("SIGTERM");
  await reset(paused, "mail");
  await router.ctl("enable", "paused");
  for (const each of [healthy, stuck, paused]) each.put(1);
  const mailAgain = [[...upTo(20), ...upTo(21)], upTo(21)];

  await t.step("the healthy sink gets its reset once", async () => {
    assertEquals(await healthy.mended(21), mailAgain);
  });
  await t.step(
    "a reset for the stuck sink spares the healthy one",
    async () => {
      assertEquals(await stuck.mended(21), [upTo(21), [1, ...upTo(21)]]);
    },
  );
  await t.step("a reset after the stop sends all to its sink", async () => {
    assertEquals(await paused.mended(21), mailAgain);
  });
});
