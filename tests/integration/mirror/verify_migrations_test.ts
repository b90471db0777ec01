/** What `conveyor verify` says after migrations, with SQLite as the target. */
import { assertEquals, assertMatch } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { postgresMissing } from "../../fixtures/servers/postgres.ts";
import { sqliteTarget } from "./stores.ts";
import { difference } from "./targets.ts";
import { VerifiedMirror } from "./verified_mirror.ts";

testOrSkip(postgresMissing, "verify after migrations", async (t) => {
  await using target = sqliteTarget();
  await using mirror = await VerifiedMirror.start();
  const { source: { sql }, router } = mirror, { file } = target;
  await sql.unsafe(`
    delete from orders where id > 9; delete from "Tags" where length(name) > 2;
    create table days (at timestamptz primary key) partition by range (at);
    create table old_days partition of days for values from (minvalue) to ('2026-01-01 00:00Z');
    create table new_days partition of days for values from ('2026-01-01 00:00Z') to (maxvalue);
    insert into days values ('2025-12-31 23:59:59.5Z'), ('2026-01-01 00:00Z');
    create table words (word text primary key, n text) partition by range (word);
    create table words_a partition of words for values from ('a') to ('m');
    create table words_rest partition of words default;
    insert into words values ('ant', '1'), ('yak', '2')`);
  await mirror.apply(target.connector, { source: { old_partitions: "keep" } });
  await mirror.assertSound();

  await t.step("fails while tables wait, and both ways out work", async () => {
    // SQLite renames nothing while a view is broken.
    file.exec("create view broken as select * from gone");
    await sql.unsafe(
      `alter table orders rename email to login; alter table "Tags" rename used to seen`,
    );
    const { code, stdout } = await router.ctl("verify", "shop");
    assertEquals(code, 1);
    assertMatch(
      stdout,
      /orders is not mirrored.*error in view broken.*Mend that, or remove the table "public_orders"/,
    );
    await sql`update orders set login = 'later' where id = 1`;
    file.exec("drop table public_Tags; drop view broken");
    await until(async () => !await difference(sql, target));
  });

  await t.step("the log names the copy of a dropped table", async () => {
    await sql`drop table "Tags"`;
    await until(() =>
      router.process.lines.some((line) =>
        /copy keeps the old rows.*public.Tags/.test(line)
      )
    );
  });

  await t.step("spares only the rows of a partition that is kept", async () => {
    await sql`drop table old_days`;
    file.exec("insert into public_days (at) values ('2026-01-01T00:00:00.5Z')");
    const { code, stdout } = await router.ctl("verify", "shop", "--repair");
    assertEquals(code, 0, stdout);
    assertMatch(stdout, /public.days keeps of old partitions: public.old_days/);
    assertEquals(
      file.values("select at from public_days order by at"),
      [["2025-12-31T23:59:59.5Z"], ["2026-01-01T00:00:00Z"]],
    );
  });

  await t.step(
    "a repair spares kept rows that no condition names",
    async () => {
      const words = () =>
        `${file.values("select word, n from public_words order by word")}`;
      await sql`drop table words_a`;
      await until(async () =>
        (await router.ctl("verify", "shop")).stdout.includes("words_a")
      );
      await sql`alter table words alter n type int using n::int + 1`;
      await until(() => words().endsWith("yak,3"));
      // It waits for the end of the copy.
      const { stdout } = await router.ctl("verify", "shop", "--repair");
      assertEquals(words(), "ant,1,yak,3");
      assertMatch(stdout, /words_a. To let --repair .* old_partitions: remove/);
      await mirror.apply(target.connector, {
        source: { old_partitions: "remove" },
      });
      assertEquals((await mirror.verify("--repair")).code, 0);
      assertEquals(words(), "yak,3");
    },
  );

  await t.step(
    "a dropped update removes its row",
    async () => {
      const first = () =>
        file.values("select min(id) from public_orders").join();
      await mirror.apply(target.connector, {
        source: { old_partitions: "remove" },
        code: 'export default (r) => r.json.after?.login === "gone" ? null : r',
      });
      await mirror.assertSound();
      await sql`update orders set login = 'gone' where id = 1`;
      await until(() => first() === "2");
    },
  );
});
