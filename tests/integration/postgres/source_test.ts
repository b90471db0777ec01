/** The driver of the `postgres` source against a real server. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import {
  postgresSource,
  slotOf,
} from "../../../lib/connectors/postgres/definition.ts";
import { driver } from "../../../lib/connectors/postgres/source.ts";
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
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { openSource } from "./slot.ts";

shortenPolls();

const jsonOf = ({ payload }: CursorRecord) => JSON.parse(textOf(payload));
const idsOf = (records: CursorRecord[]) =>
  records.map((record) => jsonOf(record).after.id);

testOrSkip(postgresMissing, "postgres source", async (t) => {
  await using server = await PostgresServer.start();
  const { sql, url } = server;
  const stage = stageOf();
  const options = (given: object) =>
    optionsOf(postgresSource, { url, ...given });
  const slotPasses = (column: string, lsn: string) =>
    sql`select from pg_replication_slots where ${sql(column)} >= ${lsn}::pg_lsn`
      .then(({ length }) => length > 0);
  const slot = slotOf(options({ tables: ["any"] }), stage);
  const open = (given: object) => openSource(server, stage, given);

  await t.step("reports each kind of change with exact values", async () => {
    await sql`alter database postgres set timezone = 'Asia/Tokyo'`;
    await sql`create table "Or'ders" (id bigint primary key, n numeric, f real, ok bool,
      at timestamptz, doc json, note text)`;
    await using source = await open({ tables: [`"Or'ders"`] });
    await sql.unsafe(`
      insert into "Or'ders" values (9007199254740993, 1.10, 'NaN', true,
        '2026-01-31 09:00:00.123456+01', '[1,\n2]', '\ufeff"ü');
      alter table "Or'ders" drop n, drop f, drop at, drop doc, drop note;
      update "Or'ders" set id = 2, ok = null;
      delete from "Or'ders";
      truncate "Or'ders"`);
    const records = await source.take(4);
    const table = `"table":"public.Or'ders"`;
    assertEquals(records.map(({ payload }) => textOf(payload)), [
      `{"op":"insert",${table},"before":null,"after":{"id":9007199254740993,"n":1.10,"f":"NaN",` +
      `"ok":true,"at":"2026-01-31T08:00:00.123456Z","doc":[1, 2],"note":"\ufeff\\"ü"}}`,
      `{"op":"update",${table},"before":{"id":9007199254740993},"after":{"id":2,"ok":null}}`,
      `{"op":"delete",${table},"before":{"id":2},"after":null}`,
      `{"op":"truncate",${table},"before":null,"after":null}`,
    ]);
    const { key, recordType, eventTime } = records[2]!;
    assertEquals(
      [textOf(key), recordType],
      ['{"id":2}', "public.Or'ders.delete"],
    );
    assert(Math.abs(Number(eventTime!.seconds) - Date.now() / 1_000) < 600);
  });

  await t.step("marks an update of a key", async () => {
    for (const identity of ["default", "full"]) {
      const table = `keyed_${identity}`;
      const keysOf = ({ metadata }) =>
        [metadata["change.old_key"], metadata["change.new_key"]].join(" ");
      await sql.unsafe(
        `create table ${table} (v int, a int, b text, primary key (a, b));
        alter table ${table} replica identity ${identity};
        insert into ${table} values (0, 1, 'x'), (0, 2, 'x')`,
      );
      await using source = await open({ tables: [table] });
      await using reading = await source.read();
      await sql`update ${sql(table)} set v = 1`;
      assertEquals((await reading.take(2)).map(keysOf), [" ", " "]);
      await sql`update ${sql(table)} set b = 'y'`;
      const records = await reading.take(2);
      assertEquals(records.map((each) => jsonOf(each).before.b), ["x", "x"]);
      assertEquals(keysOf(records[1]), '{"a":2,"b":"x"} {"a":2,"b":"y"}');
    }
  });

  await t.step("gives times in the zone that the URL names", async () => {
    await sql`create table zoned (at timestamptz primary key)`;
    await using source = await open({
      url: `${url}?timezone=Europe/Oslo`,
      tables: ["zoned"],
    });
    await sql`insert into zoned values ('2026-01-31 08:00Z')`;
    const [record] = await source.take(1);
    assertEquals(jsonOf(record!).after.at, "2026-01-31T09:00:00+01");
  });

  await t.step(
    "names unchanged TOAST values, or takes them from the old row",
    async () => {
      await sql.unsafe(
        `create table docs (id int primary key, n int, body text);
      alter table docs alter body set storage external;
      insert into docs values (1, 0, repeat('x', 500000))`,
      );
      await using source = await open({ tables: ["docs"] });
      await sql.unsafe(`update docs set n = 1;
      alter table docs replica identity full; update docs set n = 2`);
      const records = await source.take(2);
      const [partial, full] = records.map(jsonOf);
      assertEquals(
        [partial.after, partial.unchanged],
        [{ id: 1, n: 1 }, [
          "body",
        ]],
      );
      assertEquals(
        [full.after.body.length, full.unchanged],
        [500_000, undefined],
      );
      assertEquals(records.map(({ key }) => textOf(key)), [
        '{"id":1}',
        '{"id":1}',
      ]);
    },
  );

  await t.step(
    "resumes inside a large transaction, also after a crash",
    async () => {
      await sql`create table bulk (id int primary key)`;
      await using source = await open({ tables: ["bulk"] });
      const ids = Array.from({ length: 100_000 }, (_, at) => at);
      // The rows of a COPY share their LSNs.
      const copy = await sql`copy bulk from stdin`.writable();
      await new Promise((resolve) =>
        copy.end(ids.join("\n"), () => resolve(0))
      );
      await using reading = await source.read();
      const head = await reading.take(12_345);
      const { cursor, metadata } = head.at(-1)!;
      await source.reader.stored!(0, cursor);
      await until(() =>
        slotPasses("confirmed_flush_lsn", metadata!["postgres.lsn"]!)
      );
      await server.restart();
      await rejection(reading.take(Infinity), Code.Unavailable);
      const all = [
        ...head,
        ...await source.take(ids.length - head.length, cursor),
      ];
      assertEquals(idsOf(all), ids);
      assertEquals(new Set(all.map(({ cursor }) => cursor)).size, ids.length);
    },
  );

  await t.step(
    "follows the order of commits, and resumes at every cursor",
    async () => {
      await sql.unsafe(
        `create table events (id int primary key) partition by range (id);
      create table events_all partition of events default`,
      );
      await using source = await open({ tables: ["events"] });
      await sql.begin(async (slow) => {
        await slow.unsafe(`insert into events values (2);
        savepoint s; insert into events values (0); rollback to s;
        insert into events values (3)`);
        await sql`insert into events values (1)`;
      });
      const records = await source.take(3);
      assertEquals(idsOf(records), [1, 2, 3]);
      assertEquals(records[0]!.recordType, "public.events.insert");
      const keyOf = ({ id }: CursorRecord) => textOf(id!.idempotencyKey);
      const keys = records.map(({ cursor }) => `test/stage/0/${cursor}`);
      for (const done of [1, 2]) {
        const rest = await source.take(3 - done, records[done - 1]!.cursor);
        assertEquals(idsOf(rest), [1, 2, 3].slice(done));
        assertEquals(rest.map(keyOf), keys.slice(done));
      }
    },
  );

  await t.step(
    "makes the server wait under backpressure, also with TLS",
    async () => {
      await sql`create table wide (id int primary key, body text)`;
      await using source = await open({
        url: url.replace("127.0.0.1", "localhost"),
        tls: { ca: await Deno.readTextFile("tests/fixtures/net/tls/ca.pem") },
        tables: ["wide"],
      });
      await sql`insert into wide select generate_series(1, 1000), repeat('x', 100000)`;
      await using reading = await source.read();
      const [first] = await reading.take(1);
      const replies = new Set<string>();
      await until(async () => {
        const [sender] = await sql`select reply_time::text,
        sent_lsn > ${first!
          .metadata![
            "postgres.lsn"
          ]!}::pg_lsn as sent_all from pg_stat_replication`;
        assert(!sender!.sent_all);
        return replies.add(sender!.reply_time).size > 3;
      });
      assertEquals(idsOf(await reading.take(999)).at(-1), 1_000);
    },
  );

  await t.step(
    "escapes texts, and reads a large change without TLS",
    async () => {
      await sql`create table texts (id serial primary key, body text)`;
      await using source = await open({
        url: `${url}?sslmode=disable`,
        tables: ["texts"],
      });
      const texts = ["", "😀".repeat(500_000)];
      for (let i = 4; i < 1_024; i++) {
        texts.push(`${"a".repeat(i % 4)}${String.fromCharCode(i >> 2)}ü€`);
      }
      await sql`insert into texts ${sql(texts.map((body) => ({ body })))}`;
      await using reading = await source.read();
      const records = await reading.take(texts.length);
      assertEquals(records.map((record) => jsonOf(record).after.body), texts);

      await using second = new Reading(source.reader);
      const { message } = await rejection(second.next(), Code.Unavailable);
      assertStringIncludes(message, "is active for PID");

      // The message advises to stop the other reader.
      await sql`insert into texts (body) values ('later')`;
      await reading[Symbol.asyncDispose]();
      await using third = new Reading(source.reader, records.at(-1)!.cursor);
      const [later] = await third.take(1);
      assertEquals([jsonOf(later!).after.body, third.gaps], ["later", []]);
    },
  );

  await t.step("releases WAL while its tables are idle", async () => {
    await using source = await open({ tables: ["events"] });
    await using reading = await source.read();
    await sql`delete from bulk`;
    const [written] = await sql`select pg_current_wal_lsn() as lsn`;
    await until(async () => {
      await sql`checkpoint`;
      await source.reader.stored!(0, (await reading.next()).cursor);
      return await slotPasses("restart_lsn", written!.lsn);
    });
  });

  await t.step(
    "follows edited tables, and ignores foreign cursors",
    async () => {
      await using _before = await open({ tables: ["events"] });
      await using source = await open({ tables: ["bulk"] });
      await sql.unsafe(
        "insert into events values (4); insert into bulk values (5)",
      );
      const [{ cursor }] = await source.take(1) as [CursorRecord];
      const ofOtherServer = cursor.replace(/\d+/, "1");
      const beyondTheEnd = cursor.replace("@", "@999");
      const gaps = [];
      for (const foreign of ["generate:7", ofOtherServer, beyondTheEnd]) {
        await using reading = await source.read(foreign);
        assertEquals(idsOf(await reading.take(1)), [5]);
        gaps.push(...reading.gaps.map(({ what }) => what.split(":")[0]));
      }
      assertEquals(gaps, [
        "Server was replaced, upgraded or restored",
        "Server was replaced, upgraded or restored",
      ]);
    },
  );

  await t.step(
    "says so if the slot has lost its WAL, and then replaces it",
    async () => {
      await server.restart("max_slot_wal_keep_size=0");
      await using source = await open({ tables: ["bulk"] });
      await sql`insert into bulk values (6)`;
      const [{ cursor }] = await source.take(1) as [CursorRecord];
      await until(async () => {
        await sql.unsafe("select pg_switch_wal(); checkpoint");
        return (await sql`select from pg_replication_slots where wal_status = 'lost'`)
          .length > 0;
      });
      await using reading = await source.read(cursor);
      await reading.until(/has lost its WAL/);
      assertEquals(
        (await sql`select from pg_replication_slots where wal_status = 'lost'`)
          .length,
        1,
      );
      await reading.next();
      assertEquals(reading.gaps.map(({ onGap }) => onGap), ["stop"]);
      await sql`insert into bulk values (7)`;
      assertEquals(idsOf(await reading.take(1)), [7]);
    },
  );

  await t.step(
    "reads a publication of the user, and does not remove it",
    async () => {
      await sql`create publication "it's, mine" for table bulk`;
      {
        await using source = await open({ publication: "it's, mine" });
        await sql`insert into bulk values (8)`;
        assertEquals(idsOf(await source.take(1)), [8]);
        const { message } = await rejection(
          driver.check!(options({ tables: ["bulk"] }), stage),
          Code.FailedPrecondition,
        );
        assertStringIncludes(message, `"${slot}" was not created for them`);
      }
      assertEquals(
        await driver.check!(options({ tables: ["bulk"] }), stage),
        [],
      );
      const left = await sql`select pubname from pg_publication
      union select slot_name from pg_replication_slots`;
      assertEquals([...left], [{ pubname: "it's, mine" }]);
    },
  );

  await t.step("refuses options that do not fit the database", async () => {
    await sql.unsafe(
      "create table keyless (n int); create user guest password 'elephant'",
    );
    const guest = url.replace("//postgres", "//guest");
    const refuses = async (given: object, says: string) => {
      const checking = driver.check!(options(given), stage);
      assertStringIncludes(
        (await rejection(checking, Code.FailedPrecondition)).message,
        says,
      );
    };
    await refuses({ tables: ["nope"] }, '"nope": it does not exist');
    await refuses({ publication: "nope" }, '"nope": it does not exist');
    await refuses({ tables: ["keyless"] }, "needs a primary key");
    await refuses({ url: guest, tables: ["bulk"] }, "only its owner");
    await refuses({ url: guest, publication: "it's, mine" }, "SQLSTATE 42501");
    await server.restart("wal_level=replica");
    const advice = "ALTER SYSTEM SET wal_level = logical";
    await refuses(
      { tables: ["bulk"] },
      `must be "logical", found "replica". Run "${advice}"`,
    );
    await server.sql.unsafe(advice);
    const [next] = await server
      .sql`select setting from pg_file_settings where name = 'wal_level'`;
    assertEquals(next, { setting: "logical" });
  });
});

testOrSkip(
  postgresMissing,
  "ctl delete keeps a slot of the user, and drops a slot that the source created",
  async () => {
    await using server = await PostgresServer.start();
    await using router = await HostedRouter.start();
    const { sql, url } = server;
    await sql`create table orders (id int primary key)`;
    await sql`create publication mine for table orders`;
    await sql`select pg_create_logical_replication_slot('mine', 'pgoutput')`;
    await router.apply(`id: slots
enabled: true
stages:
  - { id: a, connector: { postgres: { url: "${url}", slot: mine, publication: mine } } }
  - { id: b, connector: { postgres: { url: "${url}", slot: made, tables: [orders] } } }
  - { id: out, connector: log }
edges: [a -> out, b -> out]
`);
    await until(async () =>
      (await sql`select from pg_stat_replication where state = 'streaming'`)
        .length === 2
    );
    const { code, stderr } = await router.ctl("delete", "slots", "--force");
    assertEquals(code, 0);
    assertStringIncludes(stderr, "pg_drop_replication_slot('mine')");
    assertEquals(
      [...await sql`select slot_name from pg_replication_slots`],
      [{
        slot_name: "mine",
      }],
    );
  },
);
