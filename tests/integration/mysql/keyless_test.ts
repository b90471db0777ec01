/** Tables without a key, which a mirror copies whole after changes. */
import { assertEquals, assertMatch } from "@std/assert";
import { mysqlKeylessRowsMax } from "../../../lib/connectors/mysql/limits.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import { numbersBelow } from "../../fixtures/servers/mysql.ts";
import { Source } from "./change_source.ts";
import { testTwoMirrors } from "./two_mirrors.ts";

shortenPolls();

testTwoMirrors("tables without a key", async (mirrors, t) => {
  const { source, postgres: { sql }, router } = mirrors;
  const tables = ["counter", "pairs(post, tag)", "kinds(t, b)"];
  await source.query(
    "create table posts (id int primary key)",
    "create table counter (n int)",
    "create table pairs (post int, tag varchar(9), pin text, foreign key (post) references posts (id) on delete cascade)",
    "create table kinds (t text charset latin1, b blob, f float, i bit(64), j json, p point, d datetime(3), e enum('z', 'a'), m time)",
    "insert posts values (1), (2), (3)",
    "insert counter values (7)",
    "insert pairs (post, tag) values (1, 'a'), (1, 'a'), (1, 'A'), (2, null), (2, null), (3, 'b')",
    `insert kinds select concat(repeat('é', 2000), n), x'00ff', 16777215, ~0, json_array(repeat('x', 300000)), point(1, n), now(3), 'a', '30:00'
      from ${numbersBelow(3)}`,
    "create table big (n int)",
    `insert big select n from ${numbersBelow(mysqlKeylessRowsMax + 1)}`,
  );
  const warnings = await router.apply(
    mirrors.pipeline({ exclude_columns: ["pairs.pin"] }),
  );

  await t.step("follows changes, also of equal rows", async () => {
    await mirrors.agree(...tables);
    await source.query(
      "update counter set n = 8",
      "delete from pairs where tag = 'a' limit 1",
      "insert pairs values (2, null, 'secret')",
      "delete from posts where id = 3",
    );
    await mirrors.agree(...tables);
    await source.query("truncate counter", "alter table kinds drop f");
    await mirrors.agree(...tables);
    assertEquals(
      await sql`select from pg_attribute where attname = 'pin'`.then((it) =>
        it.length
      ),
      0,
    );
  });

  await t.step(
    "once fails at a large table, unless it is excluded",
    async () => {
      using folder = new OnceFolder();
      const excluding = (exclude: string[]) =>
        folder.pipeline({
          read: {
            connector: {
              mysql: {
                url: source.url,
                tables: ["shop.*"],
                exclude,
                existing_rows: true,
              },
            },
          },
          out: { connector: { sqlite: { path: "out.db", mirror: true } } },
        });
      const { error } = await excluding(["shop.kinds"]).once("", 78);
      assertMatch(`${error}`, /"shop.big" waits for a fix: it has no key/);
      await excluding(["shop.kinds", "shop.big"]).once();
    },
  );

  await t.step("a large table gets the statement that adds a key", async () => {
    const advice = /shop\.big .*?left out.*?(ALTER TABLE .*?;)/;
    await until(async () => advice.test(await mirrors.status()));
    const [, statement] = advice.exec(await mirrors.status())!;
    assertEquals(advice.exec(warnings)?.[1], statement);
    await source.query(
      statement!,
      "insert big values (-1)",
      "delete from big where n > 9",
    );
    await mirrors.agree("big");
  });

  await t.step(
    "a small table is named as not in step, with its key",
    async () => {
      const advice =
        /not in step with the other tables: (.*?)\. A reader.*?(ALTER TABLE \S+loose` .*?;)/;
      assertMatch(warnings, /not in step with the other tables: .*shop\.pairs/);
      await source.query(
        "create table loose (n int)",
        "insert loose values (1)",
      );
      await until(async () => advice.test(await mirrors.status()));
      const [, names, statement] = advice.exec(await mirrors.status())!;
      assertEquals(names!.split(", ").sort(), [
        "shop.counter",
        "shop.kinds",
        "shop.loose",
        "shop.pairs",
      ]);
      await source.query(statement!, "insert loose values (2)");
      await until(async () => !advice.test(await mirrors.status()));
      await mirrors.agree("loose");
    },
  );

  await t.step("verify ends under writes, and finds a wrong row", async () => {
    let isOver = false;
    await source.query("insert counter values (0)");
    const writing = async () => {
      while (!isOver) {
        await source.query("update counter set n = n + 1", "do sleep(0.1)");
      }
    };
    await Promise.all([
      writing(),
      mirrors.verify("--stage", "far").finally(() => isOver = true),
    ]);
    await sql`delete from shop.pairs where _conveyor_row = 2`;
    assertMatch(await mirrors.verify("--repair"), /shop\.pairs.*missing/);
    await mirrors.agree(...tables);
  });

  await t.step(
    "a stored pipeline without the note for them leaves them out",
    async () => {
      const options = {
        tables: ["pairs"],
        existing_rows: true,
        cascades: "ignore",
      };
      const stored = new Source(source, options);
      const fresh = new Source(source, options);
      await stored.stage.memory.save("pipeline", "0123456789abcdef");
      assertEquals(await stored.after(), []);
      assertEquals((await fresh.after()).length, await source.count("pairs"));
      assertEquals(await stored.after("insert pairs (post) values (1)"), []);
      assertEquals((await fresh.after()).length, await source.count("pairs"));
    },
  );

  await t.step("a table can get a key, and lose it", async () => {
    await source.query(
      "alter table counter add id serial",
      "insert counter (n) values (1)",
    );
    await mirrors.agree("counter");
    await source.query(
      "alter table counter drop id",
      "insert counter values (1)",
    );
    await mirrors.agree("counter");
  });
});
