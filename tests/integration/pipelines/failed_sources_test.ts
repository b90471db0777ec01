/** A source fails while its records wait for one sink. */
import { DatabaseSync } from "node:sqlite";
import { assertEquals } from "@std/assert";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { TwoSinks, upTo } from "../../fixtures/routers/two_sinks.ts";
import { until } from "../../fixtures/time/until.ts";

const failsAtSecondPage = `export default async function* (after = 0) {
  if (after === 1) return yield { records: [{ json: { n: 2 } }], cursor: 2 };
  if (after > 0) return;
  yield { records: [{ json: { n: 1 } }], cursor: 1 };
  throw new Error("no second page");
}`;

Deno.test("a source fails while records wait for one sink", async (t) => {
  await using router = await HostedRouter.start();
  await using query = await TwoSinks.start(router, "query");
  await using pages = await TwoSinks.start(router, "pages");
  query.book.isDown = pages.book.isDown = true;
  const hasProblem = async (text: RegExp) =>
    text.test((await router.ctl("problems")).stdout);
  const path = `${router.folder}/shop.db`;
  using db = new DatabaseSync(path, { timeout: 60_000 });
  db.exec("create table s (n integer primary key); insert into s values (1)");
  const rows = { query: "select n from s", cursor: "n", key: ["n"] };
  await query.apply({
    connector: { sqlite: { path, ...rows, overlap: 0, every: "1s" } },
  });
  await pages.apply({ function: { every: "1s", code: failsAtSecondPage } });
  await query.mail.gets(1);
  db.exec("alter table s rename to away");

  await t.step("it reads on for the other sink", async () => {
    const trouble = async () => (await router.stage("query", "in"))?.trouble;
    await until(async () => !!await trouble());
    db.exec("alter table away rename to s; insert into s values (2)");
    await query.mail.gets(2);
    await until(async () => !await trouble());
    assertEquals(await query.mended(2), [upTo(2), upTo(2)]);
  });

  await t.step("a problem says for what it must wait", async () => {
    await until(() => hasProblem(/no second page/));
    await until(() => hasProblem(/reads on only when.*wait at stage "book"/s));
    assertEquals(await pages.mended(2), [upTo(2), upTo(2)]);
  });
});
