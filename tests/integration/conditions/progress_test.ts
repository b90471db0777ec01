/** A write may exceed its timeout while it makes progress. A write that hangs still fails. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

/** A write has the time of six round trips, and the run ends at the first trouble. */
const roundTripMs = 250, retry = { attempt_timeout: "2s" };
const file = { path: "in.csv" };

async function run(source: object, sink: object, code = 0): Promise<string> {
  using folder = new OnceFolder();
  const report = await folder.write("in.csv", "id,to\n1,a\n2,b\n3,c\n")
    .pipeline({
      read: { connector: source },
      store: { connector: sink, retry },
    })
    .once("--wait 0s", code);
  return JSON.stringify(report);
}

testOrSkip(postgresMissing, "slow writes to PostgreSQL", async (t) => {
  await using server = await PostgresServer.start({ roundTripMs });
  const { url, sql, directUrl } = server;
  await sql`create database shop`;
  await using clients = new AsyncDisposableStack();
  await clients.adopt(server.clientOf("shop"), (it) => it.end()).unsafe(
    `create table one (id int primary key); insert into one values (1);
    create table two (like one including all); insert into two table one`,
  );
  const postgres = {
    url: directUrl.replace(/postgres$/, "shop"),
    tables: ["public.*"],
    existing_rows: true,
  };
  const mirror = async (url: string, prefix: string, code?: number) => {
    await sql`drop schema if exists conveyor cascade`;
    const table = `public.${prefix}_{{table}}`;
    return run({ postgres }, { postgres: { url, table, mirror: true } }, code);
  };

  await t.step("a distant sink creates its table", async () => {
    await run({ file }, { postgres: { url, table: "rows", create: true } });
    assertEquals(await server.count("rows"), 3);
  });

  await t.step("a distant mirror creates its tables", async () => {
    await mirror(url, "far");
    assertEquals(await server.count("far_two"), 1);
  });

  await t.step("a mirror waits for a statement that is running", async () => {
    await sql.unsafe(
      `create table slept (result text);
      create function slow() returns event_trigger language plpgsql as $$ begin
        insert into public.slept select pg_sleep(5) from pg_event_trigger_ddl_commands()
        where object_identity = 'public.slow_one' and command_tag = 'CREATE TABLE';
      end $$;
      create event trigger slow on ddl_command_end execute function slow();
      alter event trigger slow enable always`,
    );
    await mirror(directUrl, "slow");
    assertEquals(await server.count("slow_one"), 1);
    assertEquals(await server.count("slept"), 1);
  });

  await t.step(
    "a mirror that hangs beside a busy one is given up",
    async () => {
      await using proxy = new TcpProxy(server.port);
      const neighbour =
        sql`update conveyor.mirrors set writes = 0 where (select pg_sleep(40) is null)`;
      proxy.tamper = (bytes) => {
        const text = new TextDecoder().decode(bytes);
        if (!/create table \S*lost_one/.test(text)) return;
        proxy.freeze();
        neighbour.execute();
      };
      const proxied = directUrl.replace(`:${server.port}/`, `:${proxy.port}/`);
      assertMatch(
        await mirror(`${proxied}?sslmode=disable`, "lost", 69),
        /is still|did not answer/,
      );
      neighbour.cancel();
      await assertRejects(() => neighbour, Error, "canceling statement");
    },
  );
});

testOrSkip(mysqlMissing("mariadb"), "slow writes to MariaDB", async () => {
  await using server = await MySqlServer.start({
    flavor: "mariadb",
    roundTripMs,
  });
  const table = "rows_{{json.to}}";
  await run({ file }, { mysql: { url: server.url, table, create: true } });
  assertEquals(await server.count("rows_c"), 1);
});
