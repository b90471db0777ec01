/** A mirror into PostgreSQL tables that have the user's computed columns and triggers. */
import { assertEquals, assertMatch } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { Moving } from "../cutover/moving.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

/** Like `vector`, `cube` is an extension's type that prints a value in its own way. */
const compute = `export default (record) => {
  const { after } = record.json;
  if (!after?.body) return record;
  after.size = after.body.length + after.views;
  Object.assign(after, { point: "0.50,1", share: 1 / 3, note: "text", code: "ab" });
  return record;
}`;
const table =
  "create table articles (id int primary key, views int, body text)";
const triggers = `
  create function pass() returns trigger language plpgsql as 'begin return new; end';
  create trigger plain before insert on articles for each row execute function pass();
  create trigger muted before insert on articles for each row execute function pass();
  alter table articles enable always trigger muted`;

testOrSkip(postgresMissing, "a target with its own objects", async (t) => {
  await using server = await PostgresServer.start();
  await using router = await HostedRouter.start();
  await using moving = await Moving.create("own", router, server);
  const { source, target } = moving;
  await moving.allowReplica();
  await source.unsafe(
    `${table}; ${triggers}; alter table articles alter body set storage external;
    insert into articles select n, 0, repeat('a', 9000) from generate_series(1, 3) n`,
  );
  await target.unsafe(`${table}; ${triggers}; create extension cube;
    alter table articles add size int, add point cube, add share numeric(3, 2), add note jsonb, add code char(4);
    create trigger idle after update on articles for each row execute function pass();
    create trigger notes before insert on articles for each row execute function pass();
    alter table articles enable always trigger notes`);
  const sizesWith = async (views: number) => {
    const read = () =>
      target`select size from articles where views = ${views} order by id`;
    await until(async () => (await read()).length === 3);
    return (await read()).map(({ size }) => size);
  };

  await t.step("apply names the triggers that the source lacks", async () => {
    const read = {
      url: moving.sourceUrl,
      tables: ["articles"],
      existing_rows: true,
    };
    const copy = { url: moving.targetUrl, mirror: true };
    const stderr = await router.apply(JSON.stringify({
      id: "own",
      enabled: true,
      stages: [
        { id: "read", connector: { postgres: read } },
        { id: "compute", function: compute },
        { id: "copy", connector: { postgres: copy } },
      ],
      edges: ["read -> compute -> copy"],
    }));
    assertMatch(stderr, /own: idle on public.articles\. They do not fire/);
    assertMatch(
      stderr,
      /own: notes on public.articles\. .*also fires for an update/,
    );
  });

  await t.step("verify reads a field with the type of its column", async () => {
    assertEquals(await sizesWith(0), [9000, 9000, 9000]);
    const equal = await router.ctl("verify", "own");
    assertEquals(equal.code, 0, equal.stdout + equal.stderr);
    await target`update articles set point = '0.5,2', share = null where id = 1`;
    const { stdout } = await router.ctl("verify", "own");
    assertMatch(stdout, /different +share,point$/m);
  });

  await t.step(
    "an update without the long value computes the fields",
    async () => {
      await source.unsafe(`update articles set views = 1;
      update articles set body = null where id = 2; update articles set id = 4 where id = 3`);
      await until(async () =>
        (await target`select from articles where id = 4`).length === 1
      );
      assertEquals(await sizesWith(1), [9001, null, 9001]);
    },
  );
});
