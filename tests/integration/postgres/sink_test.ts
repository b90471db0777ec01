/** The driver of the `postgres` sink against a real server. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { postgresSink } from "../../../lib/connectors/postgres/definition.ts";
import { driver as byTable } from "../../../lib/connectors/postgres/sink.ts";
import {
  driver,
  postgresNewRowsMin,
} from "../../../lib/connectors/postgres/sink/writer.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { rowOf, snapshotStage } from "../../fixtures/drivers/snapshot_stage.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

testOrSkip(postgresMissing, "postgres sink", async (t) => {
  await using server = await PostgresServer.start();
  const { sql, url } = server;
  const options = (given: object) => optionsOf(postgresSink, { url, ...given });
  const open = (given: object) => openSink(driver, options(given));
  const check = (given: object) => driver.check!(options(given), stageOf());
  const rows = async (table: string) =>
    (await sql.unsafe(`select whole::text as t from ${table} whole order by 1`))
      .map((
        { t },
      ) => t);

  await t.step(
    "keeps digits, fills in defaults, and drops repeats",
    async () => {
      await sql`create table orders (id bigint primary key, total numeric, tags text[], doc jsonb,
      state text not null default 'new', twice numeric generated always as (total * 2) stored)`;
      await using sink = await open({
        table: "orders",
        on_conflict: "nothing",
        unknown_fields: "ignore",
      });
      const records = [
        '{"id":1,"tags":["a"],"doc":[1],"twice":0,"other":true}',
        '{"id":2,"state":"paid"}',
        '{"id":9007199254740993,"total":0.100000000000000001}',
        '{"id":1}',
      ];
      await sink.write(records);
      assertEquals(await sink.write(records), ["ok", "ok", "ok", "ok"]);
      assertEquals(await rows("orders"), [
        "(1,,{a},[1],new,)",
        "(2,,,,paid,)",
        "(9007199254740993,0.100000000000000001,,,new,0.200000000000000002)",
      ]);
    },
  );

  await t.step("a snapshot's text null stays a null of JSON", async () => {
    await sql`create table docs (id int primary key, doc json)`;
    await using sink = await openSink(
      byTable,
      options({ table: "{{metadata.table}}", on_conflict: "update" }),
      snapshotStage(["docs"], ["id"], { doc: { kind: "string" } }),
    );
    await sink.write(
      ["null", null, "[1]", "a"].map((doc, id) => rowOf("docs", { id, doc })),
    );
    assertEquals(await rows("docs"), [
      '(0," null")',
      "(1,)",
      "(2,[1])",
      '(3,"""a""")',
    ]);
  });

  await t.step("updates in order, and follows a changed table", async () => {
    await sql`create table stock (id int primary key, n int, note text, old int)`;
    await using sink = await open({ table: "stock", on_conflict: "update" });
    await sink.write([
      '{"id":1,"n":1,"note":"kept"}',
      '{"id":1,"n":2}',
      '{"id":1,"n":3}',
      '{"id":"1","n":4}',
      '{"id":1}',
    ]);
    await sql`alter table stock add place text, drop old`;
    await sink.write(['{"id":1,"place":"A"}']);
    assertEquals(await rows("stock"), ["(1,4,kept,A)"]);
  });

  await t.step("maps columns, and keeps names and values as text", async () => {
    const table = '"Odd; table"';
    await sql.unsafe(
      `create table ${table} ("a""b.c" text, k text, once text unique)`,
    );
    await using sink = await open({
      table,
      columns: { 'a"b.c': "text", k: "key", once: "idempotency_key" },
      on_conflict: "nothing",
      key: ["once"],
    });
    await sink.write([{ payload: bytesOf("';--$1"), key: bytesOf("ü") }]);
    assertEquals(await rows(table), ["(';--$1,ü,30)"]);
  });

  await t.step(
    "refuses only the bad records, in the server's words",
    async () => {
      await sql`create table picky (id int primary key check (id > 0), code varchar(2),
      parent int references picky deferrable initially deferred)`;
      await using sink = await open({ table: "picky" });
      const cases = Object.entries({
        '{"id":1}': "ok",
        '{"id":-1}': "violates check constraint",
        '{"id":"x"}': "invalid input syntax for type integer",
        '{"id":2,"code":"long"}': "value too long",
        '{"id":3,"code":"\\u0000"}': "remove_zero_bytes: true",
        '{"id":4,"parent":99}': "violates foreign key",
        '{"id":1,"code":"b"}': "Key (id)=(1) already exists",
        "no json": "must be JSON",
        "[1]": "must have a value for a column of picky: id, code, parent",
        '{"id":5}': "ok",
      });
      const results = await sink.write(cases.map(([payload]) => payload));
      cases.forEach(([, says], at) => assertStringIncludes(results[at]!, says));
      assertEquals(await rows("picky"), ["(1,,)", "(5,,)"]);
      await using asked = await open({
        table: "picky",
        remove_zero_bytes: true,
      });
      await asked.write(['{"id":6,"code":"a\\u0000\\\\"}']);
      assertEquals((await rows("picky"))[2], '(6,"a\\\\",)');
    },
  );

  await t.step("removes zero bytes before an empty last record", async () => {
    await sql`create table zeros (note text)`;
    await using sink = await open({ table: "zeros", remove_zero_bytes: true });
    await sink.write(['{"note":"a\\u0000b"}', ""]);
    assertEquals(await rows("zeros"), ["(ab)"]);
  });

  await t.step("keeps all values when it frees large batches", async () => {
    await sql`create table large (id int check (id <> 1100), note text, list text)`;
    await using sink = await open({ table: "large" });
    const rowOf = (id: number) =>
      JSON.stringify({ id, note: `${id}`.repeat(2_000), list: [id] });
    const results = [];
    // The first batch is copied. The second is refused, and goes in halves. The third is inserted.
    for (const first of [0, 600, 1_200]) {
      const batch = Array.from({ length: 600 }, (_, i) => rowOf(first + i));
      results.push(...await sink.write(batch));
    }
    assertStringIncludes(results.splice(1_100, 1)[0]!, "check constraint");
    assertEquals(new Set(results), new Set(["ok"]));
    const stored = await sql`
      select count(*)::int, count(distinct id)::int as ids from large
      where note = repeat(id::text, 2000) and list = '[' || id || ']'`;
    assertEquals([...stored], [{ count: 1_799, ids: 1_799 }]);
  });

  await t.step(
    "blames a row for its syntax errors, but not for those of a trigger",
    async () => {
      await sql`create table words (v tsvector, n numeric)`;
      await using sink = await open({ table: "words" });
      const [bad, good] = await sink.write([`{"v":"'a"}`, '{"n":1e400}']);
      assertStringIncludes(bad!, "syntax error in tsvector");
      assertEquals(good, "ok");
      assertEquals(await rows("words"), [`(,1${"0".repeat(400)})`]);
      await sql`create function broken() returns trigger language plpgsql as $$ begin execute 'no sql'; end $$`;
      await sql`create trigger broken before insert on words for each row execute function broken()`;
      await rejection(sink.write(['{"n":1}']), Code.Aborted);
    },
  );

  await t.step(
    "converts values as the server reads them from JSON",
    async () => {
      const types =
        "id int, t text, c char(3), n numeric, j jsonb, a int[], i interval day";
      await sql.unsafe(`create table odd (${types})`);
      await using sink = await open({ table: "odd" });
      const records = [
        String.raw` {"id":1, "t":"", "c":"ab", "n":1.10, "j":"a\"b"} `,
        String.raw`{"id":2,"t":"first","\u0074":"ü\n\\\ud83d\ude00","j":null}`,
        String.raw`{"id":3,"t":"null","c":"\u0001","a":[[1],[null]],"i":"3"}`,
        String.raw`{"id":4,"t":{"a":[1]},"c":"\u0002","a":"{5}","j":[1.0]}`,
      ];
      const wanted = await rows(
        `(select * from json_to_recordset('[${records}]') as r(${types}))`,
      );
      for (const batches of [[records], records.map((record) => [record])]) {
        await sql`delete from odd`;
        for (const batch of batches) await sink.write(batch);
        assertEquals(await rows("odd"), wanted);
      }
      assertEquals(await sink.write(['{"id":7.0,"a":[1e1]}']), ["ok"]);
    },
  );

  await t.step("follows paths through objects and arrays", async () => {
    await sql`create table paths (a text, b int default 9, c int)`;
    const columns = { a: "json.x", b: "json.x.y", c: "json.x.1" };
    await using sink = await open({ table: "paths", columns });
    await sink.write(['{"x":{"y": 1}}', '{"x":[2,3]}', '{"x":{"y":4},"x":5}']);
    assertEquals(await rows("paths"), [
      '("[2,3]",9,3)',
      '("{""y"":1}",1,)',
      "(5,9,)",
    ]);
    await sql`alter table paths alter c set default 8`;
    await sink.write(['{"x":[0,1]}', '{"x":6}']);
    assertEquals((await rows("paths")).at(-1), "(6,9,8)");
  });

  await t.step(
    "drops a repeat after many rows without a conflict",
    async () => {
      await sql`create table many (id int primary key)`;
      await using sink = await open({ table: "many", on_conflict: "nothing" });
      const ids = (from: number, length: number) =>
        Array.from({ length }, (_, i) => `{"id":${from + i}}`);
      await sink.write(ids(0, postgresNewRowsMin));
      assertEquals(new Set(await sink.write(ids(-499, 500))), new Set(["ok"]));
      assertEquals(await server.count("many"), postgresNewRowsMin + 499);
    },
  );

  await t.step(
    "sends all shapes at once, and notices a cut before the commit",
    async () => {
      await sql`create table shapes (id int primary key, n int)`;
      await using proxy = new TcpProxy(server.port);
      let sends = 0, cuts = false;
      proxy.tamper = (bytes) => {
        sends++;
        if (cuts && textOf(bytes).includes("commit\0")) proxy.cut();
      };
      await using sink = await open({
        url: `${
          url.replace(`${server.port}`, `${proxy.port}`)
        }?sslmode=disable`,
        table: "shapes",
        on_conflict: "update",
      });
      await sink.write(['{"id":1}']);
      sends = 0;
      await sink.write(['{"id":1,"n":null}', '{"id":2}', '{"id":1,"n":2}']);
      assertEquals(sends, 2);
      const sendsFor = async (length: number, id: (i: number) => string) => {
        let syncs = 0;
        const { tamper } = proxy;
        proxy.tamper = (bytes) =>
          void (syncs += textOf(bytes).split("S\0\0\0\x04").length - 1);
        await sink.write(
          Array.from(
            { length },
            (_, i) => `{"id":${id(i)}${i % 4 < 2 ? "" : ',"n":2'}}`,
          ),
        );
        proxy.tamper = tamper;
        return syncs;
      };
      for (const id of [() => "1", (i: number) => i % 2 ? "1" : '"1"']) {
        assertEquals(await sendsFor(400, id), await sendsFor(4, id));
      }
      cuts = true;
      await rejection(sink.write(['{"id":3}']), Code.Unavailable);
      assertEquals(await rows("shapes"), ["(1,2)", "(2,)"]);
    },
  );

  await t.step("warns if on_conflict has no unique key", async () => {
    await sql`create table loose (id int generated always as identity primary key, n int)`;
    const [warning] = await check({ table: "loose", on_conflict: "nothing" });
    assertStringIncludes(warning!, "no unique key for on_conflict");
    assertEquals(await check({ table: "loose" }), []);
    assertEquals(await check({ table: "orders", on_conflict: "nothing" }), []);
  });

  await t.step("refuses options that do not fit the database", async () => {
    await sql`create user guest password 'elephant'`;
    for (
      const [says, given] of Object.entries({
        '"order": it does not exist': { table: "order" },
        'did you mean "total"?': { columns: { totl: "json.total" } },
        "needs a unique key among": { table: "odd", on_conflict: "update" },
        "needs a unique key (total)": {
          on_conflict: "nothing",
          key: ["total"],
        },
        'not in the key, found "id"': { on_conflict: "update", version: "id" },
        "password authentication failed": { url: url.replace("elephant", "x") },
        'database "postgresx" does not exist': { url: `${url}x` },
        "lacks the INSERT privilege": {
          url: url.replace("//postgres", "//guest"),
        },
        "certificate": { tls: {} },
      })
    ) {
      const checking = check({ table: "orders", ...given });
      assertStringIncludes(
        (await rejection(checking, Code.FailedPrecondition)).message,
        says,
      );
    }
  });

  await t.step("verifies the server with an authority", async () => {
    const ca = await Deno.readTextFile("tests/fixtures/net/tls/ca.pem");
    const given = { table: "orders", tls: { ca } };
    assertEquals(
      await check({ ...given, url: url.replace("127.0.0.1", "localhost") }),
      [],
    );
    await rejection(check(given), Code.FailedPrecondition);
  });

  await t.step(
    "blames no record for a lock, a silent connection or a crash",
    async () => {
      await using proxy = new TcpProxy(server.port);
      await using sink = await open({
        url: url.replace(`${server.port}`, `${proxy.port}`),
        table: "loose",
      });
      await sql.begin(async (transaction) => {
        await transaction`lock loose`;
        await rejection(sink.write(['{"n":0}'], 500), Code.DeadlineExceeded);
        await rejection(
          sink.write(['{"n":0}', '{"n":0}'], 200),
          Code.DeadlineExceeded,
        );
      });
      await sink.write(['{"n":1}']);
      proxy.freeze();
      await rejection(sink.write(['{"n":0}'], 200), Code.DeadlineExceeded);
      await sink.write(['{"n":2}']);
      await server.kill();
      // The library dials again if it has noticed the crash already.
      assertMatch(
        await sink.write(['{"n":0}'], 500).then(
          String,
          ({ code }) => Code[code]!,
        ),
        /^(Unavailable|DeadlineExceeded)$/,
      );
      await rejection(check({ table: "loose" }), Code.Unavailable);
      await server.restart();
      await sink.write(['{"n":3}']);
      assertEquals(await rows("(select n from loose)"), ["(1)", "(2)", "(3)"]);
    },
  );
});
