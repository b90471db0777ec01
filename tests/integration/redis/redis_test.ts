/** The `redis` sink, and what it shares with the source. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { driver as sinkDriver } from "../../../lib/connectors/redis/sink.ts";
import { driver as sourceDriver } from "../../../lib/connectors/redis/source.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  openSink,
  Reading,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import {
  numbers,
  openReader,
  payloadsOf,
  readAfter,
} from "../../fixtures/drivers/open_reader.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { redisMissing, RedisServer } from "../../fixtures/servers/redis.ts";
import { tlsFolder } from "../../fixtures/servers/server_program.ts";
import { tombstone } from "../sql/table_tombstones.ts";
import { sinkOptions, sourceOptions, test } from "./trial.ts";

test("redis keeps all parts of a record", async (server) => {
  await using sink = await openSink(sinkDriver, sinkOptions(server));
  const payload = Uint8Array.of(0, 255, 13, 10);
  await sink.write([{
    payload,
    key: bytesOf("k"),
    recordType: "paid",
    metadata: { payload: "Zürich" },
  }]);
  await using reader = await openReader(sourceDriver, sourceOptions(server));
  const record = (await readAfter(reader, undefined, 1))[0]!;
  assertEquals(
    [
      record.payload!.toHex(),
      record.key!.toHex(),
      record.recordType,
      record.metadata!.payload,
    ],
    ["00ff0d0a", "6b", "paid", "Zürich"],
  );
});

test("redis sink with own ids drops a repeat, and refuses other records with old ids", async (server) => {
  const more = { id: "json.id", fields: { v: "json.v" }, remembered_keys: 0 };
  await using sink = await openSink(sinkDriver, sinkOptions(server, more));
  const cases = [
    ['{"id":5,"v":"a"}', /^ok/],
    ['{"id":5,"v":"a"}', /^ok/],
    ['{"id":5,"v":"b"}', /equal or smaller/],
    ['{"id":4,"v":"a"}', /equal or smaller/],
    ['{"id":"-","v":"a"}', /found "-"/],
    ['{"id":"MAXLEN","v":"a"}', /found "MAXLEN"/],
    ['{"v":"a"}', /"id" must/],
    ['{"id":6}', /fields, found 0/],
    ["{", /must be JSON/],
    ['{"id":"6-1","v":"c"}', /^ok/],
  ] as const;
  const results = await sink.write(cases.map(([text]) => text));
  cases.forEach(([, pattern], at) => assertMatch(results[at]!, pattern));
  assertEquals(await server.entries("orders"), [["v", "a"], ["v", "c"]]);
});

test("redis sink refuses a tombstone that its fields would not show", async (server) => {
  const write = async (fields: object) => {
    await using sink = await openSink(
      sinkDriver,
      sinkOptions(server, { fields }),
    );
    const idempotencyKey = bytesOf(JSON.stringify(fields));
    const id = {
      sourceId: "",
      partition: 0,
      sequenceNumber: 0n,
      idempotencyKey,
    };
    return (await sink.write([{ ...tombstone("7"), id }])).join();
  };
  for (const fields of [{ k: "key" }, { v: "text" }, { k: "key", v: "json" }]) {
    assertMatch(await write(fields), /is a delete/);
  }
  await write({ k: "key", gone: "metadata.kafka.tombstone" });
  await write({ k: "key", v: "text" });
  assertEquals(await server.entries("orders"), [
    ["k", "7", "gone", "true"],
    ["k", "7", "v", ""],
  ]);
});

test("redis sink bounds its keys and the stream, and forgets the keys of a deleted stream", async (server) => {
  await using sink = await openSink(
    sinkDriver,
    sinkOptions(server, { max_length: 2, remembered_keys: 3 }),
  );
  for (let round = 0; round < 2; round++) {
    await sink.write(numbers(10));
    assertEquals(await server.entries("orders"), [
      ["payload", "8"],
      ["payload", "9"],
    ]);
    assertEquals(
      await server.use((redis) => redis.zcard("orders:conveyor:test/stage")),
      3,
    );
    await server.use((redis) => redis.del("orders"));
  }
});

test("redis sink keeps fewer keys only in a small Redis, and warns if they do not fit", async (server) => {
  const short = sinkOptions(server, { max_length: 5 });
  const keys = () =>
    server.use((redis) => redis.zcard("orders:conveyor:test/stage"));
  await using large = await openSink(sinkDriver, short);
  await large.write(numbers(10));
  await large.write(numbers(1));
  assertEquals(await keys(), 10);
  await server.use((redis) => redis.config("SET", "maxmemory", "16mb"));
  await using small = await openSink(sinkDriver, short);
  await small.write(numbers(20));
  assertEquals(await keys(), 20);
  await small.write(numbers(1));
  assertEquals(await keys(), 5);
  const warnings = [
    await sinkDriver.check!(short, stageOf()),
    await sinkDriver.check!(sinkOptions(server), stageOf()),
  ];
  await server.use((redis) => redis.config("SET", "maxmemory", "0"));
  assertEquals(warnings[0], []);
  assertMatch(warnings[1]!.join(), /lower "remembered_keys"/);
});

test("redis check names a missing right, and settings that lose records", async (server) => {
  await server.use((redis) => redis.xadd("orders", "1", "payload", "a"));
  const login = { username: "ada", password: "x" };
  const check = (rights: string, isSink: boolean) =>
    server.use((redis) =>
      redis.acl(
        "SETUSER",
        "ada",
        "reset",
        "on",
        ">x",
        "+@all",
        ...rights.split(" "),
      )
    ).then(() =>
      isSink
        ? sinkDriver.check!(sinkOptions(server, login), stageOf())
        : sourceDriver.check!(sourceOptions(server, login), stageOf())
    );
  for (
    const [rights, isSink, pattern] of [
      ["~* -xadd", true, /'xadd'.*ACL SETUSER/],
      ["~* -eval", true, /'eval'/],
      ["~orders", true, /keys/],
      ["~* -xread", false, /'xread'/],
      ["~* -xgroup", false, /'xgroup/],
    ] as const
  ) {
    assertMatch(
      (await rejection(check(rights, isSink), Code.FailedPrecondition)).message,
      pattern,
    );
  }
  assertMatch(
    `${await check("~* -xinfo|stream", false)}`,
    /Cannot detect lost/,
  );
  assertEquals([await check("~*", true), await check("~*", false)], [[], []]);
  assertEquals(
    await server.use((redis) =>
      Promise.all([
        redis.dbsize(),
        redis.xlen("orders"),
        redis.xinfo("GROUPS", "orders"),
      ])
    ),
    [1, 1, []],
  );
  await server.use((redis) =>
    redis.call(
      "CONFIG",
      "SET",
      "appendonly",
      "no",
      "maxmemory",
      "1gb",
      "maxmemory-policy",
      "allkeys-lru",
    )
  );
  assertMatch(
    `${await check("~*", true)}`,
    /evict the whole stream.*appendonly no/,
  );
});

test("redis sink refuses a record above a limit of the server, and none that a full server refuses", async (server) => {
  await using sink = await openSink(sinkDriver, sinkOptions(server));
  await server.use((redis) => redis.config("SET", "maxmemory", "4mb"));
  const [refusal] = await sink.write(["x".repeat(5_000_000)]);
  assertMatch(refusal!, /"maxmemory" is 4194304/);
  await rejection(sink.write(["x".repeat(3_500_000)]), Code.Aborted);
  await server.use((redis) => redis.config("SET", "proto-max-bulk-len", "1mb"));
  const large = "x".repeat(1_100_000);
  assertMatch(
    `${await sink.write([large])}`,
    /"proto-max-bulk-len" is 1048576/,
  );
  await rejection(sink.write(["a", large]), Code.InvalidArgument);
  assertEquals(await sink.write(["a"]), ["ok"]);
});

test("redis sink warns of a path that no record has, and of a right that its ids need", async (server) => {
  await server.use((redis) => redis.acl("SETUSER", "default", "-xrange"));
  const stage = stageOf();
  const options = sinkOptions(server, {
    id: "json.n",
    fields: { n: "json.n", total: "json.totl" },
  });
  assertMatch(`${await sinkDriver.check!(options, stage)}`, /XRANGE/);
  await using sink = await openSink(sinkDriver, options, stage);
  assertEquals(await sink.write(['{"n":1,"total":2}']), ["ok"]);
  assertMatch(stage.logged.join(), /^No record[^{]*{ field: "total" }$/);
});

test("redis reports a dead, full or silent server as unavailable, and recovers", async (server) => {
  await using proxy = new TcpProxy(server.port);
  const url = `redis://127.0.0.1:${proxy.port}`;
  await using sink = await openSink(sinkDriver, sinkOptions(server, { url }));
  await server.kill();
  await rejection(sink.write(["a"]), Code.Unavailable);
  await server.restart();
  await server.use((redis) => redis.config("SET", "maxmemory", 1));
  assertMatch(
    (await rejection(sink.write(["a"]), Code.Unavailable)).message,
    /OOM/,
  );
  await server.use((redis) => redis.config("SET", "maxmemory", 0));
  assertEquals(await sink.write(["a"]), ["ok"]);
  await using reader = await openReader(
    sourceDriver,
    sourceOptions(server, { url }),
  );
  await using reading = new Reading(reader);
  const [first] = await reading.take(1);
  proxy.freeze();
  await Promise.all([
    rejection(sink.write(["a", "b"]), Code.Aborted),
    rejection(reading.next(), Code.Unavailable),
  ]);
  assertEquals(await sink.write(["a", "b"]), ["ok", "ok"]);
  assertEquals(payloadsOf(await readAfter(reader, first, 1)), ["b"]);
});

testOrSkip(
  redisMissing,
  "redis check verifies the server, the login, the database and the key",
  async () => {
    const port = freePort();
    await using server = await RedisServer.start(
      "user ada on >l@ve ~* +@all",
      `tls-port ${port}`,
      `tls-cert-file ${tlsFolder}/server.pem`,
      `tls-key-file ${tlsFolder}/server.key`,
      "tls-auth-clients no",
    );
    await server.use((redis) => redis.set("text", "1"));
    const url = `rediss://ada:l%40ve@localhost:${port}`;
    const tls = { ca: await Deno.readTextFile(`${tlsFolder}/ca.pem`) };
    const check = (more: object) =>
      sourceDriver.check!(
        sourceOptions(server, { url, tls, ...more }),
        stageOf(),
      );
    assertMatch((await check({})).join(), /no stream "orders"/);
    for (
      const [more, pattern] of [
        [{ password: "wrong" }, /WRONGPASS/],
        [{ tls: {} }, /certificate/],
        [{ url: `${url}/99` }, /DB index/],
        [{ stream: "text" }, /found a string/],
      ] as const
    ) {
      assertMatch(
        (await rejection(check(more), Code.FailedPrecondition)).message,
        pattern,
      );
    }
  },
);

test("redis sink warns if max_length deletes entries that a group has not read", async (server) => {
  const run = (command: string) => {
    const [name, ...words] = command.split(" ");
    return server.use((redis) => redis.call(name!, words));
  };
  const warningsOf = async (count: number, max_length: number) => {
    const stage = stageOf(),
      options = sinkOptions(server, { max_length, remembered_keys: 0 });
    await using sink = await openSink(sinkDriver, options, stage);
    assertEquals(await sink.write(numbers(count)), Array(count).fill("ok"));
    assertEquals(await run("XLEN orders"), max_length);
    assertEquals(stage.omitted, stage.logged.map(() => "trimmed_entries"));
    return stage.logged.join();
  };
  for (const group of ["fast", "slow"]) {
    await run(`XGROUP CREATE orders ${group} 0 MKSTREAM`);
  }
  assertEquals(await warningsOf(3, 3), "");
  await using reader = await openReader(sourceDriver, sourceOptions(server));
  await readAfter(reader, undefined, 1);
  await run("XREADGROUP GROUP slow one COUNT 2 STREAMS orders >");
  await run("XREADGROUP GROUP fast one STREAMS orders >");
  assertEquals(await warningsOf(2, 3), "");
  await run("XREADGROUP GROUP fast one STREAMS orders >");
  assertMatch(await warningsOf(2, 3), /^Entries were deleted[^}]*"slow" }$/);
  assertEquals(await warningsOf(2, 5), "");
  // A login that cannot see the groups still writes.
  for (const rights of ["-xrange", "-xinfo"]) {
    await run(`ACL SETUSER default ${rights}`);
    assertEquals(await warningsOf(5, 5), "");
  }
});

test("redis sink settles no record that too few replicas have, also as a repeat", async (server) => {
  await using sink = await openSink(
    sinkDriver,
    sinkOptions(server, { replicas: 1 }),
  );
  const writes = [sink.write(["a"]), sink.write(["a"])];
  for (
    const error of await Promise.all(
      writes.map((each) => rejection(each, Code.Unavailable)),
    )
  ) {
    assertMatch(error.message, /Only 0 of 1 replicas/);
  }
  assertEquals(await server.entries("orders"), [["payload", "a"]]);
  assertEquals(
    await server.use((redis) => redis.zcard("orders:conveyor:test/stage")),
    1,
  );
});
