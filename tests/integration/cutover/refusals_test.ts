/** Goal: `cutover` exits with 0 only if the application can start, and `delete` warns of what is missing. */
import {
  assert,
  assertEquals,
  assertMatch,
  assertStringIncludes,
} from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { Moving } from "./moving.ts";

const orders = `create table orders (id serial primary key, note text);
  insert into orders (note) values ('a'), ('b');`;

testOrSkip(postgresMissing, "cutover refuses", async (t) => {
  await using server = await PostgresServer.start();
  // The first pg_dump of the router's PATH is this script.
  const script = `${server.folder}/pg_dump`, PATH = Deno.env.get("PATH");
  const setDumper = (text: string) =>
    Deno.writeTextFile(script, `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  await using router = await HostedRouter.start({
    env: { PATH: server.folder },
  });
  await using moving = await Moving.create("shop", router, server);
  const { source, target } = moving;
  await server.sql`create role app`;
  await source.unsafe(
    `${orders} create table logs as select 1 as id; grant select on logs to app`,
  );
  await moving.mirror({ exclude: ["logs"] });
  const refusal = async (code: number, ...flags: string[]) => {
    const { stderr, phase } = await moving.cutover(code, ...flags);
    assertEquals([phase, await moving.hasSlot()], ["failed", true]);
    return stderr;
  };

  await t.step("without a pg_dump that fits", async () => {
    assertStringIncludes(
      await refusal(78),
      "The router finds no pg_dump. Install",
    );
    await setDumper("echo 'pg_dump (PostgreSQL) 13.2'");
    assertMatch(
      await refusal(78),
      /has version 13, and a server has version \d+/,
    );
    await setDumper(
      `echo "$@" >>${script}.args; PATH=${PATH} exec pg_dump "$@"`,
    );
  });

  await t.step("a table that the pipeline leaves out", async () => {
    const { stderr, differences } = await moving.cutover(78);
    assertEquals(differences.map(({ object, state }) => [object, state]), [[
      "table public.logs",
      "left out",
    ]]);
    assertStringIncludes(stderr, "--partial");
    const args = await Deno.readTextFile(`${script}.args`);
    assert(args.includes("--schema-only") && !args.includes("elephant"), args);
  });

  await t.step("a wrong row", async () => {
    await target`update orders set note = 'wrong' where id = 1`;
    assertStringIncludes(
      await refusal(78, "--partial"),
      "wrong rows in public.orders. To mend them, run: conveyor verify shop --repair",
    );
  });

  await t.step("a transaction that is still writing", async () => {
    await source.begin(async (sql) => {
      await sql`insert into orders (note) values ('c')`;
      assertMatch(
        (await moving.cutover(69, "--partial")).stderr,
        /still written: an open transaction of mover \(PID \d+\)/,
      );
    });
  });

  await t.step(
    "the lag counts a copy that waits, and delete warns",
    async () => {
      await source.unsafe(
        "create index by_note on orders (note); create sequence numbers; select nextval('numbers')",
      );
      const status = async () => (await router.ctl("status", "shop")).stdout;
      // A copy waits for the transactions that were writing when the source found its table.
      await using other = await Moving.create("other", router, server);
      await other.source.begin(async (sql) => {
        await sql`select pg_current_xact_id()`;
        await source`create table late (id int primary key)`;
        await until(async () =>
          /public.late +(queued|copying)/.test(await status())
        );
        await until(async () => /source .* 8.0 KiB/.test(await status()));
        const { stderr } = await router.ctl("delete", "shop", "--force");
        assertMatch(
          stderr,
          /copy of these tables is not complete.*public.late/,
        );
        assertMatch(stderr, /differs in: .*index public.by_note/);
        assertMatch(stderr, /sequences.*public.numbers \(1\)/);
      });
    },
  );

  await t.step("other names, and other targets", async () => {
    await moving.mirror({}, { table: "copy.{{table}}" });
    assertStringIncludes(await refusal(78), 'the option "table"');
    await moving.mirror({}, {}, { sqlite: { path: "copy.db", mirror: true } });
    assertStringIncludes(
      await refusal(78),
      "it mirrors from postgres to sqlite, and an application can move only from ",
    );
  });

  await t.step("without the permission to run pg_dump", async () => {
    const deno = onLoopback.filter((flag) => flag !== "--allow-run");
    await using strict = await HostedRouter.start({ deno });
    await using other = await Moving.create("strict", strict, server);
    await other.mirror();
    assertStringIncludes(
      (await other.cutover(78)).stderr,
      "start the router with --allow-run=pg_dump",
    );
  });
});
