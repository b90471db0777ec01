/** A function on the way to a mirror computes columns from a large value, which PostgreSQL omits from updates. */
import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { Moving } from "../cutover/moving.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

const compute = `export default (record) => {
  const { after } = record.json;
  if (after) after.size = (after.body ?? "").length + after.views;
  return record;
}`;
const computing = "read -> compute -> copy";
const table =
  `create table posts (id int primary key, views int, body text, initial text, tags jsonb, size int,
  check (initial = left(body, 1)))`;

const missing = postgresMissing ?? natsMissing;

testOrSkip(missing, "a function gets omitted values", async (t) => {
  await using server = await PostgresServer.start();
  await using nats = await NatsServer.start();
  await using router = await HostedRouter.start();
  await using moving = await Moving.create("omitted", router, server);
  const { source, target } = moving;
  await source.unsafe(
    `${table}; alter table posts alter body set storage external;
    insert into posts select n, 0, repeat('a', 9000 + 100 * n), 'a', 'null' from generate_series(1, 400) n`,
  );
  await target.unsafe(table);
  const proxied = new URL(moving.targetUrl);
  await using proxy = new TcpProxy(Number(proxied.port));
  proxied.port = `${proxy.port}`;
  const read = {
    url: moving.sourceUrl,
    tables: ["posts"],
    existing_rows: true,
  };
  let buffer: object | undefined;
  const apply = (stages: object[] = [], edges = [computing], enabled = true) =>
    router.apply(JSON.stringify({
      id: "omitted",
      enabled,
      buffer,
      stages: [
        { id: "read", connector: { postgres: read } },
        ...edges.includes(computing)
          ? [{ id: "compute", function: compute }]
          : [],
        {
          id: "copy",
          connector: { postgres: { url: proxied.href, mirror: true } },
        },
        ...stages,
      ],
      edges,
    }));
  const rowsOf = async (sql: typeof source, size: string) =>
    JSON.stringify(
      await sql.unsafe(
        `select id, views, md5(body), tags::text, ${size} as size from posts order by id`,
      ),
    );
  const arrival = async () => {
    const wanted = await rowsOf(source, "coalesce(length(body), 0) + views");
    await until(async () => await rowsOf(target, "size") === wanted);
  };
  const warnings = () =>
    router.process.lines.filter((line) => line.includes("omits"));
  await apply();
  await arrival();

  // A failed step can leave a lock or a dead proxy, for which the next would wait.
  const step = async (name: string, run: () => Promise<void>) =>
    assert(await t.step(name, run), name);

  await step("of more rows than one answer holds", async () => {
    await source`update posts set views = 1`;
    await arrival();
  });

  await step("of rows that have changed, moved or gone since", async () => {
    await source.unsafe(`update posts set views = 2;
      update posts set body = repeat('b', 9000), initial = 'b' where id = 1;
      update posts set body = null where id = 2;
      update posts set id = -id where id in (3, 4);
      insert into posts values (3, 0, repeat('c', 9000), 'c');
      delete from posts where id > 300`);
    await arrival();
  });

  await step("of a table that was altered since", async () => {
    await source.unsafe(
      "update posts set views = 3 where id < 9; alter table posts rename initial to letter",
    );
    await arrival();
    assertEquals(warnings(), []);
    const waits = async () =>
      (await router.ctl("status", "omitted")).stdout.includes("left out");
    await until(waits);
    await router.ctl("recopy", "omitted", "posts");
    await until(async () => !await waits());
    assertEquals((await router.ctl("verify", "omitted")).code, 0);
  });

  /** The source of a disabled pipeline forgets that it has had a function. */
  const startWithoutFunction = async () => {
    await apply([], ["read -> copy"], false);
    await apply([], ["read -> copy"]);
    await source`update posts set views = views + 1, size = length(body) + views + 1 where id = 1`;
    await arrival();
  };

  await step("right after an edit has added it", async () => {
    const reader = async () =>
      (await source`select active_pid from pg_replication_slots`)[0]!
        .active_pid;
    await startWithoutFunction();
    const oldReader = await reader();
    await apply();
    await source`update posts set views = 10 where id < 9`;
    await arrival();
    // The old read would notice the edit within a second, so on a slow machine the rows alone prove nothing.
    assertNotEquals(await reader(), oldReader);
  });

  const statusOf = (stage: string) => router.stage("omitted", stage);
  const isHeld = async () => !!(await statusOf("copy"))?.recordsBuffered;

  /** The function gets an update that has waited for the target. Returns what `apply` has printed. */
  const addFunctionLate = async () => {
    const computed = async () =>
      (await statusOf("compute"))?.recordsProcessed ?? 0n;
    const before = await computed();
    await startWithoutFunction();
    await until(async () => !await isHeld());
    proxy.kill();
    await source`update posts set views = 20, size = length(body) + 20 where id = 1`;
    await until(isHeld);
    const printed = await apply();
    await until(async () => await computed() > before);
    return printed;
  };

  await step("of updates that were read before that edit", async () => {
    const printed = await addFunctionLate();
    assert(!printed.includes("recopy"), printed);
    proxy.restart();
    await arrival();
  });

  await step("after a long lock", async () => {
    await source.unsafe("begin; update posts set views = 4 where id < 9");
    // The commit grants the waiting lock, before the source can read.
    const locked = moving.sourceAdmin.unsafe("begin; lock posts").execute();
    await until(async () =>
      (await source`select from pg_locks where not granted`).length > 0
    );
    await source`commit`;
    await locked;
    await until(() => warnings().length === 1);
    await moving.sourceAdmin`commit`;
    await arrival();
  });

  await step("of buffered updates, after the advised command", async () => {
    const servers = [nats.address];
    buffer = { jetstream: { servers, stream: "omitted", partitions: 1 } };
    const printed = await addFunctionLate();
    const [, command] = /large values.* run: conveyor (.*)/.exec(printed)!;
    assertEquals((await router.ctl(...command!.split(" "))).code, 0);
    proxy.restart();
    await arrival();
    await source`update posts set views = 30 where id < 9`;
    await arrival();
  });

  await step("beside another sink", async () => {
    const log = { url: moving.targetUrl, table: "log", create: true };
    await apply(
      [{ id: "log", connector: { postgres: log } }],
      [computing, "read -> log"],
    );
    await source`update posts set views = 0 where id = 1`;
    await arrival();
  });
});
