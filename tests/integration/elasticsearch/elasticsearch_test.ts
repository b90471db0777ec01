import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { elasticsearchSink } from "../../../lib/connectors/elasticsearch/definition.ts";
import { ElasticsearchStore } from "../../../lib/connectors/elasticsearch/mirror/store.ts";
import { driver } from "../../../lib/connectors/elasticsearch/sink.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { pageExample } from "../recipes/page_example.ts";
import {
  OpenSearch,
  openSearchMissing,
} from "../../fixtures/servers/opensearch.ts";
import { tombstone } from "../sql/table_tombstones.ts";
import { versionSteps } from "./version_steps.ts";

testOrSkip(openSearchMissing, "elasticsearch", async ({ step }) => {
  await using server = await OpenSearch.start();
  const options = (index: string, given = {}) =>
    optionsOf(elasticsearchSink, { url: server.url, index, ...given });

  await step("the documented pipeline runs under both names", async () => {
    await using router = await HostedRouter.start();
    const file = pageExample("elasticsearch", { 9200: server.port });
    await router.apply(file);
    await until(async () => (await server.documents("orders")).length === 20);
    await router.apply(
      file.replace("opensearch", "elasticsearch").replace(
        "count: 20",
        "count: 30",
      ),
    );
    await until(async () => (await server.documents("orders")).length === 30);
  });

  await step("sink deletes the document of a tombstone", async () => {
    const given = options("gone", { id: "json.id", tombstones: "delete" });
    await using sink = await openSink(driver, given);
    assertEquals(await sink.write([tombstone("1")]), ["ok"]);
    const results = await sink.write([
      ...["1", "2", '"1.1"', '"1.10"'].map((id) => `{"id":${id}}`),
      tombstone("1"),
      tombstone('{"id":2}'),
      '{"id":2,"v":"new"}',
      tombstone("1.10"),
      tombstone("404"),
      tombstone('{"other":3}'),
    ]);
    assertMatch(results.join(), /^(ok,){9}.*must have a value for/);
    assertEquals((await server.documents("gone")).toSorted(), [
      '{"id":"1.1"}',
      '{"id":2,"v":"new"}',
    ]);
  });

  await versionSteps(step, server);

  await step("sink sends gzip", async () => {
    const given = options("packed", { compression: "gzip" });
    await using sink = await openSink(driver, given);
    await sink.write(['{"n":1}']);
    assertEquals(await server.documents("packed"), ['{"n":1}']);
  });

  await step(
    "sink stores a repeat once, and refuses single documents",
    async () => {
      const check = () => driver.check!(options("a"), stageOf());
      assertMatch((await check())[0]!, /"a" does not exist/);
      await using sink = await openSink(driver, options("a"));
      await sink.write(['{"n":1}']);
      assertMatch(
        (await sink.write([
          '{"n":1}',
          "[]",
          '{"n":"x"}',
          '{"n":1,"n":2}',
          '{\n"n":2}',
        ])).join(),
        /^ok,.*JSON object.*mapper_parsing_exception.*Duplicate Object property.*,ok$/,
      );
      assertEquals(await server.documents("a"), ['{"n":1}', '{"n":2}']);
      assertEquals(await check(), []);
    },
  );

  await step(
    "sink replaces by the user's id, in the index of the day",
    async () => {
      const dated = options("b-{{date}}", { id: "json.id" });
      assertEquals(await driver.check!(dated, stageOf()), []);
      await using sink = await openSink(driver, dated);
      const eventTime = { seconds: 86_400n, nanos: 0 };
      const results = await sink.write(
        [{ id: '"\n', n: 1 }, {}, { id: "é".repeat(257) }, { id: '"\n', n: 2 }]
          .map((json) => ({
            eventTime,
            payload: bytesOf(JSON.stringify(json)),
          })),
      );
      assertMatch(results.join(), /^ok,.*512 bytes.*512 bytes.*,ok$/);
      assertEquals(await server.documents("b-1970-01-02"), [
        '{"id":"\\"\\n","n":2}',
      ]);
    },
  );

  await step("sink warns if a repeat can reach a second index", async () => {
    await server.ask("PUT", "rolls-1", {
      aliases: { rolls: { is_write_index: true } },
    });
    for (
      const [index, warning] of [
        ["rolls", /^[^\n]*rollover.*rolls-1/s],
        ["f-{{date}}", /ingestion/],
        ["rolls-1", /^$/],
      ] as const
    ) {
      const stage = stageOf();
      await using sink = await openSink(driver, options(index), stage);
      await sink.write(["{}"]);
      assertMatch(stage.logged.splice(0).join(), warning);
      await sink.write(["{}"]);
      assertEquals(stage.logged, []);
    }
  });

  await step("sink takes the id out of a document that has `_id`", async () => {
    await using sink = await openSink(driver, options("d", { id: "json._id" }));
    await sink.write([
      '{"_id":"k","n":1}',
      '{"n":\n2.5, "_id" : "k","_idé":{"a":"_id"}}',
    ]);
    assertEquals(await server.documents("d"), [
      '{"n":2.5,"_idé":{"a":"_id"}}',
    ]);
  });

  await step(
    "sink names the cause of each of thousands of refusals",
    async () => {
      await server.ask("PUT", "e", {
        settings: { "index.mapping.total_fields.limit": 2 },
        mappings: {
          properties: { n: { type: "long" }, term: { type: "keyword" } },
        },
      });
      await using sink = await openSink(driver, options("e"));
      const results = await sink.write([
        '{"third":1}',
        JSON.stringify({ term: "x".repeat(40_000) }),
        ...Array.from({ length: 2_000 }, (_, n) => `{"n":"x${n}"}`),
        '{"n":1}',
      ]);
      assertMatch(results[0]!, /Limit of total fields/);
      assertMatch(results[1]!, /immense term/);
      assertMatch(results.at(-2)!, /x1999/);
      assertEquals(await server.documents("e"), ['{"n":1}']);
    },
  );

  await step("sink blames no document for the state of the index", async () => {
    await using piped = await openSink(
      driver,
      options("a", { pipeline: "none" }),
    );
    await rejection(piped.write(["{}"]), Code.Aborted);
    await using sink = await openSink(driver, options("a"));
    const full = "index.blocks.read_only_allow_delete";
    await server.ask("PUT", "a/_settings", { [full]: true });
    await rejection(sink.write(["{}"]), Code.Unavailable);
    await server.ask("PUT", "a/_settings", { [full]: null });
    await server.ask("POST", "a/_close");
    await rejection(sink.write(["{}"]), Code.Aborted);
    const mappings = { _routing: { required: true } };
    await server.ask("PUT", "routed", { mappings });
    await using routed = await openSink(driver, options("routed"));
    await rejection(routed.write(["{}"]), Code.Aborted);
  });

  await step(
    "check refuses an index that takes no document, and changes nothing",
    async () => {
      await server.ask("PUT", "_index_template/stream", {
        index_patterns: ["stream"],
        data_stream: {},
      });
      await server.ask("PUT", "_data_stream/stream");
      await server.ask("PUT", "blocked", {
        settings: { "blocks.write": true },
      });
      await server.ask("PUT", "routed", {
        mappings: { _routing: { required: true } },
      });
      await server.ask("PUT", "piped", {
        settings: { default_pipeline: "gone" },
      });
      for (const name of ["two-1", "two-2", "shut"]) {
        await server.ask("PUT", name, { aliases: { two: {} } });
      }
      await server.ask("POST", "shut/_close");
      const check = (index: string, given = {}) =>
        driver.check!(options(index, given), stageOf());
      for (
        const [index, given, reason] of [
          ["stream", { id: "key" }, /Set "on_conflict: nothing"/],
          ["blocked", {}, /cluster_block_exception/],
          ["routed", {}, /routing_missing_exception/],
          ["shut", {}, /index_closed_exception/],
          ["two", {}, /no write index/],
          ["piped", {}, /pipeline "gone" does not exist/],
          ["two-1", { pipeline: "lost" }, /pipeline "lost" does not exist/],
        ] as const
      ) {
        const error = await rejection(
          check(index, given),
          Code.FailedPrecondition,
        );
        assertMatch(error.message, reason);
      }
      const advised = { id: "json.id", on_conflict: "nothing" };
      assertEquals(await check("stream", advised), []);
      await using sink = await openSink(driver, options("stream", advised));
      assertEquals(await sink.write(['{"id":1,"@timestamp":1}']), ["ok"]);
      assertEquals(await check("two-1"), []);
      assertMatch(
        await server.ask("GET", "two-1/_stats?level=shards"),
        /"max_seq_no":-1/,
      );
      await check("absent");
      assertMatch(await server.ask("GET", "absent"), /index_not_found/);
    },
  );

  await step(
    "mirror keeps its position at a server that refuses the settings of replicas",
    async () => {
      await using serverless = Deno.serve(
        { hostname: "127.0.0.1", port: 0, onListen: () => {} },
        async (request) => {
          const { method, headers } = request, body = await request.text();
          const { pathname, search } = new URL(request.url);
          return body.includes("_replicas")
            ? new Response("not available in serverless mode", { status: 400 })
            : await fetch(server.url + pathname + search, {
              method,
              headers,
              body: body || null,
            });
        },
      );
      const url = `http://127.0.0.1:${serverless.addr.port}`;
      using store = new ElasticsearchStore(
        optionsOf(elasticsearchSink, { url, mirror: true }),
        stageOf().log,
      );
      const position = "1".padStart(24, "0");
      await store.check();
      await store.deletes.advance("m", "o", position);
      assertEquals(await store.deletes.position("m", "o"), position);
      await server.ask("PUT", "conveyor-mirrors/_settings", {
        "blocks.write": true,
      });
      await rejection(store.check(), Code.FailedPrecondition);
    },
  );

  await step("sink keeps the results beside a read-only index", async () => {
    await server.ask("PUT", "c-1970-01-01", {
      settings: { "index.blocks.write": true },
    });
    await using sink = await openSink(driver, options("c-{{date}}"));
    const results = await sink.write([0n, 86_400n].map((seconds) => ({
      eventTime: { seconds, nanos: 0 },
      payload: bytesOf(`{"n":${seconds}}`),
    })));
    assertMatch(results.join(), /403: cluster_block_exception.*,ok$/);
    assertEquals(await server.documents("c-1970-01-02"), ['{"n":86400}']);
  });
});
