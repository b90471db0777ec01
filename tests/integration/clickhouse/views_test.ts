/** A row at which a materialized view fails is the only dead letter, and no row is stored twice. */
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
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  pythonMissing,
  PythonServer,
} from "../../fixtures/servers/python_server.ts";

testOrSkip(pythonMissing, "clickhouse with views", async ({ step }) => {
  await using server = new PythonServer("clickhouse_server.py");
  await server.restart();
  const { url } = server;
  const sql = async (body: string): Promise<string> =>
    (await (await fetch(url, { method: "POST", body })).text()).trim();
  const options = (table: string, given = {}) =>
    optionsOf(clickHouseSink, { url, table, ...given });

  await step("a row that a view refuses is the only dead letter", async () => {
    await sql(
      `CREATE TABLE raw (n UInt32, size String DEFAULT '1', twice String MATERIALIZED concat(size, size))
      ENGINE MergeTree ORDER BY n`,
    );
    await sql(
      "CREATE MATERIALIZED VIEW sizes ENGINE Memory AS SELECT raw.n, toUInt32(twice) AS size FROM raw",
    );
    await sql(
      "CREATE MATERIALIZED VIEW total ENGINE Memory AS SELECT count() AS c FROM raw AS r WHERE intDiv(1, r.n - 7) < 9",
    );
    const rows = Array.from(
      { length: 20 },
      (_, n) => JSON.stringify({ n, ...n === 13 && { size: "n/a" } }),
    );
    await using router = await HostedRouter.start();
    const path = `${router.folder}/rows.jsonl`;
    await Deno.writeTextFile(path, `${rows.join("\n")}\n`);
    await router.apply(JSON.stringify({
      id: "raw",
      enabled: true,
      stages: [
        { id: "in", connector: { file: { path } } },
        { id: "out", connector: { clickhouse: { url, table: "raw" } } },
      ],
      edges: ["in -> out"],
    }));
    await until(async () => await sql("SELECT max(n) FROM sizes") === "19");
    assertEquals(
      await sql(
        "SELECT count(), uniqExact(n), (SELECT count() FROM sizes), (SELECT sum(c) FROM total) FROM raw",
      ),
      "18\t18\t18\t18",
    );
  });

  await step("check names the right that a trial of views needs", async () => {
    let isGranted = false;
    await using guard = new LoopbackApi(async ({ search }, request) => {
      const body = await request.text();
      return body.includes("format(") && !isGranted
        ? new Response("Code: 497. DB::Exception: (ACCESS_DENIED)", {
          status: 403,
        })
        : await fetch(`${url}/${search}`, { method: "POST", body });
    });
    const warningsOfViews = async () =>
      (await driver.check!(options("raw", { url: guard.url }), stageOf()))
        .filter((warning) => warning.includes("views"));
    assertMatch(
      (await warningsOfViews()).join(),
      /sizes.*grant CREATE TEMPORARY TABLE/,
    );
    isGranted = true;
    assertEquals(await warningsOfViews(), []);
  });

  await step(
    "sink tries the types and constraints of a view's target",
    async () => {
      await sql(
        "CREATE TABLE loose (s String, n Nullable(Int8)) ENGINE MergeTree ORDER BY s",
      );
      await sql(
        `CREATE TABLE strict (s UInt8, n Int8, more Int8, CONSTRAINT small CHECK s < 9, CONSTRAINT odd CHECK n != 2)
      ENGINE MergeTree ORDER BY s`,
      );
      await sql(
        "CREATE MATERIALIZED VIEW narrowed TO strict AS SELECT s, ifNull(n, 0) AS n FROM loose",
      );
      await using sink = await openSink(driver, options("loose"));
      for (const bad of ['{"s":"n/a"}', '{"s":"10"}', '{"s":"1","n":2}']) {
        await rejection(sink.write(['{"s":"1"}', bad]), Code.InvalidArgument);
      }
      assertEquals(await sink.write(['{"s":"1"}']), ["ok"]);
      assertEquals(
        await sql("SELECT count(), (SELECT count() FROM strict) FROM loose"),
        "1\t1",
      );
    },
  );

  await step("sink tries the views behind a view", async () => {
    for (
      const [name, engine] of [
        ["kept", "MergeTree ORDER BY s"],
        ["passed", "Null"],
      ] as const
    ) {
      await sql(`CREATE TABLE ${name} (s String) ENGINE ${engine}`);
      await sql(`CREATE TABLE ${name}2 (t String) ENGINE MergeTree ORDER BY t`);
      await sql(`CREATE TABLE ${name}3 (n UInt8) ENGINE Null`);
      for (
        const view of [
          `${name}1 TO ${name}2 AS SELECT s AS t FROM ${name}`,
          `of${name}2 TO ${name}3 AS SELECT toUInt8(t) AS n FROM ${name}2`,
          `${name}4 ENGINE Memory AS SELECT intDiv(1, n) AS m FROM ${name}3`,
        ]
      ) await sql(`CREATE MATERIALIZED VIEW ${view}`);
      await using sink = await openSink(driver, options(name));
      for (const bad of ['{"s":"n/a"}', '{"s":"0"}']) {
        await rejection(sink.write(['{"s":"1"}', bad]), Code.InvalidArgument);
      }
      assertEquals(await sink.write(['{"s":"1"}']), ["ok"]);
      assertEquals(
        await sql(
          `SELECT count(), (SELECT count() FROM ${name}4) FROM ${name}2`,
        ),
        "1\t1",
      );
    }
  });

  await step("sink asks for no halves that would repeat rows", async () => {
    // The trial passes, because the target fails at a column that it computes.
    await sql(
      "CREATE TABLE checked (s String, t String MATERIALIZED s, CONSTRAINT known CHECK t != 'n/a') ENGINE MergeTree ORDER BY s",
    );
    const rows = ['{"s":"1"}', '{"s":"n/a"}'];
    for (const engine of ["MergeTree", "ReplacingMergeTree"]) {
      await sql(
        `CREATE TABLE ${engine} (s String) ENGINE ${engine} ORDER BY s`,
      );
      await using sink = await openSink(driver, options(engine));
      await sql(
        `CREATE MATERIALIZED VIEW of${engine} TO checked AS SELECT s FROM ${engine}`,
      );
      if (engine === "MergeTree") {
        for (const result of await sink.write(rows)) {
          assertMatch(result, /may have the row/);
        }
        await sql(
          "ALTER TABLE checked ADD CONSTRAINT odd CHECK match('a', if(s = '(', s, 'a'))",
        );
        const { message } = await rejection(
          sink.write(['{"s":"("}']),
          Code.Unavailable,
        );
        assertMatch(message, /each retry can add its rows/);
      } else await rejection(sink.write(rows), Code.InvalidArgument);
    }
  });
});
