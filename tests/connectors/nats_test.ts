import type { StreamConfig } from "@nats-io/jetstream";
import {
  assertEquals,
  assertMatch,
  assertNotEquals,
  assertRejects,
} from "@std/assert";
import { Code } from "../../lib/base/errors.ts";
import { driver as sinkDriver } from "../../lib/connector/builtin/nats/sink.ts";
import { driver as sourceDriver } from "../../lib/connector/builtin/nats/source.ts";
import {
  natsSink,
  natsSource,
} from "../../lib/connector/builtin/nats/definition.ts";
import { natsPullMessages } from "../../lib/connector/limits.ts";
import { rejection } from "../fixtures/rejection.ts";
import { TcpProxy } from "../fixtures/tcp_proxy.ts";
import { testOrSkip } from "../fixtures/test_or_skip.ts";
import { until } from "../fixtures/until.ts";
import { openSink, optionsOf, Reading, stageOf } from "./direct_stage.ts";
import { numbers, openReader, payloadsOf, readAfter } from "./open_reader.ts";
import { leaderOf, natsMissing, NatsServer } from "./servers/nats.ts";
import { tlsFolder } from "./servers/server_program.ts";

const sinkOptions = ({ address }: NatsServer, more = {}) =>
  optionsOf(natsSink, { servers: [address], subject: "orders.new", ...more });
const sourceOptions = ({ address }: NatsServer, more = {}) =>
  optionsOf(natsSource, { servers: [address], stream: "orders", ...more });

async function addStream(
  server: NatsServer,
  config: Partial<StreamConfig> = {},
): Promise<void> {
  await server.use(({ manager }) =>
    manager.streams.add({ name: "orders", subjects: ["orders.>"], ...config })
  );
}

async function publish(
  server: NatsServer,
  texts: readonly string[],
  subject = "orders.new",
): Promise<void> {
  await server.use(({ client }) =>
    Promise.all(texts.map((text) => client.publish(subject, text)))
  );
}

function test(name: string, body: (server: NatsServer) => Promise<void>): void {
  testOrSkip(natsMissing, name, async () => {
    await using server = await NatsServer.start("", "2m");
    await body(server);
  });
}

test("nats stores a repeated batch once, and reads it in order from any cursor", async (server) => {
  await addStream(server);
  await using sink = await openSink(sinkDriver, sinkOptions(server));
  const texts = [
    ...numbers(2_500),
    "",
    ...numbers(5).map((n) => n.repeat(900_000)),
  ];
  await sink.write(texts.slice(0, 700));
  assertEquals(new Set(await sink.write(texts)), new Set(["ok"]));
  assertEquals((await server.state("orders")).messages, texts.length);
  await using reader = await openReader(sourceDriver, sourceOptions(server));
  const records = await readAfter(reader, undefined, texts.length);
  assertEquals(payloadsOf(records), texts);
  await server.use(({ manager }) =>
    manager.streams.update("orders", { description: "edited" })
  );
  await server.restart();
  assertEquals(await readAfter(reader, records[41], 2), records.slice(42, 44));
});

test("nats sink refuses only the bad records, and sends no commands in headers", async (server) => {
  await addStream(server, { max_msg_size: 1_000, allow_rollup_hdrs: true });
  await using sink = await openSink(
    sinkDriver,
    sinkOptions(server, { subject_suffix: "type" }),
  );
  const results = await sink.write([
    { recordType: "a", metadata: { city: "Zürich" } },
    { recordType: "a", payload: new Uint8Array(2_000) },
    { recordType: "a", payload: new Uint8Array(2_000_000) },
    { recordType: "two words" },
    { recordType: "a", metadata: { note: "two\r\nlines" } },
    { recordType: "b", metadata: { "Nats-Rollup": "all" } },
  ]);
  [
    /^ok/,
    /size exceeds maximum/,
    /max_payload/,
    /subject_suffix/,
    /header/,
    /^ok/,
  ]
    .forEach((pattern, at) => assertMatch(results[at]!, pattern));
  await using reader = await openReader(sourceDriver, sourceOptions(server));
  const records = await readAfter(reader, undefined, 2);
  assertEquals(records.map((each) => each.recordType), [
    "orders.new.a",
    "orders.new.b",
  ]);
  assertEquals(records[0]!.metadata!.city, "Zürich");
});

test("nats sink refuses a subject outside its stream, but waits for a missing stream", async (server) => {
  await using sink = await openSink(
    sinkDriver,
    sinkOptions(server, { subject_suffix: "text" }),
  );
  await rejection(sink.write(["a"]), Code.FailedPrecondition);
  await addStream(server, { subjects: ["orders.new.*"] });
  assertMatch(
    `${await sink.write(["a.b"])}`,
    /no stream has the subject "orders.new.a.b"/,
  );
  assertEquals(await sink.write(["a"]), ["ok"]);
});

test("nats source misses nothing in a stream that is recreated or restored", async (server) => {
  await addStream(server);
  await publish(server, ["old"]);
  await using reader = await openReader(sourceDriver, sourceOptions(server));
  await using reading = new Reading(reader);
  const old = await reading.next();
  await server.use(({ manager }) => manager.streams.delete("orders"));
  await addStream(server);
  await publish(server, ["a", "b"]);
  await assertRejects(() => reading.next());
  const fresh = await readAfter(reader, old, 2);
  assertEquals(payloadsOf(fresh), ["a", "b"]);
  assertNotEquals(fresh[0]!.id, old.id);

  const restore = await server.backUp();
  await publish(server, ["forgotten"]);
  const [forgotten] = await readAfter(reader, fresh[1], 1);
  await restore();
  await publish(server, ["c", "d"]);
  assertEquals(payloadsOf(await readAfter(reader, forgotten, 2)), ["c", "d"]);
});

test("nats source starts at the beginning with the same keys if its subject changes", async (server) => {
  await addStream(server);
  await publish(server, ["new"]);
  await publish(server, ["paid"], "orders.paid");
  await using narrow = await openReader(
    sourceDriver,
    sourceOptions(server, { subject: "*.paid" }),
  );
  const [paid] = await readAfter(narrow, undefined, 1);
  await using wide = await openReader(sourceDriver, sourceOptions(server));
  const records = await readAfter(wide, paid, 2);
  assertEquals(payloadsOf(records), ["new", "paid"]);
  assertEquals(records[1]!.id, paid!.id);
});

test("nats reports a dead or silent server as unavailable, and recovers", async (server) => {
  await addStream(server);
  await using proxy = new TcpProxy(server.port);
  const servers = [`127.0.0.1:${proxy.port}`];
  await using sink = await openSink(
    sinkDriver,
    sinkOptions(server, { servers }),
  );
  await using reader = await openReader(
    sourceDriver,
    sourceOptions(server, { servers }),
  );
  await server.kill();
  await rejection(sink.write(["a"]), Code.Unavailable);
  await server.restart();
  assertEquals(await sink.write(["a"]), ["ok"]);
  await using reading = new Reading(reader);
  const first = await reading.next();
  proxy.freeze();
  // These records are larger than the buffers of the socket.
  const large = numbers(20).map(() => "b".repeat(1_000_000));
  await Promise.all([
    rejection(sink.write(large), Code.Unavailable),
    rejection(reading.next(), Code.Unavailable),
  ]);
  assertEquals(await sink.write(["a", "b"]), ["ok", "ok"]);
  assertEquals(payloadsOf(await readAfter(reader, first, 1)), ["b"]);
});

test("nats check names a missing stream and a retention that loses messages", async (server) => {
  const refusal = async (check: Promise<unknown>) =>
    (await rejection(check, Code.FailedPrecondition)).message;
  const checkSource = () =>
    sourceDriver.check!(sourceOptions(server), stageOf());
  const checkSink = () => sinkDriver.check!(sinkOptions(server), stageOf());
  assertMatch(await refusal(checkSource()), /"orders": it does not exist/);
  assertMatch(await refusal(checkSink()), /no stream has this subject/);
  await addStream(server, { retention: "interest" });
  assertMatch(await refusal(checkSource()), /found "interest"/);
  assertEquals(await checkSink(), []);
  assertMatch(
    await refusal(
      sinkDriver.check!(sinkOptions(server, { tls: {} }), stageOf()),
    ),
    /tls/,
  );
});

testOrSkip(natsMissing, "nats verifies the server and logs in", async () => {
  await using server = await NatsServer.start(`
    authorization { user: ada, password: lovelace }
    tls { cert_file: "${tlsFolder}/server.pem", key_file: "${tlsFolder}/server.key" }`);
  const refusal = async (more: object): Promise<string> => {
    const options = sourceOptions(server, {
      servers: [`localhost:${server.port}`],
      username: "ada",
      password: "lovelace",
      tls: { ca: await Deno.readTextFile(`${tlsFolder}/ca.pem`) },
      ...more,
    });
    return (await rejection(
      sourceDriver.check!(options, stageOf()),
      Code.FailedPrecondition,
    )).message;
  };
  assertMatch(await refusal({}), /it does not exist/);
  assertMatch(await refusal({ password: "wrong" }), /Authorization Violation/);
  assertMatch(await refusal({ tls: {} }), /certificate/);
  assertMatch(await refusal({ servers: [server.address] }), /certificate/);
});

testOrSkip(
  natsMissing,
  "nats source continues at its cursor after the leader of the stream was killed",
  async () => {
    await using stack = new AsyncDisposableStack();
    const cluster = await NatsServer.cluster(stack);
    const first = cluster[0]!;
    // The new cluster places replicas only after each server has reported its resources.
    await until(() =>
      addStream(first, { num_replicas: 3 }).then(() => true, () => false)
    );
    await publish(first, ["a", "b"]);
    const servers = cluster.map(({ address }) => address);
    await using reader = await openReader(
      sourceDriver,
      sourceOptions(first, { servers }),
    );
    const [a, b] = await readAfter(reader, undefined, 2);
    await (await leaderOf(cluster, "orders")).kill();
    let next: unknown;
    await until(async () =>
      Boolean(next = await readAfter(reader, a, 1).catch(() => undefined))
    );
    assertEquals(next, [b]);
  },
);

test("nats source shows that it works while it is idle", async (server) => {
  await addStream(server);
  await using reader = await openReader(sourceDriver, sourceOptions(server));
  await using reading = new Reading(reader);
  await reading.idle();
});

test("nats source gives its records the type of the option", async (server) => {
  await addStream(server);
  await publish(server, ["a"]);
  await using reader = await openReader(
    sourceDriver,
    sourceOptions(server, { record_type: "order" }),
  );
  assertEquals((await readAfter(reader, undefined, 1))[0]!.recordType, "order");
});

test("nats source reports messages that are deleted while it reads, and while it is stopped", async (server) => {
  await addStream(server);
  await publish(server, numbers(1_500));
  await server.use(({ manager }) => manager.streams.deleteMessage("orders", 5));
  const stage = stageOf();
  await using reader = await openReader(
    sourceDriver,
    sourceOptions(server),
    stage,
  );
  await using reading = new Reading(reader);
  const last = (await reading.take(natsPullMessages)).at(-1);
  assertEquals(stage.logged, []);
  await server.use(({ manager }) =>
    manager.streams.purge("orders", { keep: 1 })
  );
  assertEquals(payloadsOf(await reading.take(1)), ["1499"]);
  await readAfter(reader, last, 1);
  assertEquals(stage.logged.length, 2);
  for (const line of stage.logged) {
    assertMatch(line, /^Messages lost.*messages: 498/s);
  }
});

test("nats source does not report deleted messages that lie before its cursor", async (server) => {
  await addStream(server);
  await publish(server, numbers(1_500));
  const stage = stageOf();
  await using reader = await openReader(
    sourceDriver,
    sourceOptions(server),
    stage,
  );
  const last = (await readAfter(reader, undefined, 1_499)).at(-1)!;
  // Without the message of its cursor, the source scans the stream from its start.
  await server.use(({ manager }) =>
    manager.streams.deleteMessage("orders", 1_499)
  );
  await using reading = new Reading(reader, last.cursor);
  await reading.idle();
  await server.use(({ manager }) =>
    manager.streams.purge("orders", { keep: 1 })
  );
  assertEquals(payloadsOf(await reading.take(1)), ["1499"]);
  assertEquals(stage.logged, []);
});

Deno.test("nats closes its socket if the server never greets", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const servers = [`127.0.0.1:${listener.addr.port}`];
  await using sink = await openSink(
    sinkDriver,
    optionsOf(natsSink, { servers, subject: "a" }),
  );
  const refused = rejection(sink.write(["a"]), Code.Unavailable);
  using socket = await listener.accept();
  await refused;
  assertEquals(await socket.read(new Uint8Array(1)), null);
});
