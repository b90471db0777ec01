/** The `postgres` source after edits of its options, its publication and its server. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { postgresSource } from "../../../lib/connectors/postgres/definition.ts";
import { driver } from "../../../lib/connectors/postgres/source.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import type { CursorRecord } from "../../../lib/sdk/cursors/cursor_record.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  optionsOf,
  Reading,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import { PostgresServer } from "../../fixtures/servers/postgres.ts";
import { postgres18Missing } from "../../fixtures/servers/postgres18.ts";
import { openSource, untilNoReader } from "./slot.ts";

shortenPolls();

testOrSkip(postgres18Missing, "postgres source after edits", async (t) => {
  await using server = await PostgresServer.start(18);
  const { sql, url } = server;
  const stage = stageOf();
  const open = (given: object) => openSource(server, stage, given);
  await sql`create table plain (id int primary key)`;

  await t.step("another slot begins with a gap", async () => {
    await using old = await open({ tables: ["plain"], slot: "old" });
    await sql`insert into plain values (1), (2)`;
    const [read] = await old.take(1);
    await using source = await open({ tables: ["plain"], slot: "new" });
    await using reading = await source.read(read!.cursor);
    await reading.until(/changed from "old" to "new"/);
  });

  const dropAsAdvised = async (warning: string): Promise<void> => {
    const [, advised, slot] = /keeps all WAL.* run: (.*'(\w+)'\))/.exec(
      warning,
    )!;
    const found = () =>
      sql`select active from pg_replication_slots where slot_name = ${slot!}`;
    await until(async () => !(await found())[0]!.active);
    await sql.unsafe(advised!);
    assertEquals((await found()).length, 0);
  };

  await t.step("apply names the slot that an edit leaves", async () => {
    await using router = await HostedRouter.start({ env: { PG_URL: url } });
    const readySlots = async () =>
      (await sql`select from pg_replication_slots where confirmed_flush_lsn is not null`)
        .length;
    const apply = async (id: string, table: string, more = "") => {
      const slots = await readySlots();
      const warnings = await router.apply(`id: edited
enabled: true
stages:
  - { id: ${id}, connector: { postgres: { url: "\${env:PG_URL}", tables: [${table}]${more} } } }
  - { id: out, connector: log }
edges: [${id} -> out]`);
      await until(async () => await readySlots() > slots);
      return warnings;
    };
    // With the same table, "second" would be refused as a rename without `was`.
    await sql`create table later (id int primary key)`;
    await apply("first", "plain");
    await dropAsAdvised(await apply("second", "later"));
    await dropAsAdvised(await apply("second", "later", ", slot: named"));
    await router.ctl("delete", "edited", "--force");
    assertEquals(await readySlots(), 0);
  });

  await t.step("the source names its slot on an earlier server", async () => {
    await using other = await PostgresServer.start(18);
    await other.sql`create table plain (id int primary key)`;
    const warning = () =>
      stage.logged.find((line) => /^Server has changed/.test(line));
    await using old = await open({ tables: ["plain"] });
    await sql`insert into plain values (-1), (-2)`;
    const [read] = await old.take(1);
    await old.take(1, read!.cursor);
    assertEquals(warning(), undefined);
    await using moved = await openSource(other, stage, { tables: ["plain"] });
    await other.sql`insert into plain values (1)`;
    await moved.take(1, read!.cursor);
    await dropAsAdvised(warning()!);
  });

  const refusal = async (given: object): Promise<string> =>
    (await rejection(
      driver.check!(optionsOf(postgresSource, { url, ...given }), stage),
      Code.FailedPrecondition,
    )).message;

  await t.step(
    "the advice for a publication of the user loses no change",
    async () => {
      await sql`create table kept (id int primary key)`;
      await sql`create publication theirs for table kept`;
      await sql`create publication older for table kept`;
      await using first = await open({ publication: "older", slot: "theirs" });
      await sql`insert into kept values (1), (2), (3)`;
      let [{ cursor }] = await first.take(1) as [CursorRecord];
      const readsOn = async (
        publication: string,
        id: number,
      ): Promise<void> => {
        const options = optionsOf(postgresSource, {
          url,
          publication,
          slot: "theirs",
        });
        await untilNoReader(server);
        await using reading = new Reading(
          await driver.open(options, stage) as Reader,
          cursor,
        );
        const [record] = await reading.take(1);
        assertEquals(
          [JSON.parse(textOf(record!.payload)).after, reading.gaps],
          [{ id }, []],
        );
        cursor = record!.cursor;
      };
      const given = { tables: ["kept"], slot: "theirs" };
      const [, advised] = /replace "tables" with publication: (\w+)/.exec(
        await refusal(given),
      )!;
      await readsOn(advised!, 2);
      await sql`drop publication theirs`;
      assertMatch(
        await refusal(given),
        /If an older publication has the tables/,
      );
      await readsOn("older", 3);
      await untilNoReader(server);
      await sql`select pg_drop_replication_slot('theirs')`;
    },
  );

  await t.step(
    "the advice for the slot of another pipeline loses no change",
    async () => {
      const given = { tables: ["kept"], slot: "handed" };
      await using _ = await openSource(server, {
        ...stage,
        pipelineId: "earlier",
      }, given);
      await sql`insert into kept values (4)`;
      const [, advised] = /disable it and run: (.*)/.exec(
        await refusal(given),
      )!;
      await sql.unsafe(advised!);
      await untilNoReader(server);
      await using reading = new Reading(
        await driver.open(
          optionsOf(postgresSource, { url, ...given }),
          stage,
        ) as Reader,
      );
      const [record] = await reading.take(1);
      assertEquals(
        [JSON.parse(textOf(record!.payload)).after, reading.gaps],
        [{
          id: 4,
        }, []],
      );
    },
  );

  await t.step("a table that was briefly unpublished is a gap", async () => {
    await using source = await open({ tables: ["plain"], slot: "brief" });
    await using reading = await source.read();
    await reading.next();
    await sql`alter publication brief drop table plain`;
    await sql`insert into plain values (3)`;
    await sql`alter publication brief add table plain`;
    await reading.until(/came back: changes of plain/);
  });

  await t.step(
    "reads a part of a table, and names omitted changes",
    async () => {
      await sql.unsafe(
        `create table "Odd ""Name" (id int primary key, hidden text, at timestamptz, n numeric);
      create publication part for table "Odd ""Name" (id, at, n) with (publish = 'insert, truncate')`,
      );
      const given = { publication: "part" };
      assertMatch(
        `${await driver.check!(
          optionsOf(postgresSource, { url, ...given }),
          stage,
        )}`,
        /does not send update, delete/,
      );
      await using source = await open(given);
      await sql`insert into "Odd ""Name" values (1, 'x', '-infinity', 'NaN')`;
      const [record] = await source.take(1);
      const { table, after } = JSON.parse(textOf(record!.payload));
      assertEquals(table, 'public.Odd "Name');
      assertEquals(after, { id: 1, at: "-infinity", n: "NaN" });
    },
  );

  await t.step(
    "a standby that holds changes back is logged, and is no gap",
    async () => {
      await sql`select pg_create_physical_replication_slot('down')`;
      await using source = await open({ tables: ["plain"] });
      await server.restart("synchronized_standby_slots=down");
      await sql`insert into plain values (4)`;
      await using reading = await source.read();
      const taken = reading.take(1);
      await until(() => /PostgreSQL warns: .*"down"/.test(stage.logged.join()));
      await sql`select pg_drop_replication_slot('down')`;
      await sql`select pg_create_physical_replication_slot('down', true)`;
      await sql`select pg_replication_slot_advance('down', pg_current_wal_flush_lsn())`;
      await taken;
      assertEquals(reading.gaps, []);
    },
  );
});
