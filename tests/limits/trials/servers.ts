/** The limits that only a real server shows. */
import { assertEquals } from "@std/assert";
import { mysqlSink } from "../../../lib/connectors/mysql/definition.ts";
import { driver as mysql } from "../../../lib/connectors/mysql/sink.ts";
import {
  catalogTables,
  publishedTables,
} from "../../../lib/connectors/postgres/backfill/catalog_tables.ts";
import { postgresSource } from "../../../lib/connectors/postgres/definition.ts";
import { driver as redis } from "../../../lib/connectors/redis/sink.ts";
import { Source } from "../../integration/mysql/change_source.ts";
import { sinkOptions } from "../../integration/redis/trial.ts";
import { MySqlServer } from "../../fixtures/servers/mysql.ts";
import { PostgresServer } from "../../fixtures/servers/postgres.ts";
import { RedisServer } from "../../fixtures/servers/redis.ts";
import {
  type DirectSink,
  openSink,
  optionsOf,
  recordOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { cut, letters, range, refused, type Trial } from "./trial.ts";

async function write(
  sink: DirectSink,
  records: Parameters<DirectSink["write"]>[0],
): Promise<void> {
  const error = (await sink.write(records)).find((it) => it !== "ok");
  if (error) throw new Error(error);
}

export const serverTrials: readonly Trial[] = [
  refused("redisEntryFieldsMax", "redis", async (n) => {
    await using server = await RedisServer.start();
    await using sink = await openSink(redis, sinkOptions(server));
    const metadata = Object.fromEntries(
      range(n - 1).map((at) => [`m${at}`, "a"]),
    );
    await write(sink, [{ ...recordOf("a", 1), metadata }]);
    assertEquals((await server.entries("orders"))[0]!.length, 2 * n);
  }),
  cut("redisRememberedKeys", "redis", async (n) => {
    await using server = await RedisServer.start();
    await using sink = await openSink(redis, sinkOptions(server));
    await write(sink, [recordOf("a", 0)]);
    for (let from = 1; from < n; from += 5_000) {
      await write(
        sink,
        range(Math.min(5_000, n - from)).map((at) => recordOf("a", from + at)),
      );
    }
    await write(sink, [recordOf("a", 0)]);
    return await server.use((it) => it.xlen("orders")) === n;
  }),
  refused("mysqlKeyChars", "mariadb", async (n) => {
    await using server = await MySqlServer.start("mariadb");
    const options = { url: server.url, table: "a", create: true, key: ["id"] };
    await using sink = await openSink(mysql, optionsOf(mysqlSink, options));
    await write(sink, [`{"id":"${letters(n)}"}`]);
    assertEquals(await server.query("select id from a"), [{ id: letters(n) }]);
  }, { words: "Data too long for column 'id'" }),
  cut("chunkBytesMax", "a table without a key", async (n) => {
    await using server = await MySqlServer.start("mariadb");
    await server.query("create table a (b longtext)");
    await server.query(`insert a values (repeat('a', ${n})), ('last')`);
    const source = await Source.started(server, { existing_rows: true });
    const isCopied = source.payloads.some((it) => it.includes('"last"'));
    assertEquals(/or 6 MiB/.test(`${source.stage.logged}`), !isCopied);
    return isCopied;
  }, { framing: 100, step: 100 }),
  cut("postgresFillCharsMax", "a new column", async (n) => {
    await using server = await PostgresServer.start();
    const { sql, url } = server;
    await sql.unsafe(
      `create table a (id int primary key); create publication p for table a;
      alter table a add b text default '${letters(n)}'`,
    );
    const options = optionsOf(postgresSource, { url, tables: ["a"] });
    const tables = await catalogTables(
      sql,
      options,
      await publishedTables(sql, "p", true),
    );
    return JSON.stringify(tables).includes(letters(n));
  }),
];
