/** Lookup stages with `postgres` and `sqlite`, in a router. A `sqlite` sink keeps the metadata that they add. */
import { assert, assertEquals, assertMatch, assertThrows } from "@std/assert";
import { AdminClient } from "../../../clients/admin_client.ts";
import { readPipelines } from "../../../clients/ctl/pipeline_file/pipeline_file.ts";
import { Code } from "../../../lib/base/errors.ts";
import { postgresLookup } from "../../../lib/connector/builtin/postgres/definition.ts";
import { driver as postgresDriver } from "../../../lib/connector/builtin/postgres/lookup.ts";
import { sqliteLookup } from "../../../lib/connector/builtin/sqlite/definition.ts";
import { driver as sqliteDriver } from "../../../lib/connector/builtin/sqlite/lookup.ts";
import type { Outage } from "../../contract/acceptance/subject.ts";
import { Trial } from "../../contract/acceptance/trial.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";
import { SqliteFile } from "../sqlite/file.ts";

interface Subject {
  readonly name: string;
  readonly place: object;
  readonly outage: Outage;
  exec(sql: string): unknown;
  /** An expression that fails for the row 2. */
  readonly failing: string;
}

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

async function steps(
  t: Deno.TestContext,
  { name, place, outage, exec, failing }: Subject,
  router: HostedRouter,
  out: SqliteFile,
): Promise<void> {
  await using admin = await AdminClient.connect(router.url);
  await exec(`
    create table customers (id bigint primary key, name text, zip text);
    insert into customers values (1, 'Zoë "Z"', '007'), (2, '', null), (9007199254740993, 'big', '007')`);
  const textOf = (id: string, query: string, lookup: object = {}) =>
    pipelineOf(id, { [name]: { ...place, query } }, lookup, out.path);
  const step = (
    title: string,
    [query, lookup]: readonly [string, object?],
    run: (
      push: (...payloads: string[]) => Promise<unknown[]>,
      trial: Trial,
    ) => Promise<void>,
  ) =>
    t.step(title, async () => {
      await using trial = new Trial(name, "sink", router, admin);
      const { id } = trial;
      await admin.putPipeline(
        readPipelines(id, textOf(id, query, lookup))[0]!.config,
      );
      let seen = 0;
      await trial.run(() =>
        run(async (...payloads) => {
          await trial.push(
            payloads.map((each) => ({ payload: bytesOf(each) })),
          );
          const rows = out.values(`select * from "${id}"`).slice(seen);
          seen += rows.length;
          return rows.map(([found]) => JSON.parse(found as string));
        }, trial)
      );
    });
  const reasons = async (trial: Trial) =>
    (await trial.takeDeadLetters()).map((each) => each.errorMessage).sort()
      .join("\n");
  const zoe = { name: 'Zoë "Z"', zip: "007" };

  await step(
    "adds exact values, and lets a miss pass",
    [query],
    async (push) => {
      assertEquals(
        await push(
          ...["1", '"1"', "2", "9007199254740993", "9007199254740992"]
            .concat([
              '""',
              '"x\' or 1=1"',
              "1.5",
              "null",
              '"\\u0000"',
              "[1]",
              "1",
            ])
            .map((id) => `{"id":${id}}`),
          "{}",
        ),
        [
          zoe,
          zoe,
          { name: "" },
          { name: "big", zip: "007" },
          ...Array(7).fill({}),
          zoe,
          {},
        ],
      );
    },
  );

  await step("takes several keys, a prefix, and drops a miss", [
    "select id from customers where name = $2 and zip = $1 -- $3",
    {
      key_fields: ["json.a.zip", "json.name"],
      output_prefix: "c.",
      on_miss: "drop",
    },
  ], async (push) => {
    assertEquals(
      await push(
        '{"a":{"zip":"7"},"name":"big"}',
        '{"a":{"zip":"007"},"name":"big"}',
      ),
      [{ "c.id": "9007199254740993" }],
    );
  });

  await step("fails only the records that are at fault", [
    `select name, ${failing} as n from customers where id = $1`,
    { on_miss: "error" },
  ], async (push, trial) => {
    await exec(`insert into customers values (4, '${"x".repeat(70_000)}', '')`);
    assertEquals(
      (await push(...[1, 2, 4, 5, 1].map((id) => `{"id":${id}}`), "{")).length,
      2,
    );
    assertMatch(
      await reasons(trial),
      /refused the lookup.*\n.*must be JSON.*\n.*at most 65536 bytes.*\n.*found nothing[^\n]*$/,
    );
    await exec("delete from customers where id = 4");
  });

  await step("fails a record with several rows", [
    "select id from customers where zip = $1 or name = $1",
  ], async (push, trial) => {
    assertEquals((await push('{"id":"big"}', '{"id":"007"}')).length, 1);
    assertMatch(await reasons(trial), /^The query finds several rows[^\n]*$/);
  });

  await step("does not wait if all records fail", [
    "select id from customers where zip = $1 or name = $1",
    { on_miss: "error" },
  ], async (push, trial) => {
    assertEquals(await push('{"id":"big"}'), [{ id: "9007199254740993" }]);
    for (const record of ['{"id":"007"}', '{"id":"none"}', "{"]) {
      assertEquals(await push(...Array(6).fill(record)), []);
    }
    assertEquals((await reasons(trial)).split("\n").length, 18);
  });

  await step("keeps a bounded cache, and follows a new column", [
    "select * from prices where id = $1",
    { cache_ttl: "1h", cache_entries: 2 },
  ], async (push) => {
    await push('{"id":1}', '{"id":2}');
    await exec(
      "alter table prices add more text; update prices set more = 'm'",
    );
    assertEquals(await push('{"id":1}'), [{ id: "1" }]);
    await push('{"id":3}');
    assertEquals(await push('{"id":1}', '{"id":2}'), [{ id: "1" }, {
      id: "2",
      more: "m",
    }]);
  });

  await step(
    "lets records wait while the database is away",
    [query],
    async (push, trial) => {
      await push('{"id":1}');
      const { pushing } = await trial.during(outage, async () => {
        const pushing = push('{"id":1}'), isAcked = trial.begin(pushing);
        await trial.reported();
        await trial.until(async () =>
          (await trial.stages())["find"]!.errors > 1n
        );
        assert(!isAcked());
        return { pushing };
      });
      assertEquals(await pushing, [zoe]);
    },
  );

  await t.step("apply refuses a query that cannot work", async () => {
    for (
      const [query, reason] of [
        ["select nme from customers where id = $1", /nme/],
        [
          "select id, id from customers where id = $1",
          /two columns named "id"/,
        ],
        ["delete from customers where id = $1 returning id", /syntax error/],
      ] as const
    ) {
      const { config } = readPipelines("bad", textOf("bad", query))[0]!;
      assertMatch(
        (await rejection(admin.putPipeline(config), Code.InvalidArgument))
          .message,
        reason,
      );
    }
  });
}

const prices =
  "create table prices (id int); insert into prices values (1), (2)";

testOrSkip(postgresMissing, "lookups in databases", async (t) => {
  await using server = await PostgresServer.start();
  using out = new SqliteFile(), file = new SqliteFile();
  const { sql, url } = server;
  await using router = await HostedRouter.start({
    args: [
      "--connector-dirs",
      `${out.folder},${file.folder}`,
      "--connector-hosts",
      new URL(url).host,
    ],
  });
  file.exec(prices);
  await sql.unsafe(prices);

  await t.step("sqlite", (t) =>
    steps(
      t,
      {
        name: "sqlite",
        place: { path: file.path },
        outage: {
          kill: () => Deno.rename(file.path, `${file.path}.away`),
          restart: () => Deno.rename(`${file.path}.away`, file.path),
        },
        exec: (text) => file.exec(text),
        failing: "json(iif(id = 2, '{', '1'))",
      },
      router,
      out,
    ));

  await t.step("postgres", (t) =>
    steps(
      t,
      {
        name: "postgres",
        place: { url },
        outage: server,
        exec: (text) => sql.unsafe(text),
        failing: "1 / (id - 2)",
      },
      router,
      out,
    ));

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
