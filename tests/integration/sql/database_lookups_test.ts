/** What is special to the lookups of `postgres` and `sqlite`. The acceptance suite has their situations. */
import { assertEquals, assertMatch, assertThrows } from "@std/assert";
import { readPipelines } from "../../../lib/pipelines/files/pipeline_file.ts";
import { Code } from "../../../lib/base/errors.ts";
import { postgresLookup } from "../../../lib/connectors/postgres/definition.ts";
import { driver as postgresDriver } from "../../../lib/connectors/postgres/lookup.ts";
import { sqliteLookup } from "../../../lib/connectors/sqlite/definition.ts";
import { driver as sqliteDriver } from "../../../lib/connectors/sqlite/lookup.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { optionsOf, stageOf } from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { SqliteFile } from "../sqlite/file.ts";

const query = "select name, zip from customers where id = $1;";
const call = {
  signal: new AbortController().signal,
  timeoutMs: 60_000,
  deadlineMs: Infinity,
};

function pipelineOf(
  id: string,
  connector: object,
  lookup: object,
  path: string,
) {
  const columns = { found: "metadata" };
  return JSON.stringify({
    id,
    enabled: true,
    stages: [
      { id: "in", source: id },
      {
        id: "find",
        connector,
        lookup: { key_fields: ["json.id"], ...lookup },
        retry: { max_attempts: 1 },
      },
      {
        id: "out",
        connector: { sqlite: { path, table: id, create: true, columns } },
      },
    ],
    edges: ["in -> find -> out"],
  });
}

testOrSkip(postgresMissing, "lookups in databases", async (t) => {
  await using server = await PostgresServer.start();
  using out = new SqliteFile();
  const { sql, url } = server;
  await using router = await HostedRouter.start({
    args: [
      "--connector-dirs",
      out.folder,
      "--connector-hosts",
      new URL(url).host,
    ],
  });

  await t.step("apply refuses what is not granted", async () => {
    const apply = async (connector: object) =>
      (await router.tryApply(pipelineOf("bad", connector, {}, out.path)))
        .stderr;
    assertMatch(
      await apply({ sqlite: { path: `${router.folder}/a.db`, query } }),
      /--connector-dirs/,
    );
    assertMatch(
      await apply({
        postgres: { url: url.replace("127.0.0.1", "localhost"), query },
      }),
      /--connector-hosts/,
    );
  });

  await t.step(
    "postgres asks once for a batch, keeps digits, and cannot write",
    async () => {
      const find = async (query: string, ...keys: unknown[]) => {
        const finder = await postgresDriver.open(
          optionsOf(postgresLookup, { url, query }),
          stageOf(),
        );
        return await finder.find(keys.map((key) => [key]), call).finally(() =>
          finder.close()
        );
      };
      const times = await find(
        "select statement_timestamp(), $1::int * 0 as zero",
        1,
        2,
        3,
      );
      assertEquals(new Set(times.map(String)).size, 1);
      assertEquals(
        await find(
          `select $1::numeric as n, 0.1::float8 + 0.2 as f, true as b, '{"a": 1.10}'::jsonb as j,
          array['a'] as list, '2026-01-31 13:45:00.000001'::timestamp as at`,
          "12345678901234567890.10",
        ),
        [Object.entries({
          n: "12345678901234567890.10",
          f: "0.30000000000000004",
          b: "true",
          j: '{"a": 1.10}',
          list: '["a"]',
          at: "2026-01-31T13:45:00.000001",
        })],
      );
      await sql`create sequence numbers`;
      assertMatch(
        (await rejection(
          find("select nextval($1)", "numbers"),
          Code.Unavailable,
        )).message,
        /read-only/,
      );
    },
  );
});

Deno.test("sqlite lookup reads each kind of value whole", async () => {
  using file = new SqliteFile();
  file.exec("create table t (a)");
  const query =
    `select $1 as t, 0.1 + 0.2 as f, x'00ff' as b, json('[1.10]') as j`;
  const finder = await sqliteDriver.open(
    optionsOf(sqliteLookup, { path: file.path, query }),
    stageOf(),
  );
  assertEquals(await finder.find([["a\0é"]], call), [
    Object.entries({
      t: "a\0é",
      f: "0.30000000000000004",
      b: "\\x00ff",
      j: "[1.10]",
    }),
  ]);
  await finder.close();
});

Deno.test("a file is refused if its key_fields do not fit its query", () => {
  const refusal = (connector: object, key_fields: string[]) =>
    assertThrows(
      () =>
        readPipelines("f", pipelineOf("p", connector, { key_fields }, "a.db")),
      Error,
    ).message;
  const sqlite = (query: string) => ({ sqlite: { path: "a.db", query } });
  assertMatch(
    refusal(sqlite(query), ["id"]),
    /key_fields\[0\] must be json.PATH/,
  );
  assertMatch(refusal(sqlite(query), []), /each of the query's 1 parameters/);
  assertMatch(
    refusal(sqlite("select ?, $2"), ["key"]),
    /without a gap, but it has \$2/,
  );
  assertMatch(refusal({ log: {} }, ["key"]), /cannot be a lookup/);
  const text = pipelineOf("p", sqlite(query), {}, "a.db");
  assertThrows(
    () => readPipelines("f", text.replace(/"lookup":.*?},/, "")),
    Error,
    "give the stage lookup",
  );
});
