/**
 * What is special to the mirrors in ClickHouse, OpenSearch and SQLite. The first steps make their own records. The
 * last ones run a pipeline from PostgreSQL with every type.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { clickHouseSink } from "../../../lib/connector/builtin/clickhouse/definition.ts";
import { elasticsearchSink } from "../../../lib/connector/builtin/elasticsearch/definition.ts";
import { driver as elasticsearchMirror } from "../../../lib/connector/builtin/elasticsearch/mirror/store.ts";
import { sqliteSink } from "../../../lib/connector/builtin/sqlite/definition.ts";
import { levelName } from "../../../lib/connector/sink/router_level.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { openSearchMissing } from "../servers/opensearch.ts";
import { postgresMissing } from "../servers/postgres.ts";
import { pythonMissing } from "../servers/python_server.ts";
import { Changes, unchanged } from "./changes.ts";
import { Memory } from "./memory.ts";
import { MigratingTable } from "./migrating_table.ts";
import { migrationSteps } from "./store_migrations.ts";
import { pipelineSteps, stop, trialOf } from "./store_steps.ts";
import { clickHouseTarget, openSearchTarget, sqliteTarget } from "./stores.ts";

testOrSkip(postgresMissing, "sqlite mirror", async (t) => {
  await using target = sqliteTarget();
  const trial = await trialOf(sqliteSink, target), { file } = target;
  const { open, rows } = trial;

  await t.step("writes nothing of a refused batch, and goes on", async () => {
    const c = new Changes("refused");
    await using sink = await open("refused");
    await sink.write(c.start());
    file.exec("create unique index one on public_refused (email)");
    const records = [1, 2].map((id) => c.put({ id, email: "a" }));
    assertMatch(
      await stop(sink.write(records)),
      /"public.refused" with the key {"id":2}.*UNIQUE/,
    );
    assertEquals(await rows("refused"), []);
    file.exec("drop index one");
    await sink.write(records);
    assertEquals(await rows("refused", ["id"]), ["1", "2"]);
  });

  await t.step("keeps the 007 of a function, also in a key", async () => {
    const c = new Changes("zeros");
    c.table = { ...c.table, columns: [["id", "bigint"], ["n", "integer"]] };
    await using sink = await open("zeros");
    await sink.write(
      [...c.start(), c.put({ id: 1, n: 7 }), c.put({ id: 2, n: "007" })],
    );
    assertEquals(await rows("zeros", ["id", "n"]), ["1,7", "2,007"]);
    await sink.write([c.put({ id: "01" }), c.remove(2)]);
    assertEquals(await rows("zeros", ["id", "n"]), ["01,", "1,7"]);
  });

  await t.step("decimals compare, and widen without a loss", async () => {
    const c = new Changes("prices");
    const columns = [["id", "numeric(20,2)"], ["n", "numeric"]] as const;
    c.table = { ...c.table, columns };
    await using sink = await open("prices");
    await sink.write([
      ...c.start(),
      c.put({ id: "9.90", n: "0.0000001" }),
      c.put({ id: "11.00", n: "2" }),
    ]);
    file.exec(`create index by_n on public_prices (n);
      create view best as select max(id), sum(id > 9), max(n) from public_prices`);
    assertEquals(file.values("select * from best"), [[11, 2n, 2]]);
    const long = "123456789012345678.91";
    await sink.write([c.put({ id: long, n: long }), c.put({ id: "11.00" })]);
    assertEquals(
      await rows("prices", ["id", "n"]),
      ["11.00,", `${long},${long}`, "9.90,0.0000001"],
    );
    assertEquals(
      file.values("select count(*) from best, pragma_index_info('by_n')"),
      [[1n]],
    );
  });

  await t.step(
    "waits at a table with another key until it is dropped",
    async () => {
      const c = new Changes("other"),
        records = [...c.start(), c.put({ id: 1 })];
      file.exec("create table public_other (id int, email text primary key)");
      await using sink = await open("other");
      assertMatch(
        await stop(sink.write(records)),
        /another key.*Rename or drop it/,
      );
      file.exec("drop table public_other");
      await sink.write(records);
      assertEquals(await rows("other", ["id"]), ["1"]);
    },
  );

  await t.step("keep_text keeps the zeros of a decimal", async () => {
    const c = new Changes("texts");
    c.table = { ...c.table, columns: [["id", "numeric(5,2)"]] };
    await using sink = await open("texts", { keep_text: true });
    await sink.write([...c.start(), c.put({ id: "1.50" })]);
    await using later = await open("texts");
    await later.write([c.announce({ hasCopy: true }), c.put({ id: "2.00" })]);
    assertEquals(await rows("texts", ["id"]), ["1.50", "2.00"]);
  });

  await t.step(
    "sets a dropped column aside for its name in another case",
    async () => {
      const table = new MigratingTable("cased", trial.openFor);
      await table.copy([{ id: 1, email: "old" }]);
      await table.migrate({
        columns: { 1: ["id", "integer"], 3: ["eMail", "text"] },
      });
      const [[id, old, , added]] = file.values(
        "select * from public_cased",
      ) as [unknown[]];
      assertEquals([id, old, added], [1n, "old", null]);
    },
  );

  await t.step(
    "keeps text while the cluster has an earlier router",
    async () => {
      const c = new Changes("mixed", "mixed"), memory = new Memory();
      c.table = { ...c.table, columns: [["id", "numeric(5,2)"]] };
      await memory.save(levelName, "3");
      await using sink = await trial.openFor({ ...stageOf(), memory });
      await sink.write([...c.start(), c.put({ id: "1.50" })]);
      assertEquals(await rows("mixed", ["id"]), ["1.50"]);
    },
  );

  await t.step("only one table waits for a swap that fails", async () => {
    const table = new MigratingTable("held", trial.openFor);
    await table.copy([{ id: 1, email: "a" }]);
    await table.migrate({ key: ["email"] });
    const [[next]] = file.values(
      "select name from sqlite_schema where name glob 'public_held_new_*' and type = 'table'",
    ) as [[string]];
    const aside = next.replace("_new_", "_old_");
    file.exec(`create table ${aside} (n)`);
    await table.copy([{ id: 2, email: "b" }]);
    assertMatch(await table.waitsFor(), /already another table.*Mend that/);
    await table.migrate({});
    assertEquals([await rows("held", ["id"]), table.requests], [["1"], 1]);
    file.exec(`drop table ${aside}`);
    await table.migrate({});
    assertEquals([await rows("held", ["id"]), table.requests], [["2"], 2]);
    await table.copy([{ id: 3, email: "c" }]);
    assertEquals([await rows("held", ["id"]), await table.waitsFor()], [
      ["3"],
      "",
    ]);
  });

  await migrationSteps(t, sqliteSink, target);
  await pipelineSteps(t, target);
});

testOrSkip(pythonMissing ?? postgresMissing, "clickhouse mirror", async (t) => {
  await using target = await clickHouseTarget();
  const trial = await trialOf(clickHouseSink, target), { sql } = target;
  const { open, check, rows } = trial;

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
    const columns = [["at", "timestamp with time zone"], [
      "n",
      "numeric",
    ]] as const;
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
    assertEquals([await rows("shared", ["id"]), await table.waitsFor()], [
      ["2"],
      "",
    ]);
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

testOrSkip(
  openSearchMissing ?? postgresMissing,
  "opensearch mirror",
  async (t) => {
    await using target = await openSearchTarget();
    const trial = await trialOf(elasticsearchSink, target), { server } = target;
    const { open, rows } = trial;

    await t.step("a refused move keeps the old key's values", async () => {
      const c = new Changes("refused");
      await server.ask("PUT", "public.refused", {
        mappings: { properties: { email: { type: "ip" } } },
      });
      await using sink = await open("refused");
      await sink.write([...c.start(), c.put({ id: 1, big: "kept" })]);
      const records = [
        c.put({ id: 2, email: "a" }, { before: { id: 1 }, unchanged }),
      ];
      assertMatch(
        await stop(sink.write(records)),
        /"public.refused" with the key {"id":2}.*not an IP/,
      );
      await server.ask("PUT", "public.refused/_mapping", {
        properties: { email: { type: "ip", ignore_malformed: true } },
      });
      await sink.write(records);
      assertEquals(await rows("refused"), ["2,a,kept"]);
    });

    await t.step(
      "a delete holds after the server has forgotten it",
      async () => {
        const c = new Changes("forgets");
        await server.ask("PUT", "public.forgets", {
          settings: { gc_deletes: "0s" },
        });
        await using sink = await open("forgets");
        const old = [...c.start(), c.put({ id: 1 })];
        await sink.write(old);
        await sink.write([c.remove(1)]);
        await server.restart();
        await using other = await open("forgets");
        await other.write(old);
        assertEquals(await rows("forgets"), []);
      },
    );

    await t.step("goes on after its index was deleted under it", async () => {
      const c = new Changes("deleted");
      await using sink = await open("deleted");
      await sink.write([...c.start(), c.copied({ id: 1 }), c.end()]);
      await server.ask("DELETE", "public.deleted");
      // The server creates an index for this write.
      await sink.write([c.copied({ id: 2 })]);
      assertMatch(
        await stop(sink.write([c.announce({ hasCopy: true })])),
        /is missing.*Run: conveyor recopy/,
      );
      await sink.write([...c.start(), c.copied({ id: 1 }), c.end()]);
      assertEquals(await rows("deleted", ["id"]), ["1"]);
    });

    await migrationSteps(t, elasticsearchSink, target);
    await pipelineSteps(t, target);
    await t.step(
      "numbers, times and a changed type can be searched",
      async () => {
        const count = async (query: object) =>
          JSON.parse(await server.ask("POST", "public.it*/_count", { query }))
            .count;
        assertEquals(await count({ range: { at: { gt: "2000-01-01" } } }), 190);
        assertEquals(
          await count({ range: { "%5Fid": { lt: "2026-01-03" } } }),
          2,
        );
        assertEquals(await count({ match: { n: "7x" } }), 1);
      },
    );
  },
);

Deno.test("elasticsearch mirror warns of a write that the server may run late", async () => {
  const answer = Promise.withResolvers<Response>(), stage = stageOf();
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () => answer.promise,
  );
  const url = `http://127.0.0.1:${server.addr.port}`;
  await using sink = await openSink(
    elasticsearchMirror,
    optionsOf(elasticsearchSink, { url, mirror: true }),
    stage,
  );
  const reason = await stop(sink.write(new Changes("late").start(), 20));
  answer.resolve(new Response());
  assertMatch(reason, /did not answer/);
  assertMatch(stage.logged.join(), /gc_deletes.*verify --repair/);
});
