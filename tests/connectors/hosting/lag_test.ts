/** The lag of sources in the cases in which a simple difference of positions is wrong. */
import { gzipSync } from "node:zlib";
import { assert, assertEquals } from "@std/assert";
import { connectorNamed } from "../../../lib/connector/builtin/connectors.ts";
import type { Reader } from "../../../lib/connector/contract.ts";
import {
  optionsOf,
  Reading,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { natsMissing, NatsServer } from "../servers/nats.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";
import { redisMissing, RedisServer } from "../servers/redis.ts";

async function sourceOf(connector: string, given: object) {
  const spec = connectorNamed(connector)!.source!;
  const { driver } = await spec.load();
  const reader = await driver.open(optionsOf(spec, given), stageOf()) as Reader;
  const { signal } = new AbortController();
  return {
    lagAfter: async (cursor?: string) =>
      (await reader.lag!.measure(new Map([[0, cursor]]), signal)).amount,
    /** The cursors of the first records. */
    async cursors(count: number): Promise<string[]> {
      await using reading = new Reading(reader);
      return (await reading.take(count)).map(({ cursor }) => cursor);
    },
    [Symbol.asyncDispose]: async () => await reader.close?.(),
  };
}

testOrSkip(
  natsMissing,
  "the lag of nats counts only its subject, and no deleted message",
  async () => {
    await using server = await NatsServer.start();
    const options = { servers: [server.address], stream: "s" };
    await using all = await sourceOf("nats", options);
    await using some = await sourceOf("nats", { ...options, subject: "s.a" });
    await server.use(async ({ client, manager: { streams } }) => {
      await streams.add({ name: "s", subjects: ["s.*"] });
      assertEquals([await all.lagAfter(), await some.lagAfter()], [0, 0]);
      for (const end of "ababbbabab") await client.publish(`s.${end}`, "x");
      const [first] = await all.cursors(1), [own] = await some.cursors(1);
      assertEquals([await all.lagAfter(first), await some.lagAfter(own)], [
        9,
        3,
      ]);
      await streams.deleteMessage("s", 7);
      assertEquals([await all.lagAfter(first), await some.lagAfter(own)], [
        8,
        2,
      ]);
      await streams.purge("s");
      assertEquals([await all.lagAfter(first), await some.lagAfter(own)], [
        0,
        0,
      ]);
      await until(async () =>
        (await streams.info("s")).state.consumer_count === 0
      );
    });
  },
);

testOrSkip(
  redisMissing,
  "the lag of redis equals that of a consumer group, and leaves out trimmed entries",
  async () => {
    await using server = await RedisServer.start();
    await using source = await sourceOf("redis", {
      url: server.url,
      stream: "s",
    });
    assertEquals(await source.lagAfter(), 0);
    await server.use(async (redis) => {
      for (let n = 1; n <= 10; n++) {
        await redis.xadd("s", `${n}-0`, "payload", n);
      }
      const cursor = (await source.cursors(3)).at(-1);
      await redis.xgroup("CREATE", "s", "a", "0");
      await redis.xreadgroup(
        "GROUP",
        "a",
        "a",
        "COUNT",
        3,
        "STREAMS",
        "s",
        ">",
      );
      const [group] = await redis.xinfo("GROUPS", "s") as unknown[][];
      assertEquals([await source.lagAfter(cursor), group!.at(-1)], [7, 7]);
      await redis.xtrim("s", "MAXLEN", 4);
      assertEquals(await source.lagAfter(cursor), 4);
    });
  },
);

testOrSkip(
  postgresMissing,
  "the lag of postgres has the rest of a large transaction",
  async () => {
    await using server = await PostgresServer.start();
    const { sql, url } = server;
    await sql`create table t (n int primary key)`;
    await using source = await sourceOf("postgres", { url, tables: ["t"] });
    const reading = source.cursors(1_000);
    await until(async () =>
      (await sql`select from pg_replication_slots where confirmed_flush_lsn is not null`)
        .length > 0
    );
    await sql`insert into t select generate_series(1, 1000)`;
    const cursors = await reading;
    // The server can write further WAL at any time, so the later cursor is measured first.
    const late = await source.lagAfter(cursors[990]);
    assert(await source.lagAfter(cursors[10]) - late > 980 * 50);
  },
);

Deno.test("the lag of file follows a rotation, and counts a cut file from its start", () =>
  inFolder(async (folder) => {
    const path = `${folder}/app.log`;
    await Deno.writeTextFile(path, "one\ntwo\nthree\n");
    await using source = await sourceOf("file", { path, follow: true });
    const [cursor] = await source.cursors(1);
    assertEquals([await source.lagAfter(), await source.lagAfter(cursor)], [
      14,
      10,
    ]);
    await Deno.rename(path, `${path}.1`);
    await Deno.writeTextFile(path, "four\n");
    assertEquals(await source.lagAfter(cursor), 15);
    await Deno.writeTextFile(`${path}.1`, "x\n");
    assertEquals(await source.lagAfter(cursor), 7);
  }));

Deno.test("the lag of file counts a compressed file whole, unless the source skips it", () =>
  inFolder(async (folder) => {
    const bytes = gzipSync("line\n".repeat(1_000)), path = `${folder}/*`;
    await Deno.writeFile(`${folder}/old.log.gz`, bytes);
    await using once = await sourceOf("file", { path, follow: false });
    await using following = await sourceOf("file", { path, follow: true });
    const cursor = (await once.cursors(500)).at(-1);
    assertEquals(
      [await once.lagAfter(cursor), await following.lagAfter()],
      [bytes.length, 0],
    );
  }));
