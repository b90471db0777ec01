/** `clickhouse` against a mock of its server. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { clickHouseSink } from "../../../lib/connectors/clickhouse/definition.ts";
import { checkDatabase } from "../../../lib/connectors/clickhouse/mirror/database_check.ts";
import { MirrorServer } from "../../../lib/connectors/clickhouse/mirror/server.ts";
import { ClickHouse } from "../../../lib/connectors/clickhouse/server.ts";
import { driver } from "../../../lib/connectors/clickhouse/sink.ts";
import { WrongTarget } from "../../../lib/connectors/shared/placeholders/wrong_target.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";

Deno.test("clickhouse check refuses wrong credentials", async () => {
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () =>
      new Response("Code: 516. DB::Exception: (AUTHENTICATION_FAILED)", {
        status: 516,
      }),
  );
  const url = `http://127.0.0.1:${server.addr.port}`;
  const options = optionsOf(clickHouseSink, { url, table: "a" });
  await rejection(driver.check!(options, stageOf()), Code.FailedPrecondition);
});

Deno.test("clickhouse tells a missing table from a missing right", async () => {
  // The server lists neither table, and checks the right before it looks for one.
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    (request) => {
      const { searchParams: given } = new URL(request.url);
      if (!given.get("query").startsWith("EXISTS")) return new Response();
      return given.get("param_table") === "absent"
        ? new Response('{"result":0}\n')
        : new Response(
          "Code: 497. DB::Exception: Not enough privileges. (ACCESS_DENIED)",
          { status: 403 },
        );
    },
  );
  const url = `http://127.0.0.1:${server.addr.port}`;
  for (const table of ["absent", "hidden"]) {
    const options = optionsOf(clickHouseSink, { url, table });
    const error = await rejection(
      driver.check!(options, stageOf()),
      Code.FailedPrecondition,
    );
    assertEquals(error instanceof WrongTarget, table === "absent");
  }
});

/** A load balancer before two replicas. The second gets a row only if the mirror has asked for that. */
function twoReplicas(engine: string) {
  let requests = 0, isAgreed = false;
  return Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      const { searchParams: settings } = new URL(request.url);
      const statement = await request.text();
      const headers = {
        "x-clickhouse-server-display-name": `${requests++ % 2}`,
      };
      if (statement.startsWith("INSERT")) {
        isAgreed = engine === "Shared" ||
          settings.has("insert_quorum") &&
            settings.get("insert_quorum_parallel") === "0";
      }
      const isSeen = statement.startsWith("SELECT") && isAgreed &&
        settings.get("select_sequential_consistency") === "1";
      const listsHosts = statement.startsWith("ALTER") &&
        settings.get("distributed_ddl_output_mode") !== "none";
      return new Response(isSeen ? '["1"]\n' : listsHosts ? "1\ta\tOK\n" : "", {
        headers,
      });
    },
  );
}

Deno.test("clickhouse mirror reads what it has written, at any replica", async () => {
  for (
    const [engine, warning] of [
      ["Shared", /^$/],
      ["Replicated", /quorum/],
    ] as const
  ) {
    await using replicas = twoReplicas(engine);
    const url = `http://127.0.0.1:${replicas.addr.port}`, stage = stageOf();
    const options = optionsOf(clickHouseSink, { url, mirror: true });
    using server = new MirrorServer(options, stage.log);
    assertEquals(await server.rows("SELECT id FROM t"), []);
    await server.run("ALTER TABLE t ADD COLUMN n Int8");
    await server.insert(
      "INSERT INTO t VALUES (1)",
      `${engine}ReplacingMergeTree`,
    );
    assertEquals(await server.rows("SELECT id FROM t"), [["1"]]);
    assertMatch(stage.logged.join(), warning);
  }
});

Deno.test("clickhouse mirror check refuses a user who may not write", async () => {
  let readOnly = "2";
  await using mock = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      const statement = await request.text();
      return new Response(
        statement.startsWith("CHECK GRANT")
          ? `${Number(!statement.includes("CREATE TABLE"))}\n`
          : `["${readOnly}",["old"]]\n`,
      );
    },
  );
  const url = `http://127.0.0.1:${mock.addr.port}`;
  const options = optionsOf(clickHouseSink, { url, mirror: true });
  using server = new MirrorServer(options, stageOf().log);
  const refusal = async (...tables: string[]) =>
    (await rejection(
      checkDatabase(server, "shop", tables),
      Code.FailedPrecondition,
    )).message;
  assertMatch(await refusal(), /"readonly" is 2/);
  readOnly = "0";
  await checkDatabase(server, "shop", ["old"]);
  assertMatch(await refusal("old", "new"), /lacks a right to `shop`.`new`/);
});

Deno.test("clickhouse waits until the server has stored an asynchronous insert", async () => {
  const stored: string[] = [];
  // This server crashes before it flushes the rows that no client waits for.
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      const { searchParams: settings } = new URL(request.url);
      const rows = await request.text();
      if (settings.get("wait_for_async_insert") === "1") stored.push(rows);
      return new Response();
    },
  );
  using client = new ClickHouse(optionsOf(clickHouseSink, {
    url: `http://127.0.0.1:${server.addr.port}`,
    table: "a",
    settings: { async_insert: 1 },
  }));
  await client.insert("token", { body: bytesOf('{"n":1}') });
  assertEquals(stored, ['{"n":1}']);
});
