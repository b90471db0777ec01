/** A router stops by SIGTERM before all records are settled. Its sinks keep each repeat. */
import { assertEquals } from "@std/assert";
import { pause } from "../../../lib/base/pause.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { TwoSinks, upTo } from "../../fixtures/routers/two_sinks.ts";
import { until } from "../../fixtures/time/until.ts";

const sorted = (all: number[]) => all.toSorted((a, b) => a - b);
const withKeys = (count: number) => ({
  connector: {
    generate: { count, rate: 100_000, key: "{{n}}", template: '{"n":{{n}}}' },
  },
});

Deno.test("a clean restart beside waiting records", async (t) => {
  await using router = await HostedRouter.start({
    args: ["--drain-timeout-ms", "2000"],
  });
  await using stack = new AsyncDisposableStack();
  const shop = async (id: string) => {
    const made = stack.use(await TwoSinks.start(router, id));
    made.book.isDown = true;
    return made;
  };
  const file = await shop("file"), buffer = await shop("buffer");
  const rewritten = await shop("rewritten"), reset = await shop("reset");
  const split = await shop("split"), blocked = await shop("blocked");
  const deleted = await shop("deleted"), long = await shop("long");
  await deleted.apply(deleted.file());
  const shared = await shop("shared");
  await shared.apply(shared.file());
  shared.mail.blockedBy = -1;
  await router.apply(`
id: second
enabled: true
stages:
  - { id: in, source: shared/in }
  - { id: minus, function: "export default (r) => ({ json: { n: -r.json.n } })" }
  - { id: mail, sink: { url: "${shared.mail.url}" } }
edges: [in -> minus -> mail]
`);
  await file.apply(file.file());
  await buffer.apply(buffer.file(), { buffer: "disk" });
  await rewritten.apply(rewritten.file());
  await reset.apply(reset.file());
  // A reset needs a settled record.
  reset.put(1);
  await reset.mended(1);
  reset.book.isDown = true;
  const halves =
    "export default (r) => [0, 0.5].map((it) => ({ json: { n: r.json.n + it } }))";
  await split.applyStages([
    { id: "in", ...split.file() },
    { id: "split", function: halves },
  ]);
  const lines =
    "export default (r) => Array.from({ length: r.json.n }, (_, at) => ({ json: { n: r.json.n * 1000 + at } }))";
  await long.applyStages([
    { id: "in", ...long.file() },
    { id: "split", function: lines },
  ]);
  long.put(100);
  await long.mail.gets(100_099);
  for (const each of [file, buffer, rewritten, reset, split, deleted]) {
    each.put(each === reset ? 299 : 300);
    await each.mail.gets(each === split ? 300.5 : 300);
  }
  shared.put(1);
  await until(() => shared.mail.refusals > 0 && shared.mail.got.length > 0);
  blocked.book.isDown = false;
  blocked.book.blockedBy = 7;
  await blocked.apply(withKeys(300), {}, { parallelism: 4 });
  await blocked.mail.gets(300);
  await until(() => blocked.book.got.length > 150);
  await router.ctl("disable", "reset", "deleted");
  await router.restart("SIGTERM", () => {
    const text = Deno.readTextFileSync(rewritten.path);
    Deno.writeTextFileSync(rewritten.path, text.replace(":299}", ":999}"));
  });
  file.put(1);
  await file.mail.gets(301);
  await until(() => rewritten.mail.got.length >= 302);

  await t.step(
    "a changed record comes again, with those behind it",
    async () => {
      const [mail] = await rewritten.mended(999);
      assertEquals(mail!.slice(-2), [999, 300]);
    },
  );
  await t.step("a reset sends all again", async () => {
    const line = "offsets reset reset/in --to earliest --yes";
    const { code, stderr } = await router.ctl(...line.split(" "));
    assertEquals(code, 0, stderr);
    await router.ctl("enable", "reset");
    reset.put(1);
    const expected = [[...upTo(300), ...upTo(301)], [1, ...upTo(301)]];
    assertEquals(await reset.mended(301), expected);
  });
  await t.step("a new pipeline skips nothing for a deleted one", async () => {
    const { code, stderr } = await router.ctl("delete", "deleted", "--force");
    assertEquals(code, 0, stderr);
    await deleted.apply(deleted.file());
    deleted.put(1);
    const expected = [[...upTo(300), ...upTo(301)], upTo(301)];
    assertEquals(await deleted.mended(301), expected);
  });
  await t.step("a sink's receipt counts only in its pipeline", async () => {
    shared.mail.blockedBy = undefined;
    await shared.mail.gets(-1);
    assertEquals(await shared.mended(1), [[1, -1], [1]]);
  });
  await router.restart("SIGTERM");
  await t.step("a second restart repeats nothing either", async () => {
    file.put(1);
    assertEquals(await file.mended(302), [upTo(302), upTo(302)]);
    buffer.put(1);
    assertEquals(await buffer.mended(301), [upTo(301), upTo(301)]);
  });
  await t.step("no part of a split record comes again", async () => {
    split.put(1);
    const parts = upTo(301).flatMap((n) => [n, n + 0.5]);
    assertEquals(await split.mended(301.5), [parts, parts]);
  });
  await t.step("nor does one of records with up to 100 parts", async () => {
    long.put(1);
    const parts = upTo(101).flatMap((n) =>
      upTo(n).map((at) => n * 1000 + at - 1)
    );
    assertEquals(await long.mended(101_100), [parts, parts]);
  });
  await t.step(
    "nothing that has passed a blocked record comes again",
    async () => {
      await blocked.mended(7);
      await until(() => new Set(blocked.book.got).size === 300);
      const { mail, book } = blocked;
      assertEquals([mail.got, sorted(book.got)], [upTo(300), upTo(300)]);
    },
  );
});

Deno.test("a stop finishes the open call of a backlog and of a replay", async () => {
  await using router = await HostedRouter.start({
    args: ["--drain-timeout-ms", "8000"],
    port: freePort(),
  });
  await using backlog = await TwoSinks.start(router, "backlog");
  await using replay = await TwoSinks.start(router, "replay");
  const small = { batch: { max_records: 5 } };
  await backlog.apply(backlog.file(), {}, small);
  replay.book.isDown = true;
  await replay.apply(
    replay.file(),
    {},
    { ...small, on_unavailable: "dead_letter", retry: { max_attempts: 1 } },
  );
  replay.put(300);
  await until(async () =>
    (await router.stage("replay", "book"))?.recordsDeadLettered === 300n
  );
  replay.book.isDown = false;
  for (const { book } of [backlog, replay]) {
    book.beforeAnswer = () => pause(200);
  }
  const replayAll = () => router.ctl("letters", "replay", "--stage", "book");
  const first = replayAll();
  await replay.book.gets(1);
  backlog.put(300);
  await backlog.book.gets(1);
  await router.restart("SIGTERM", () => {
    for (const { book } of [backlog, replay]) book.beforeAnswer = undefined;
  });
  await first;
  await replayAll();
  for (const each of [backlog, replay]) {
    assertEquals(await each.mended(300), [upTo(300), upTo(300)], each.id);
  }
});

Deno.test("a replay to two sinks repeats nothing after a stop while one is down", async () => {
  await using router = await HostedRouter.start({
    args: ["--drain-timeout-ms", "1000"],
    port: freePort(),
  });
  await using shop = await TwoSinks.start(router, "shop");
  const apply = (body: string) =>
    shop.applyStages([
      { id: "in", ...shop.file() },
      {
        id: "split",
        function: `export default (r) => { ${body} }`,
        on_error: "dead_letter",
      },
    ]);
  await apply("throw new Error('no')");
  shop.put(3);
  await until(async () =>
    (await router.stage("shop", "split"))?.recordsDeadLettered === 3n
  );
  await apply("return [0, 0.5].map((it) => ({ json: { n: r.json.n + it } }))");
  shop.book.isDown = true;
  const replayAll = () => router.ctl("letters", "replay", "--stage", "split");
  const first = replayAll();
  await until(async () =>
    (await router.stage("shop", "mail"))?.recordsProcessed === 6n
  );
  await router.restart("SIGTERM", () => first);
  shop.book.isDown = false;
  await replayAll();
  const parts = upTo(3).flatMap((n) => [n, n + 0.5]);
  assertEquals(await shop.mended(3.5), [parts, parts]);
});
