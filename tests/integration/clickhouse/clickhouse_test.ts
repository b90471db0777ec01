import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { clickHouseSink } from "../../../lib/connectors/clickhouse/definition.ts";
import { driver } from "../../../lib/connectors/clickhouse/sink.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { pageExample } from "../recipes/page_example.ts";
import {
  pythonMissing,
  PythonServer,
} from "../../fixtures/servers/python_server.ts";

testOrSkip(pythonMissing, "clickhouse", async ({ step }) => {
  await using server = new PythonServer("clickhouse_server.py");
  await server.restart();
  const { url } = server;
  const sql = async (body: string): Promise<string> =>
    (await (await fetch(url, { method: "POST", body })).text()).trim();
  const options = (table: string, given = {}) =>
    optionsOf(clickHouseSink, { url, table, ...given });
  await sql(
    "CREATE TABLE `it's; odd` (id String, n UInt64) ENGINE ReplacingMergeTree ORDER BY id",
  );
  await sql(
    `CREATE TABLE plain (n UInt64, at DateTime, kind Enum('a'), u UUID, d Decimal(4, 2),
    list Array(Int8), ip IPv4, yes Bool, f FixedString(1), m Map(String, Int8), CONSTRAINT small CHECK n < 9)
    ENGINE MergeTree ORDER BY n SETTINGS non_replicated_deduplication_window = 10`,
  );

  await step(
    "the documented pipeline runs, and one refused row is one dead letter",
    async () => {
      await sql(pageExample("clickhouse", {}, "sql"));
      await sql("ALTER TABLE ticks ADD CONSTRAINT lucky CHECK n != 13");
      await using router = await HostedRouter.start();
      await router.apply(pageExample("clickhouse", { 8123: server.port }));
      await until(async () => await sql("SELECT count() FROM ticks") === "19");
      await until(async () =>
        (await router.ctl("letters", "list")).stdout.includes("lucky")
      );
    },
  );

  await step("a tuple loses no field and changes no value", async () => {
    await sql(
      "CREATE TABLE pairs (p Tuple(a Decimal(4, 2), `b, c` Array(Tuple(Int8, String)))) ENGINE Memory",
    );
    const pair = (n: number, more = {}) =>
      JSON.stringify({ p: { a: 1, "b, c": [[n, "x"]], ...more } });
    const records = [pair(1), pair(300), pair(2, { d: 1 })];
    await using sink = await openSink(driver, options("pairs"));
    assertMatch(`${await sink.write(records)}`, /-128 to 127.*no field "d"/s);
    const ignoring = options("pairs", { unknown_fields: "ignore" });
    await using lenient = await openSink(driver, ignoring);
    assertEquals(await lenient.write(records.slice(2)), ["ok"]);
    assertEquals(
      await sql("SELECT p FROM pairs ORDER BY p"),
      "(1,[(1,'x')])\n(1,[(2,'x')])",
    );
  });

  await step("a replacing table blocks at an updated key", async () => {
    await sql(
      "CREATE TABLE moved (n Int8) ENGINE ReplacingMergeTree ORDER BY n",
    );
    await using sink = await openSink(driver, options("moved"));
    const update = {
      payload: new TextEncoder().encode('{"n":2}'),
      recordType: "s.t.update",
      metadata: { "change.old_key": '{"n":1}', "change.new_key": '{"n":2}' },
    };
    const { message } = await rejection(
      sink.write([update, '{"n":2}']),
      Code.Unavailable,
    );
    assertMatch(message, /changes the key/);
    assertEquals(await sql("SELECT count() FROM moved"), "0");
  });

  await step("a replacing table waits for a column with values", async () => {
    const feeders = () => Promise.resolve("databases" as const);
    await using sink = await openSink(driver, options("moved"), {
      ...stageOf(),
      feeders,
    });
    assertEquals(await sink.write(['{"n":1,"note":null}']), ["ok"]);
    const records = ['{"n":2,"note":"a"}', '{"n":3}'];
    await rejection(sink.write(records), Code.FailedPrecondition);
    assertEquals(await sql("SELECT n FROM moved"), "1");
    await sql("ALTER TABLE moved ADD COLUMN note String");
    assertEquals(await sink.write(records), ["ok", "ok"]);
  });

  await step(
    "a change waits for a wider column of a replacing table",
    async () => {
      await sql(
        "CREATE TABLE narrow (id Int8, n Int8) ENGINE ReplacingMergeTree ORDER BY id",
      );
      const feeders = () => Promise.resolve("changes" as const);
      await using sink = await openSink(driver, options("narrow"), {
        ...stageOf(),
        feeders,
      });
      const records = ['{"id":1,"n":300}', '{"id":1,"n":25}'];
      const error = await sink.write(records).catch((error) => error);
      assertMatch(`${error}`, /Later changes wait/);
      assertEquals(await sql("SELECT count() FROM narrow"), "0");
      await sql("ALTER TABLE narrow MODIFY COLUMN n Int32");
      assertEquals(await sink.write(records), ["ok", "ok"]);
      assertEquals(await sql("SELECT n FROM narrow FINAL"), "25");
    },
  );

  await step("sink says by which parts its table replaces rows", async () => {
    const byN = "ReplacingMergeTree ORDER BY n", plain = "MergeTree ORDER BY n";
    const viewInto = (target: string) =>
      `${plain}; CREATE MATERIALIZED VIEW view_# ${target} AS SELECT n FROM #`;
    const cases: [engine: string, given: object, string[] | undefined][] = [
      [plain, {}, []],
      [byN, {}, ["json.n"]],
      [byN, { columns: { n: "json.after.n" } }, ["json.after.n"]],
      [byN, { columns: { v: "json.n" } }, undefined],
      [byN, { id_column: "id" }, ["json.n"]],
      ["ReplacingMergeTree ORDER BY (n, id)", { id_column: "id" }, []],
      ["ReplacingMergeTree ORDER BY twice", {}, ["json.twice", "json.n"]],
      ["ReplacingMergeTree(v) ORDER BY n", {}, []],
      ["ReplacingMergeTree(v) ORDER BY n", { columns: { n: "json.n" } }, [
        "json.n",
      ]],
      ["ReplacingMergeTree(at) ORDER BY n", {}, ["json.n"]],
      ["SummingMergeTree ORDER BY n", {}, []],
      ["Buffer(default, key_1, 1, 9, 9, 9, 9, 999, 999)", {}, ["json.n"]],
      [viewInto("TO key_0"), {}, []],
      [viewInto("TO key_1"), {}, undefined],
      [viewInto(`ENGINE ${byN}`), {}, undefined],
    ];
    const noted = async (table: string, given = {}) => {
      const notes: unknown[] = [];
      const note = (parts: unknown) => Promise.resolve(void notes.push(parts));
      const stage = { ...stageOf(), targetKeys: { note } };
      await using sink = await openSink(driver, options(table, given), stage);
      assertEquals(await sink.write(['{"n":1,"v":1}']), ["ok"]);
      return notes;
    };
    for (const [at, [engine, given, parts]] of cases.entries()) {
      const statements =
        `CREATE TABLE # (id String, n UInt64, v UInt64, at DateTime DEFAULT now(), twice UInt64 MATERIALIZED n * 2) ENGINE ${engine}`;
      for (const each of statements.replaceAll("#", `key_${at}`).split(";")) {
        assertEquals(await sql(each), "");
      }
      assertEquals(await noted(`key_${at}`, given), [parts], engine);
    }
    assertEquals(await noted("key_{{json.v}}"), [["json.n", "json.v"]]);
  });

  await step(
    "the router repairs a late insert by the table's key, despite its tokens",
    async () => {
      await sql(
        "CREATE TABLE latest (id UInt64, n UInt64) ENGINE ReplacingMergeTree ORDER BY id SETTINGS non_replicated_deduplication_window = 10",
      );
      const inserted: number[] = [];
      let late: (() => Promise<Response>) | undefined;
      await using proxy = Deno.serve(
        { hostname: "127.0.0.1", port: 0, onListen: () => {} },
        async (request) => {
          const body = await request.text(), { search } = new URL(request.url);
          const n = body.startsWith("{") ? JSON.parse(body).n : undefined;
          if (n === 1 && !late) {
            late = () =>
              fetch(url, {
                method: "POST",
                body: `INSERT INTO latest FORMAT JSONEachRow ${body}`,
              });
            return new Response(null, { status: 502 });
          }
          const answer = await fetch(url + search, { method: "POST", body });
          if (n === 2 && !inserted.includes(n)) await (await late!()).text();
          if (n) inserted.push(n);
          return answer;
        },
      );
      await using router = await HostedRouter.start();
      await router.apply(`
      id: late
      enabled: true
      stages:
        - { id: read, connector: { generate: { count: 2, template: '{"id":7,"n":{{n}}}', rate: 100 } } }
        - id: store
          connector: { clickhouse: { url: "http://127.0.0.1:${proxy.addr.port}", table: latest } }
          batch: { max_records: 1 }
          retry: { attempt_timeout: 3s }
      edges: [read -> store]`);
      await until(() => inserted.length === 3);
      assertEquals(await sql("SELECT n FROM latest FINAL"), "2");
    },
  );

  await step(
    "check tells a missing table or column, and an engine that keeps repeats",
    async () => {
      const check = (table: string, given = {}) =>
        driver.check!(options(table, given), stageOf());
      assertEquals(await check("it's; odd", { id_column: "id" }), []);
      assertMatch(
        (await check("it's; odd", { id_column: "n" }))[0]!,
        /ORDER BY/,
      );
      assertMatch((await check("plain"))[0]!, /ReplacingMergeTree/);
      const absent = await rejection(check("none"), Code.FailedPrecondition);
      assertMatch(absent.message, /"default.none" does not exist$/);
      await rejection(
        check("plain", { settings: { nonsense: 1 } }),
        Code.FailedPrecondition,
      );
      await rejection(
        check("plain", { settings: { max_block_size: "x" } }),
        Code.FailedPrecondition,
      );
      const { message } = await rejection(
        check("plain", { columns: { kinds: "type" } }),
        Code.FailedPrecondition,
      );
      assertMatch(message, /did you mean "kind"/);
    },
  );

  await step(
    "check tells what would lose rows after their ack, or store none",
    async () => {
      const check = (table: string, given = {}) =>
        driver.check!(options(table, given), stageOf());
      await sql(
        "CREATE TABLE void (n Int8, m Int8 MATERIALIZED n) ENGINE Null",
      );
      await sql("CREATE VIEW seen AS SELECT n FROM plain");
      assertMatch((await check("void")).join(), /drops all rows/);
      assertMatch((await check("pairs")).join(), /loses rows after their ack/);
      for (
        const [table, given] of [
          ["seen", {}],
          ["void", {
            columns: { m: "json.m" },
          }],
        ] as const
      ) {
        await rejection(check(table, given), Code.FailedPrecondition);
      }
      const settings = {
        async_insert: 1,
        wait_for_async_insert: 0,
        input_format_allow_errors_num: 5,
      };
      assertMatch(
        (await check("t_{{key}}", { settings })).join(),
        /"wait_for_async_insert" off.*"input_format_allow_errors_num"/,
      );
      assertEquals(
        await check("t_{{key}}", { settings: { async_insert: 1 } }),
        [],
      );
    },
  );

  await step("sink leaves one row for each id, with all digits", async () => {
    await using sink = await openSink(
      driver,
      options("it's; odd", { id_column: "id", columns: { n: "json.a" } }),
    );
    await sink.write(['{"a":1}']);
    await sink.write(['{"a":1}', '{"a":18446744073709551615}']);
    assertEquals(
      await sql("SELECT n FROM `it's; odd` FINAL ORDER BY n"),
      "1\n18446744073709551615",
    );
  });

  await step("sink adds the id to payloads of any spelling", async () => {
    await sql(
      "CREATE TABLE spelt (id String, n UInt64, s String) ENGINE MergeTree ORDER BY id",
    );
    await using sink = await openSink(
      driver,
      options("spelt", { id_column: "id" }),
    );
    const rows = [
      ["{}", "0,"],
      [' { "n" : 7.0 ,\n"s": "é😀" }', "7,é😀"],
      ['{"n":18446744073709551615,"s":"\\u00e9"}', "18446744073709551615,é"],
      ['{"n":1,"n":2}', "2,"],
      ['{"n":1,"n":3}', "3,"],
      ['{"id":"own","n":4}', "4,"],
      ['{"\\u0069d":"own"}', "0,"],
      ['{"s":{ "a":\n[1] }}', '0,{"a":[1]}'],
    ] as const;
    const results = await sink.write([
      ...rows.map(([payload]) => payload),
      "[]",
    ]);
    assertMatch(results.join(), /^(ok,){8}.*must be a JSON object/);
    assertEquals(
      await sql(
        "SELECT concat(unhex(id), ',', toString(n), ',', s) FROM spelt ORDER BY id",
      ),
      rows.map(([, stored], at) => `${at},${stored}`).join("\n"),
    );
  });

  await step("sink blames a row that the server refuses", async () => {
    await using sink = await openSink(driver, options("plain"));
    const names = [
      "n",
      "at",
      "kind",
      "u",
      "d",
      "list",
      "ip",
      "yes",
      "f",
      "m",
      "unknown",
    ];
    const values = ["(READONLY)", { a: "b" }, [[1]]];
    const bad = names.flatMap((name) =>
      values.map((value) => ({ [name]: value }))
    );
    for (
      const row of [
        ...bad,
        { n: 9 },
        { n: -1 },
        { n: 1.5 },
        { d: 1e9 },
        { kind: 7 },
      ]
    ) {
      const text = JSON.stringify(row);
      assertMatch(
        (await sink.write([text]))[0]!,
        /DB::Exception|column "n" must be 0 to|has no column/,
        text,
      );
    }
    await rejection(sink.write(['{"n":1}', '{"n":9}']), Code.InvalidArgument);
    const good = ['{"n":1,"at":"2026-01-02T03:04:05.678Z"}'];
    assertEquals(
      [await sink.write(good), await sink.write(good)],
      [["ok"], ["ok"]],
    );
    assertEquals(await sql("SELECT count() FROM plain"), "1");
  });

  await step("sink stores a value as it is, or refuses it", async () => {
    const time = "2024-06-10 06:13:20";
    // Each type has values with their stored forms, and then values that are refused.
    const types: [string, [unknown, string][], unknown[]][] = [
      [
        "Int32",
        [[2147483647, "2147483647"], [-2147483648, "-2147483648"]],
        [2147483648, -2147483649, "3000000000"],
      ],
      [
        "Nullable(UInt8)",
        [[255, "255"], ["7", "7"], [null, "\\N"], ["", "\\N"]],
        [256, -1],
      ],
      ["Array(Array(Int8))", [[[[1], []], "[[1],[]]"]], [[[1], [128]]]],
      ["Map(String, UInt8)", [[{ a: 1 }, "{'a':1}"]], [{ a: 300 }]],
      ["Float32", [[1.5, "1.5"]], [1e39]],
      [
        "Date",
        [["2000-02-29", "2000-02-29"], ["20240610", "2024-06-10"]],
        ["1965-05-01", "2100-02-29", "2023-13-01", 1718000000],
      ],
      [
        "Date32",
        [["1965-05-01", "1965-05-01"], [19000, "2022-01-08"]],
        [1718000000],
      ],
      [
        "DateTime('UTC')",
        [
          [1718000000, time],
          ["1718000000123", time],
          ["Mon, 10 Jun 2024 06:13:20 GMT", time],
          ["10.06.2024 06:13:20", time],
        ],
        [1718000000123, -1, "06/10/2024", "06:13:20", "1 May 1965"],
      ],
      [
        "DateTime64(3, 'UTC')",
        [
          [1718000000, `${time}.000`],
          ["1718000000.123", `${time}.123`],
          ["0001-01-01T02:00:00+02:00", "0001-01-01 00:00:00.000"],
        ],
        [1718000000123],
      ],
    ];
    for (const [type, good, bad] of types) {
      for (
        const given of [
          {},
          { id_column: "id" },
          { columns: { n: "json.n", v: "json.v" } },
        ]
      ) {
        await sql(
          `CREATE OR REPLACE TABLE typed (id String, n UInt8, v ${type}) ENGINE Memory`,
        );
        await using sink = await openSink(driver, options("typed", given));
        const values = [...good.map(([value]) => value), ...bad];
        const results = await sink.write(
          values.map((v, n) => JSON.stringify({ n, v })),
        );
        assertEquals(
          await sql("SELECT v FROM typed ORDER BY n"),
          good.map(([, stored]) => stored).join("\n"),
        );
        for (const result of results.slice(good.length)) {
          assertMatch(result, /column "v" must/);
        }
      }
    }
  });

  await step(
    "sink follows a server that reads an integer as ticks",
    async () => {
      await sql("CREATE TABLE ticked (v DateTime64(3, 'UTC')) ENGINE Memory");
      const settings = { input_format_read_datetime_number_as_raw_value: 1 };
      await using sink = await openSink(
        driver,
        options("ticked", { settings }),
      );
      assertMatch(
        (await sink.write(['{"v":1718000000123}', '{"v":1718000000}'])).join(),
        /^ok,.*must count 1.1000 seconds/,
      );
      assertEquals(
        await sql("SELECT v FROM ticked"),
        "2024-06-10 06:13:20.123",
      );
      await sql("SET input_format_read_datetime_number_as_raw_value = 0");
    },
  );

  await step("sink notices a column that has become wider", async () => {
    await sql("CREATE TABLE grown (n Int8) ENGINE MergeTree ORDER BY ()");
    await using sink = await openSink(driver, options("grown"));
    await sql("ALTER TABLE grown MODIFY COLUMN n Int32");
    assertEquals(await sink.write(['{"n":300}']), ["not tried"]);
    assertEquals(await sink.write(['{"n":300}']), ["ok"]);
    assertEquals(await sql("SELECT n FROM grown"), "300");
  });

  await step("sink counts the values that the server changes", async () => {
    await sql(
      "CREATE TABLE coarse (f Array(Float32), at DateTime, n Int8, own Int8 DEFAULT 1) ENGINE Memory",
    );
    const stage = stageOf();
    await using sink = await openSink(driver, options("coarse"), stage);
    await sink.write([
      '{"f":[0.1],"at":"2026-01-31T13:45:00.000Z","own":null}',
    ]);
    assertEquals(stage.logged, []);
    await sink.write(['{"f":[1,16777217],"at":"2026-01-31T13:45:00.5Z"}']);
    assertMatch(
      stage.logged.join(),
      /precision.*"f".*precision.*"at"/s,
    );
  });

  await step("sink stores no 0 for a null", async () => {
    await sql(
      "CREATE TABLE strict_nulls (n Int8, s String, list Array(Int8), own Int8 DEFAULT 1, maybe Nullable(Int8)) ENGINE Memory",
    );
    await using sink = await openSink(
      driver,
      options("strict_nulls"),
      stageOf(),
    );
    const results = await sink.write([
      '{"n":null}',
      '{"n":""}',
      '{"n":1,"s":null}',
      '{"n":1,"list":[1,null]}',
      '{"n":2,"own":null,"maybe":null}',
      '{"n":3,"own":"","maybe":""}',
    ]);
    assertMatch(
      results.join("\n"),
      /"n" needs a value, found null.*\n.*an empty text.*\n.*"s" needs.*\n.*must have no null.*\nok\nok$/,
    );
    assertEquals(
      await sql(
        "SELECT sum(n) * 10 + sum(own) + count(maybe) FROM strict_nulls",
      ),
      "52",
    );
    await sql("ALTER TABLE strict_nulls MODIFY COLUMN n Nullable(Int8)");
    await using mended = await openSink(
      driver,
      options("strict_nulls"),
      stageOf(),
    );
    assertEquals(await mended.write(['{"n":null}']), ["ok"]);
    assertEquals(
      await sql("SELECT count() FROM strict_nulls WHERE n IS NULL"),
      "1",
    );
  });

  await step("sink tells a run whether it would repeat rows", async () => {
    const found = [];
    for (const engine of ["MergeTree", "ReplacingMergeTree"]) {
      const table = `earlier_${engine}`;
      await sql(`CREATE TABLE ${table} (n Int8) ENGINE ${engine} ORDER BY n`);
      found.push(await driver.hasData!(options(table), stageOf()));
      await sql(`INSERT INTO ${table} VALUES (1)`);
      found.push(await driver.hasData!(options(table), stageOf()));
    }
    assertEquals(found, [false, true, false, undefined]);
  });

  await step(
    "sink asks for halves of a batch with too many partitions",
    async () => {
      await sql(
        "CREATE TABLE parts (n UInt8) ENGINE MergeTree PARTITION BY n ORDER BY n",
      );
      await using sink = await openSink(driver, options("parts"));
      const rows = Array.from({ length: 101 }, (_, n) => `{"n":${n}}`);
      await rejection(sink.write(rows), Code.InvalidArgument);
    },
  );

  await step(
    "sink blames no row for a dropped table or an outage",
    async () => {
      await using sink = await openSink(driver, options("plain"));
      await sql("DROP TABLE plain");
      await rejection(sink.write(["{}"]), Code.FailedPrecondition);
      await server.kill();
      await rejection(sink.write(["{}"]), Code.Unavailable);
    },
  );
});
