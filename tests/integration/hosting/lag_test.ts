/** The lag of sources in the cases in which a simple difference of positions is wrong. */
import { assert, assertEquals } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { redisMissing, RedisServer } from "../../fixtures/servers/redis.ts";
import { sourceOf } from "./lag_source.ts";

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
      assertEquals(
        [await all.lagAfter(first), await some.lagAfter(own)],
        [9, 3],
      );
      await streams.deleteMessage("s", 7);
      assertEquals(
        [await all.lagAfter(first), await some.lagAfter(own)],
        [8, 2],
      );
      await streams.purge("s");
      assertEquals(
        [await all.lagAfter(first), await some.lagAfter(own)],
        [0, 0],
      );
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
