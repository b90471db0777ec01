/** A pause, an edit and a reset for one sink, while records wait for another sink. */
import { assertEquals, assertMatch } from "@std/assert";
import { pause } from "../../../lib/base/pause.ts";
import { serveSource } from "../../../lib/sdk/mod.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { TwoSinks, upTo } from "../../fixtures/routers/two_sinks.ts";
import { until } from "../../fixtures/time/until.ts";

/** Longer than any time that the router gives an ended pull. */
const outageMs = 11_000;
const noLimit = { max_bytes: 2 ** 32 };

async function run(router: HostedRouter, line: string): Promise<string> {
  const { code, stdout, stderr } = await router.ctl(...line.split(" "));
  assertEquals(code, 0, stderr);
  return stdout;
}

/** Resolves when `mail` has 20 records that wait for `book`. */
async function waiting(
  router: HostedRouter,
  id: string,
  apply: (shop: TwoSinks) => Promise<unknown>,
): Promise<TwoSinks> {
  const shop = await TwoSinks.start(router, id);
  shop.book.isDown = true;
  await apply(shop);
  shop.put(20);
  await shop.mail.gets(20);
  await until(() => shop.book.refusals > 0);
  return shop;
}

/** Serves the lines of the shop's file with cursors. */
async function registered(router: HostedRouter, shop: TwoSinks) {
  const service = { serviceId: shop.id, name: shop.id };
  shop.use(
    await serveSource({
      async *read({ cursor, signal }) {
        for (let at = Number(cursor ?? 0); !signal.aborted;) {
          const lines = Deno.readTextFileSync(shop.path).split("\n");
          if (lines[at]) yield { text: lines[at], cursor: `${++at}` };
          else await pause(20, signal);
        }
      },
    }, {
      address: "127.0.0.1:0",
      signals: false,
      register: { router: router.url, service },
    }),
  );
  await shop.apply({ source: shop.id });
}

Deno.test("a pause repeats nothing, however long its records wait", async () => {
  await using router = await HostedRouter.start();
  const sources = {
    file: (shop: TwoSinks) => shop.apply(shop.file()),
    buffer: (shop: TwoSinks) => shop.apply(shop.file(), { buffer: "disk" }),
    service: (shop: TwoSinks) => registered(router, shop),
  };
  await using stack = new AsyncDisposableStack();
  const early: TwoSinks[] = [], late: TwoSinks[] = [];
  for (const [name, apply] of Object.entries(sources)) {
    early.push(stack.use(await waiting(router, `${name}1`, apply)));
    late.push(stack.use(await waiting(router, `${name}2`, apply)));
  }
  const all = [...early, ...late];
  for (const { id } of all) await run(router, `disable ${id}`);
  for (const shop of all) shop.put(20);
  await pause(outageMs);
  // These are mended during the pause, and the others are resumed during the outage.
  for (const shop of early) {
    assertEquals(await shop.mended(20), [upTo(20), upTo(20)], shop.id);
  }
  for (const { id } of all) await run(router, `enable ${id}`);
  for (const shop of all) {
    await shop.mail.gets(40);
    assertEquals(await shop.mended(40), [upTo(40), upTo(40)], shop.id);
  }
});

Deno.test("records wait for one sink", async (t) => {
  await using router = await HostedRouter.start({
    args: ["--drain-timeout-ms", "100"],
  });
  const buffered = (shop: TwoSinks, disk: object) =>
    shop.apply(shop.file(), { buffer: { disk } });

  await t.step("an edit of the source does not stop the other", async () => {
    await using shop = await waiting(router, "a", (it) => it.apply(it.file()));
    await shop.apply(shop.file({ on_gap: "stop" }));
    shop.put(20);
    await shop.mail.gets(40);
    assertEquals(await shop.mended(40), [upTo(40), upTo(40)]);
  });

  await t.step("an edit of the buffer does not lose them", async () => {
    await using shop = await waiting(router, "b", (it) => buffered(it, {}));
    await buffered(shop, noLimit);
    shop.put(20);
    await shop.mail.gets(40);
    assertEquals(shop.mail.got, upTo(40));
    // The buffer deletes what it takes for settled.
    await router.restart("SIGTERM");
    assertEquals((await shop.mended(40))[1], upTo(40));
  });

  await t.step("a reset for the other begins at once", async () => {
    await using shop = await TwoSinks.start(router, "c");
    await buffered(shop, { keep: "1d" });
    shop.put(10);
    await shop.mended(10);
    await until(async () =>
      /record 10/.test(await run(router, "offsets c/in"))
    );
    shop.book.isDown = true;
    shop.put(10);
    await shop.mail.gets(20);
    await run(router, "offsets reset c/in --to earliest --only mail --yes");
    await until(() => shop.mail.got.length >= 40);
    shop.put(10);
    await shop.mail.gets(30);
    assertEquals(await shop.mended(30), [[...upTo(20), ...upTo(30)], upTo(30)]);
    await until(async () =>
      /record 30/.test(await run(router, "offsets c/in"))
    );
    await router.restart("SIGKILL");
    shop.put(1);
    assertEquals(await shop.mended(31), [[...upTo(20), ...upTo(31)], upTo(31)]);
  });

  await t.step("a source that must wait says for what", async () => {
    await using shop = await waiting(router, "d", (it) => it.apply(it.file()));
    await until(async () => !!(await router.stage("d", "book"))?.trouble);
    const path = `${router.folder}/other.jsonl`;
    await Deno.writeTextFile(path, '{"n":21}\n');
    const says = /reads on only when its records.*wait at stage "book"/s;
    assertMatch(await shop.apply(shop.file({ path })), says);
    await until(async () => says.test((await router.ctl("problems")).stdout));
    assertEquals(await shop.mended(21), [upTo(21), upTo(21)]);
  });
});
