/** `apply` refuses a `postgres` sink that can store nothing, and passes it after the step that it advises. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { postgresSink } from "../../../lib/connectors/postgres/definition.ts";
import { driver as mirror } from "../../../lib/connectors/postgres/mirror/sink.ts";
import { driver } from "../../../lib/connectors/postgres/sink.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

testOrSkip(postgresMissing, "postgres sink at apply", async (t) => {
  await using server = await PostgresServer.start();
  const { sql } = server, url = server.url.replace("//postgres", "//writer");
  await sql`create user writer password 'elephant'`;
  const options = (given: object) =>
    optionsOf(postgresSink, { url, table: "t", ...given });
  const check = (given: object) => driver.check!(options(given), stageOf());
  const refusal = async (given: object) =>
    (await rejection(check(given), Code.FailedPrecondition)).message;
  const table = "create table t (id int primary key, n int)";
  const granted = "grant all on t to writer";
  const secured =
    `${table}; ${granted}; alter table t enable row level security`;
  const open = "create policy open on t to writer using (true)";
  const update = { on_conflict: "update" };

  /** Without `mend`, the message has the grants. */
  const situations: [setUp: string, given: object, RegExp, mend?: string][] = [
    [`${table}; grant insert on t to writer`, update, /permission denied/],
    [`${table}; grant insert (n) on t to writer`, {}, /INSERT \(id\)/],
    [
      `create table t (own serial, id int); ${granted}`,
      { columns: { id: "json.id" } },
      /USAGE ON SEQUENCE/,
    ],
    [secured, {}, /no policy .* INSERT/, open],
    [
      `${secured}; create policy p on t to postgres using (true)`,
      {},
      /no policy/,
      open,
    ],
    [
      `${secured}; create policy p on t with check (false)`,
      {},
      /no policy/,
      open,
    ],
    [
      `${secured}; create policy p on t for insert with check (true)`,
      update,
      /no policy .* SELECT/,
      open,
    ],
    [
      `create table t (id int, must text not null); ${granted}`,
      { columns: { id: "json.id" } },
      /no value: must\./,
      "alter table t alter must set default ''",
    ],
    [
      `create table t (id int) partition by list (id); ${granted}`,
      {},
      /no partition/,
      "create table part partition of t default",
    ],
    [
      `${table}; ${granted}; create rule r as on insert to t do instead nothing`,
      {},
      /drops each row/,
      "drop rule r on t",
    ],
    [
      `create table t (id int unique deferrable, n int); ${granted}`,
      { on_conflict: "nothing" },
      /deferrable/,
      "alter table t drop constraint t_id_key, add unique (id)",
    ],
    [
      `${table}; ${granted}; alter user writer set default_transaction_read_only = on`,
      {},
      /read-only for this user/,
      "alter user writer reset all",
    ],
  ];
  for (const [setUp, given, reason, mend] of situations) {
    await t.step(`${reason} after: ${setUp}`, async () => {
      await sql.unsafe(`drop table if exists t; ${setUp}`);
      const message = await refusal(given);
      assertMatch(message, reason);
      await sql.unsafe(
        mend ??
          message.split("Grant ")[1]!.split(", ")
            .map((grant) => `grant ${grant} to writer`).join(";"),
      );
      assertEquals(await check(given), []);
      assertEquals(await server.count("t"), 0);
      await using sink = await openSink(driver, options(given));
      assertEquals(await sink.write(['{"id":1}']), ["ok"]);
      assertEquals(await server.count("t"), 1);
    });
  }

  await t.step("only warns of what some records do not need", async () => {
    await sql.unsafe(`drop table t; create table t (id int, secret int);
      grant insert (id) on t to writer`);
    assertMatch((await check({})).join(), /Grant INSERT \(secret\)/);
  });

  await t.step("only warns if a trigger stores the record", async () => {
    await sql.unsafe(`drop table t; ${secured}; create table inbox (id int);
      create function pass() returns trigger language plpgsql security definer
        as 'begin insert into inbox values (new.id); return null; end';
      create trigger pass before insert on t for each row execute function pass()`);
    assertMatch((await check({})).join(), /no policy/);
    await using sink = await openSink(driver, options({}));
    assertEquals(await sink.write(['{"id":1}']), ["ok"]);
    assertEquals(await server.count("inbox"), 1);
  });

  await t.step("refuses a view that takes no row", async () => {
    await sql.unsafe(
      "create view sums as select id from t group by id; grant all on sums to writer",
    );
    assertMatch(await refusal({ table: "sums" }), /takes no INSERT/);
  });

  await t.step("refuses a standby for each kind of sink", async () => {
    await using standby = await server.startStandby();
    const { url } = standby;
    for (
      const given of [
        {},
        { table: "new", create: true },
        { table: "t_{{key}}" },
      ]
    ) {
      assertMatch(await refusal({ url, ...given }), /read-only standby/);
    }
    await rejection(
      mirror.check!(optionsOf(postgresSink, { url, mirror: true }), stageOf()),
      Code.FailedPrecondition,
    );
  });
});
