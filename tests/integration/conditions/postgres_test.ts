/** Each condition of PostgreSQL is real, and records arrive under it. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import postgres from "postgres";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { Moving } from "../cutover/moving.ts";
import { Trial } from "../mirror/trial.ts";
import { pgbouncerMissing } from "../../fixtures/servers/pgbouncer.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

const orders = `create table orders (id serial primary key, total int);
  insert into orders (total) select generate_series(1, 50)`;

/** One connection, as a pipeline gets it. */
function connect(
  { url }: PostgresServer,
  owner: AsyncDisposableStack,
): postgres.Sql {
  return owner.adopt(
    postgres(url, { max: 1, prepare: false }),
    (sql) => sql.end(),
  );
}

testOrSkip(postgresMissing, "a mirror of a distant PostgreSQL", async () => {
  await using server = await PostgresServer.start({ roundTripMs: 10 });
  await using clients = new AsyncDisposableStack();
  const { link } = server, sql = connect(server, clients);
  await sql`select`;
  link.roundTrips = 0;
  const startMs = performance.now();
  const trips = await link.tripsOf(async () => {
    for (let n = 0; n < 5; n++) await sql.unsafe(`select ${n}`);
  });
  assertEquals(trips, [0, 1, 2, 3, 4].map((n) => `Q select ${n}`));
  assert(performance.now() - startMs >= 50);

  await using router = await EmbeddedRouter.start();
  await using trial = await Trial.start(server, router, "far");
  await trial.source.unsafe(orders);
  assertEquals(link.roundTrips, 5, "The test's own clients do not count");
  await trial.apply();
  await trial.equal();
  await trial.source`delete from orders where id > 40`;
  await trial.equal();
  assert(link.roundTrips > 5);
});

testOrSkip(postgresMissing, "a cutover without a superuser", async () => {
  await using old = await PostgresServer.start({ superuser: false });
  await using server = await PostgresServer.start({ superuser: false });
  await using clients = new AsyncDisposableStack();
  await assertRejects(
    () => connect(server, clients)`set session_replication_role = replica`,
    Error,
    "permission denied",
  );

  await using router = await EmbeddedRouter.start();
  await using moving = await Moving.create("shop", router, server, old);
  await moving.source.unsafe(orders);
  await moving.mirror();
  await moving.cutover(0);
  await moving.assertEqualDumps();
  await moving.assertEqualData();
});

testOrSkip(
  postgresMissing ?? pgbouncerMissing,
  "a load through a distant PgBouncer, without a superuser",
  async () => {
    await using server = await PostgresServer.start({
      pgbouncer: { poolSize: 1 },
      superuser: false,
      roundTripMs: 2,
    });
    await using clients = new AsyncDisposableStack();
    await connect(server, clients)`set app.note = 'of the first client'`;
    const [session] = await connect(
      server,
      clients,
    )`select user, current_setting('app.note') as note`;
    assertEquals(session, { user: "owner", note: "of the first client" });

    server.link.roundTrips = 0;
    using folder = new OnceFolder();
    await folder.write("in.csv", "id\n1\n2\n").pipeline({
      read: { connector: { file: { path: "in.csv" } } },
      store: {
        connector: {
          postgres: { url: server.url, table: "orders", create: true },
        },
      },
    }).once();
    const rows = await server.sql`select id::int from orders order by id`;
    assertEquals([...rows], [{ id: 1 }, { id: 2 }]);
    assert(server.link.roundTrips > 0);
  },
);

testOrSkip(
  postgresMissing ?? pgbouncerMissing,
  "a mirror into PgBouncer, with migrations and verify",
  async () => {
    await using server = await PostgresServer.start({
      pgbouncer: { poolSize: 1 },
    });
    await using router = await EmbeddedRouter.start();
    await using trial = await Trial.start(server, router, "pooled");
    await trial.source.unsafe(`${orders};
      create table lines (id int primary key, sku text not null);
      insert into lines select n, 'a' || n from generate_series(1, 3000) n;
      create table notes (id int primary key); insert into notes values (1)`);
    // The transaction that the new tables share fails once.
    await trial.target.unsafe(
      `create schema faults; create sequence faults.tries;
      create function faults.fail() returns event_trigger language plpgsql as $$ begin
        if current_query() ~* '^create table.*notes' and nextval('faults.tries') = 1 then
          raise serialization_failure;
        end if;
      end $$;
      create event trigger fail on ddl_command_end execute function faults.fail();
      alter event trigger fail enable always`,
    );
    await trial.apply();
    await trial.equal();
    const [tries] = await trial
      .target`select last_value::int from faults.tries`;
    assertEquals(tries, { last_value: 2 });
    const status = await trial.ctl("status", trial.id);
    assert(!status.includes("Gap"), status);
    await trial.source.unsafe(`update orders set total = 0 where id > 40;
      truncate notes; alter table notes rename to remarks;
      alter table lines drop constraint lines_pkey, add primary key (sku);
      delete from lines where id > 10`);
    await trial.equal();
    await trial.ctl("verify", trial.id);
  },
);
