/** Verifies before the switch and freezes the source, while an application writes. `-- long` adds the void proofs. */
import {
  assert,
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import postgres from "postgres";
import { VerifyClient } from "../../../clients/verify_client.ts";
import { pause } from "../../../lib/base/pause.ts";
import {
  writeMark,
  writtenSince,
} from "../../../lib/connectors/postgres/cutover/write_marks.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { Moving } from "./moving.ts";

shortenPolls();

/** An update of `counters.n` omits the large `note`, so it never mends a wrong one. */
const shop = `
  create table orders (id serial primary key, total int);
  insert into orders (total) select generate_series(1, 500);
  create table counters (id int primary key, n int, note text);
  alter table counters alter note set storage external;
  insert into counters values (1, 0, repeat('x', 9000));
  create table history as select 'kept' as note;
  alter table history add check (note <> 'kept') not valid;
  create materialized view notes as table history`;
const before = ["--verify", "before"];

/** Writes until it is disposed. It goes on after each error, as an application does. */
class Application implements AsyncDisposable {
  orders = 500;
  error = "";
  #isRunning = true;
  readonly #ended: Promise<void>;

  constructor(url: string) {
    this.#ended = this.#write(postgres(url, { max: 1 }));
  }

  async untilWritten(): Promise<void> {
    const { orders } = this;
    await until(() => this.orders > orders);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isRunning = false;
    await this.#ended;
  }

  async #write(sql: postgres.Sql): Promise<void> {
    while (this.#isRunning) {
      await sql`with counted as (update counters set n = n + 1) insert into orders (total) values (1)`
        .then(() => this.orders++, ({ message }) => this.error = message);
      await pause(20);
    }
    await sql.end({ timeout: 0 });
  }
}

testOrSkip(postgresMissing, "a short downtime", async (t) => {
  await using server = await PostgresServer.start();
  await using router = await EmbeddedRouter.start();

  await t.step("the switch checks only what is not proven", async () => {
    await using moving = await Moving.create("shop", router, server);
    const { source, target } = moving;
    await source.unsafe(shop);
    await moving.mirror();
    assertStringIncludes(
      (await moving.cutover(78, ...before)).stderr,
      "no proof",
    );
    await router.ctl("verify", "shop");
    await using application = new Application(moving.sourceUrl);
    await target`update counters set note = 'wrong'`;
    const { proof } = await moving.cutover(0, "--prepare", ...before);
    assertEquals([proof!.tables, proof!.busy], [2, 1]);

    await source`create table items as select generate_series(1, 3) as id`;
    await source`alter table items add primary key (id)`;
    const checked = await router.ctl(
      "cutover",
      "shop",
      "--no-freeze",
      "--check",
      ...before,
    );
    for (
      const line of [
        `-- Proven at ${proof!.at}: `,
        "-- In the downtime: copy public.history (16.0 KiB)",
        "-- In the downtime: refresh public.notes (16.0 KiB)",
        "-- In the downtime: verify public.items (about ",
      ]
    ) assertStringIncludes(checked.stdout, line);

    const failed = await moving.defaultCutover(78, ...before);
    assertStringIncludes(failed.stderr, "wrong rows in public.counters.");
    assertStringIncludes(failed.stderr, "The source accepts writes again");
    await application.untilWritten();
    await source`update counters set note = repeat('y', 9000)`;

    const switched = await moving.defaultCutover(0, ...before);
    assertEquals([switched.rows, switched.proof], [4, proof]);
    assertStringIncludes(application.error, "read-only transaction");
    await moving.assertEqualData();
    const [{ count } = {}] = await target`select count(*)::int from orders`;
    assert(count >= application.orders);
    assertEquals(await moving.hasSlot(), false);
    await moving.cutover(0);
    await using late = new Application(moving.targetUrl);
    await late.untilWritten();

    await server.restore(switched.undo_freeze!, moving.sourceUrl);
    await application.untilWritten();
    const written =
      /after the switch.*: table public.counters, table public.orders/;
    assertMatch((await moving.cutover(78)).stderr, written);
    assertMatch((await router.ctl("delete", "shop")).stderr, written);
  });

  await t.step({
    name: "a void proof is refused",
    ignore: !Deno.args.includes("long"),
    fn: async () => {
      await using moving = await Moving.create("void", router, server);
      const { source, target } = moving;
      await source.unsafe(`${shop}; create table logs (note text)`);
      await moving.mirror();
      const publish = (kinds: string) =>
        source.unsafe(
          `do $$ begin execute format('alter publication %I set (publish = %L)',
          (select pubname from pg_publication), '${kinds}'); end $$`,
        );
      const causes: Record<string, () => Promise<unknown>> = {
        "a gap or a new copy has touched public.orders.": () =>
          router.ctl("recopy", "void", "public.orders"),
        "a migration has changed public.orders.": () =>
          source`alter table orders add state text default 'new'`,
        "a migration has changed the publication.": async () => {
          await publish("insert");
          const { stdout } = await moving.cutover(78, "--prepare", ...before);
          assertStringIncludes(stdout, "It omits update, delete, truncate");
          await publish("insert, update, delete, truncate");
        },
        "the pipeline was changed.": () => moving.mirror({ exclude: ["logs"] }),
        "the mirror waits. Gap": async () => {
          await router.ctl("disable", "void");
          await until(async () =>
            (await source`select pg_drop_replication_slot(slot_name) from pg_replication_slots where not active`)
              .length > 0
          );
          await source`update orders set total = 0`;
          await router.ctl("enable", "void");
          await until(async () =>
            (await router.ctl("status", "void")).stdout.includes("gaps accept")
          );
        },
      };
      for (const [reason, cause] of Object.entries(causes)) {
        await moving.cutover(0, "--prepare", ...before);
        await cause();
        const { stderr } = await moving.defaultCutover(78, ...before);
        assertStringIncludes(stderr, `is void, because ${reason}`);
        assert(!stderr.includes("freezing"));
      }
      await router.ctl("gaps", "accept", "void");
      const refusal = async (...flags: string[]) =>
        (await moving.cutover(78, ...before, ...flags)).stderr;
      assertStringIncludes(await refusal(), "a gap or a new copy");
      await target`delete from orders where id = 1`;
      assertStringIncludes(await refusal("--prepare"), "rows in public.orders");
      assertStringIncludes(await refusal(), "no proof");
      await router.ctl("verify", "void", "--repair");
      await moving.cutover(0, "--prepare", ...before);

      const held = moving.targetAdmin;
      await using client = await VerifyClient.connect(router.url);
      const request = { pipelineId: "void", verify: "before" };
      const writes = {
        // The mirror brings this write, but the application is evidently running.
        "the mirrored tables": "update orders set total = 7 where id = 2",
        "table public.logs": "insert into logs values ('late')",
      };
      for (const [name, write] of Object.entries(writes)) {
        await assertRejects(
          async () => {
            for await (const { activity } of client.cutover(request)) {
              // The copy waits for this lock, so the write comes in time.
              if (activity.startsWith("confirming")) {
                await held.unsafe("begin; lock history in share mode");
              }
              if (!activity.startsWith("copying")) continue;
              await source.unsafe(write);
              await held`commit`;
            }
          },
          Error,
          `still written: ${name}`,
        );
      }
      await source`delete from logs`;
      await moving.cutover(0, ...before);
      await moving.assertEqualData();
      assertEquals((await router.ctl("delete", "void")).stderr, "");
    },
  });

  await t.step("--check tests the rights for the freeze", async () => {
    await using moving = await Moving.create("rights", router, server);
    await moving.source`create table orders (id int primary key)`;
    const url = (name: string, kind: string) => ({
      url:
        `${moving.sourceUrl}?application_name=${name}&target_session_attrs=${kind}`,
    });
    await moving.mirror(url("shop", "read-write"));
    const { stdout } = await moving.defaultCutover(78, "--check");
    assertMatch(stdout, /application_name.*target_session_attrs=primary/s);
    await moving.mirror(url("shop-conveyor", "primary"));
    await server.superuser.unsafe(`
      create role clerk login password 'secret'; create role boss;
      alter role clerk set default_transaction_read_only = off;
      grant create on database rights to mover; alter database rights owner to boss`);
    await using stack = new AsyncDisposableStack();
    const clerk = stack.adopt(
      postgres(`postgres://clerk:secret@127.0.0.1:${server.port}/rights`),
      (sql) => sql.end(),
    );
    await clerk`select`;
    const { differences } = await moving.defaultCutover(78, "--check");
    const statements = differences.map(({ reason }) => reason.split(": ")[1]);
    assertEquals(statements, [
      "GRANT boss TO mover;",
      "GRANT pg_signal_backend TO mover;",
      "ALTER ROLE clerk RESET default_transaction_read_only;",
    ]);
    await server.restore(statements.join(""));
    // A member of a superuser may still not end its sessions.
    await moving.sourceAdmin.unsafe(`grant postgres to mover;
      alter role mover in database rights set work_mem = '5MB'`);
    const { warnings } = await moving.defaultCutover(0, "--no-owner");
    await server.superuser`revoke postgres from mover`;
    assertStringIncludes(warnings.join(), "sessions of the superuser postgres");
    assertStringIncludes(
      warnings.join(),
      "--no-owner: setting work_mem of role mover in the database",
    );
    await assertRejects(
      () => clerk`create temp table t ()`,
      Error,
      "read-only",
    );
  });

  await t.step("a write to a large table is found after the mark", async () => {
    await using moving = await Moving.create("large", router, server);
    const { source } = moving;
    await source.unsafe(`
      create table big (id int, pad text) with (fillfactor = 10);
      insert into big select generate_series(1, 2200), repeat('x', 900)`);
    await using stack = new AsyncDisposableStack();
    const sql = stack.adopt(
      postgres(moving.sourceUrl, {
        connection: { application_name: "conveyor" },
        max: 1,
      }),
      (sql) => sql.end(),
    );
    const counted = async () => {
      await source`select pg_stat_force_next_flush()`;
      await source`select`;
    };
    const found = async (early: string, late: string) => {
      await counted();
      await source.unsafe(early);
      const mark = await writeMark(sql);
      await source.unsafe(late);
      await counted();
      return await writtenSince(sql, mark);
    };
    const update = "update big set id = 0 where id < 2";
    assertEquals(await found(update, "select"), []);
    assertEquals(await found("select", update), ["table public.big"]);
    assertEquals(await found("select", "delete from big where id = 9"), [
      "perhaps table public.big (by the server's statistics)",
    ]);
    assertEquals(await found("select", "truncate big"), ["table public.big"]);
  });
});
