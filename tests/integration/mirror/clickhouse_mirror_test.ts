/** What is special to a mirror in ClickHouse. The first steps make their own records, and the last ones run a pipeline. */
import { gunzipSync } from "node:zlib";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { clickHouseSink } from "../../../lib/connectors/clickhouse/definition.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { postgresMissing } from "../../fixtures/servers/postgres.ts";
import { pythonMissing } from "../../fixtures/servers/python_server.ts";
import { Changes } from "./changes.ts";
import { MigratingTable } from "./migrating_table.ts";
import { migrationSteps } from "./store_migrations.ts";
import {
  assertNoticesSwap,
  pipelineSteps,
  stop,
  trialOf,
} from "./store_steps.ts";
import { clickHouseTarget } from "./stores.ts";

testOrSkip(pythonMissing ?? postgresMissing, "clickhouse mirror", async (t) => {
  await using target = await clickHouseTarget();
  const trial = await trialOf(clickHouseSink, target), { sql } = target;
  const { open, check, rows } = trial;

  await t.step("apply names the materialized views of its tables", async () => {
    await using sink = await open("watched");
    await sink.write(new Changes("watched").start());
    await sql(
      "CREATE MATERIALIZED VIEW audit ENGINE = Memory AS SELECT id FROM public_watched",
    );
    assertMatch(
      `${await trial.check("watched")}`,
      /: audit on public_watched\. They see/i,
    );
    assertEquals(await trial.check("unwatched"), []);
  });

  await t.step("stops at a refused change, and goes on", async () => {
    const c = new Changes("refused");
    await using sink = await open("refused");
    await sink.write(c.start());
    await sql("ALTER TABLE public_refused ADD CONSTRAINT lucky CHECK id != 13");
    const records = [12, 13, 14].map((id) => c.put({ id }));
    assertMatch(
      await stop(sink.write(records)),
      /"public.refused" with the key {"id":13}.*lucky/,
    );
    await sql("ALTER TABLE public_refused DROP CONSTRAINT lucky");
    await sink.write(records);
    assertEquals(await rows("refused", ["id"]), ["12", "13", "14"]);
  });

  await t.step("does not store the text key 07 as the number 7", async () => {
    const c = new Changes("zeros");
    await using sink = await open("zeros");
    await sink.write([...c.start(), c.put({ id: 7 }), c.put({ id: "07" })]);
    assertEquals(await rows("zeros", ["id"]), ["07", "7"]);
  });

  await t.step("sums by month, and widens without a loss", async () => {
    const c = new Changes("sums"), names = ["at", "n"];
    const columns = [
      ["at", "timestamp with time zone"],
      ["n", "numeric"],
    ] as const;
    c.table = { ...c.table, key: ["at"], columns };
    const third = `0.${"3".repeat(20)}`;
    const sums = () =>
      sql("SELECT toYYYYMM(at), sum(n) FROM public_sums FINAL GROUP BY 1");
    await using sink = await open("sums");
    await sink.write([
      ...c.start(),
      c.put({ at: "2026-01-01T00:00:00Z", n: "9.5000000000000000" }),
    ]);
    await sink.write([c.put({ at: "2026-01-02T00:00:00Z", n: third })]);
    assertEquals(await sums(), `202601\t9.8${"3".repeat(19)}`);
    await sink.write([c.put({ at: "infinity", n: "NaN" })]);
    await sink.write([c.put({ at: "2026-01-01T00:00:00Z", n: "1" })]);
    assertEquals(await rows("sums", names), [
      "2026-01-01 00:00:00.000000,1",
      `2026-01-02 00:00:00.000000,${third}`,
      "infinity,NaN",
    ]);
  });

  await t.step("warns of a busy table that was swapped", async () => {
    // Unlike a real server, this one gives the tables of its default database no UUID.
    await sql("CREATE DATABASE shop ENGINE Atomic");
    await assertNoticesSwap(
      (stage) => trial.openFor(stage, { database: "shop" }),
      async () => {
        await sql("CREATE TABLE shop.twin AS shop.public_swapped");
        await sql("INSERT INTO shop.twin SELECT * FROM shop.public_swapped");
        await sql("EXCHANGE TABLES shop.twin AND shop.public_swapped");
      },
    );
  });

  await t.step("refuses a table that cannot be a copy", async () => {
    await sql(
      "CREATE TABLE public_plain (id Int64) ENGINE MergeTree ORDER BY id",
    );
    await using sink = await open("plain");
    const c = new Changes("plain"), records = [...c.start(), c.put({ id: 1 })];
    assertMatch(
      await stop(sink.write(records)),
      /another key, engine or version.*Rename or drop it.*CREATE TABLE/,
    );
    await sql("DROP TABLE public_plain");
    await sink.write(records);
    assertEquals(await rows("plain", ["id"]), ["1"]);
    assertMatch(
      await stop(check("a", { database: "no" })),
      /CREATE DATABASE/,
    );
  });

  await t.step("the advice mends a type that may change values", async () => {
    const c = new Changes("padded");
    await using sink = await open("padded");
    await sink.write(c.start());
    await sql(
      "ALTER TABLE public_padded MODIFY COLUMN email Nullable(FixedString(9))",
    );
    const records = [
      c.announce({ hasCopy: true }),
      c.put({ id: 1, email: "a" }),
    ];
    await sql(/ALTER TABLE .*/.exec(await stop(sink.write(records)))![0]);
    await sink.write(records);
    assertEquals(await rows("padded", ["id", "email"]), ["1,a"]);
  });

  await t.step("the advice mends a refused statement", async () => {
    const table = new MigratingTable(
      "denied",
      (stage) =>
        trial.openFor(stage, { url: `http://127.0.0.1:${proxy.addr.port}` }),
    );
    // This server has no users, so a proxy refuses what a user without the rights may not run.
    await using proxy = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen: () => {} },
      async (request) => {
        const { method, headers, url } = request;
        const body = await request.bytes();
        const statement = headers.has("content-encoding")
          ? gunzipSync(body)
          : body;
        return /^(CREATE|ALTER|RENAME|DROP)/.test(
            new TextDecoder().decode(statement),
          )
          ? new Response("Code: 497. Not enough privileges. (ACCESS_DENIED)", {
            status: 403,
          })
          : await fetch(target.url + new URL(url).search, {
            method,
            headers,
            body,
          });
      },
    );
    const takeAdvice = async (row: Record<string, unknown>): Promise<void> => {
      const taken: string[] = [];
      do {
        const wait = await table.waitsFor(), { requests } = table;
        const [, statement] =
          /ACCESS_DENIED.*run at the target: (.*)/.exec(wait) ?? [];
        assert(
          statement && !taken.includes(statement),
          [...taken, wait].join("\n"),
        );
        taken.push(statement);
        await sql(statement);
        await table.migrate({});
        if (table.requests > requests) await table.copy([row]);
      } while (await table.waitsFor());
    };
    await table.copy([{ id: 1, email: "a" }]);
    await takeAdvice({ id: 1, email: "a" });
    assertEquals(await rows("denied", ["id", "email"]), ["1,a"]);
    await table.migrate({ columns: { ...table.columns, 3: ["n", "integer"] } });
    await takeAdvice({ id: 1, email: "a", n: 7 });
    assertEquals(await rows("denied", ["id", "email", "n"]), ["1,a,7"]);
    await table.migrate({ columns: { ...table.columns, 3: ["m", "integer"] } });
    assertMatch(
      await table.waitsFor(),
      /ACCESS_DENIED.*in: ALTER TABLE.*or remove the table "public_denied"/,
    );
    await sql("DROP TABLE public_denied");
    await table.migrate({});
    await takeAdvice({ id: 1, email: "a", m: 7 });
    assertEquals(await rows("denied", ["id", "email", "m"]), ["1,a,7"]);
  });

  await t.step("keep_text gives the columns of text", async () => {
    const c = new Changes("texts");
    c.table = { ...c.table, columns: [["id", "date"], ["n", "numeric"]] };
    await using sink = await open("texts", { keep_text: true });
    await sink.write(c.start());
    await using later = await open("texts");
    await later.write([
      c.announce({ hasCopy: true }),
      c.put({ id: "2026-01-31", n: "1.50" }),
    ]);
    assertEquals(
      await sql("SELECT toTypeName(id), n FROM public_texts"),
      "String\t1.50",
    );
  });

  await t.step("a replicated table waits for its successor", async () => {
    // This server has no Keeper, so a proxy gives each table that engine.
    await using proxy = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen: () => {} },
      async (request) => {
        const { method, headers, url } = request;
        const body = await request.bytes();
        const answer = await fetch(target.url + new URL(url).search, {
          method,
          headers,
          body,
        });
        const text = (await answer.text())
          .replace('"ReplacingMergeTree"', '"ReplicatedReplacingMergeTree"');
        return new Response(text, { status: answer.status });
      },
    );
    const url = `http://127.0.0.1:${proxy.addr.port}`;
    const table = new MigratingTable(
      "shared",
      (stage) => trial.openFor(stage, { url }),
    );
    await table.copy([{ id: 1, email: "a" }]);
    await table.migrate({ key: ["email"] }, { id: 2, email: "b" });
    assertMatch(await table.waitsFor(), /each replica.*EXCHANGE TABLES/);
    assertEquals(await rows("shared", ["id"]), ["1"]);
    await sql(
      `CREATE TABLE successor (email String, _conveyor_version UInt128, _conveyor_deleted UInt8)
      ENGINE ReplacingMergeTree(_conveyor_version, _conveyor_deleted) ORDER BY email`,
    );
    await sql("EXCHANGE TABLES successor AND public_shared");
    await table.migrate({});
    assertEquals(table.requests, 1);
    await table.copy([{ id: 2, email: "b" }]);
    assertEquals(
      [await rows("shared", ["id"]), await table.waitsFor()],
      [["2"], ""],
    );
  });

  await t.step("keeps the types that the user has chosen", async () => {
    await sql(
      `CREATE TABLE public_theirs (id UInt32, flag Bool, n UInt8, f Float32, _conveyor_version UInt128,
      _conveyor_deleted UInt8) ENGINE ReplacingMergeTree(_conveyor_version, _conveyor_deleted) ORDER BY id`,
    );
    const table = new MigratingTable("theirs", trial.openFor);
    const found = () =>
      sql("SELECT flag, n, f, toTypeName(n) FROM public_theirs FINAL");
    const columns = {
      1: ["id", "bigint"],
      2: ["flag", "smallint"],
      3: ["n", "smallint"],
      4: ["f", "double precision"],
    } as const;
    table.take({ columns });
    let row = { id: 1, flag: 1, n: 255, f: 0.1 };
    await table.copy([row]);
    assertEquals(await found(), "true\t255\t0.1\tUInt8");
    for (const change of [{ f: 0.123456789 }, { flag: 2 }]) {
      const { requests } = table, [name, value] = Object.entries(change)[0]!;
      await table.migrate({}, row = { ...row, ...change });
      await table.migrate({});
      const wait = await table.waitsFor();
      assertMatch(wait, new RegExp(`"${name}" has the type .*"${value}"`));
      await sql(wait.split("run at the target: ")[1]!);
      await table.migrate({});
      assertEquals(table.requests, requests + 1);
      await table.copy([row]);
    }
    await table.migrate(
      { columns: { ...columns, 3: ["n", "integer"] } },
      { ...row, n: -70_000 },
    );
    assertEquals(await found(), "2\t-70000\t0.123456789\tInt32");
  });

  await migrationSteps(t, clickHouseSink, target);
  const hasTypes = async (types: string): Promise<void> =>
    assertEquals(
      (await sql(
        "SELECT type FROM system.columns WHERE table LIKE 'public_It%' ORDER BY position FORMAT TSVRaw",
      )).replace(/Nullable\((.*)\)/g, "$1").replaceAll("\n", " "),
      types,
    );
  await pipelineSteps(t, target, () =>
    hasTypes(
      "String DateTime64(6, 'UTC') Decimal(5, 2) Float32 Float64 DateTime64(6, 'UTC') Date32 Int32 UInt128 UInt8",
    ));
  await t.step("only the columns that need it become text", () =>
    hasTypes(
      "String DateTime64(6, 'UTC') String Float64 Float64 String String String UInt128 UInt8 Float64",
    ));
});
