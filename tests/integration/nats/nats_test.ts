import type { StreamConfig } from "@nats-io/jetstream";
import { assertEquals, assertLessOrEqual, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { withNats } from "../../../lib/connectors/nats/connection.ts";
import {
  natsSink,
  natsSource,
} from "../../../lib/connectors/nats/definition.ts";
import { noStreamAnswers } from "../../../lib/connectors/nats/publisher.ts";
import { driver as sinkDriver } from "../../../lib/connectors/nats/sink.ts";
import { driver as sourceDriver } from "../../../lib/connectors/nats/source.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  Reading,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { fixedRests } from "../../fixtures/drivers/fixed_rests.ts";
import {
  numbers,
  openReader,
  payloadsOf,
  readAfter,
} from "../../fixtures/drivers/open_reader.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  leaderOf,
  natsMissing,
  NatsServer,
} from "../../fixtures/servers/nats.ts";
import { tlsFolder } from "../../fixtures/servers/server_program.ts";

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

test("nats carries an empty message, and messages near max_payload", async (server) => {
  await addStream(server);
  await using sink = await openSink(sinkDriver, sinkOptions(server));
  const texts = ["", ...numbers(5).map((n) => n.repeat(900_000))];
  await sink.write(texts);
  await using reader = await openReader(sourceDriver, sourceOptions(server));
  assertEquals(payloadsOf(await readAfter(reader, undefined, 6)), texts);
});

test("nats copies a repeated header, unless a function has changed it", async (server) => {
  await addStream(server);
  await using sink = await openSink(sinkDriver, sinkOptions(server));
  const list = { "nats.all_headers": '[["hop","shop"],["hop","billing"]]' };
  await sink.write(
    ["shop, billing", "masked"].map((hop) => ({ metadata: { hop, ...list } })),
  );
  await using reader = await openReader(sourceDriver, sourceOptions(server));
  const [copy, masked] = (await readAfter(reader, undefined, 2))
    .map(({ metadata }) => [metadata.hop, metadata["nats.all_headers"]]);
  assertEquals(copy[0], "shop, billing");
  assertMatch(copy[1], /^\[\["hop","shop"\],\["hop","billing"\],/);
  assertEquals(masked, ["masked", undefined]);
});

test("nats sink refuses only the bad records, and sends no commands in headers", async (server) => {
  await addStream(server, { max_msg_size: 1_000, allow_rollup_hdrs: true });
  const stage = stageOf();
  await using sink = await openSink(
    sinkDriver,
    sinkOptions(server, { subject_suffix: "type" }),
    stage,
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
  assertEquals((await server.state("orders")).messages, 2);
  await using reader = await openReader(sourceDriver, sourceOptions(server));
  const records = await readAfter(reader, undefined, 2);
  assertEquals(records.map((each) => each.recordType), [
    "orders.new.a",
    "orders.new.b",
  ]);
  assertEquals(records[0]!.metadata!.city, "Zürich");
  assertEquals(records[1]!.metadata!["Original-Nats-Rollup"], "all");
});

test("nats sink refuses metadata with spaces at an end, until it is trimmed or encoded", async (server) => {
  await addStream(server);
  await using sink = await openSink(sinkDriver, sinkOptions(server));
  const padded = " a b ", mended = [padded.trim(), encodeURIComponent(padded)];
  const [refused, ...others] = await sink.write(
    [padded, ...mended].map((note) => ({ metadata: { note } })),
  );
  assertMatch(refused!, /spaces around the metadata "note"/);
  assertEquals(others, ["ok", "ok"]);
  await using reader = await openReader(sourceDriver, sourceOptions(server));
  const records = await readAfter(reader, undefined, 2);
  assertEquals(records.map(({ metadata }) => metadata!.note), mended);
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
  const [first] = await reading.take(1);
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
  "nats keeps the bytes of two connections with TLS apart",
  async () => {
    await using server = await NatsServer.start(
      `tls { cert_file: "${tlsFolder}/server.pem", key_file: "${tlsFolder}/server.key" }`,
    );
    const options = sourceOptions(server, {
      servers: [`localhost:${server.port}`],
      tls: { ca: await Deno.readTextFile(`${tlsFolder}/ca.pem`) },
    });
    const echo = (subject: string) =>
      withNats(options, async ({ core }) => {
        const sent = Array.from(
          { length: 60 },
          (_, n) => `${subject}${n}\r\n`.repeat(3 ** (n % 12)),
        );
        const arrivals = core.subscribe(subject, { max: sent.length });
        for (const text of sent) core.publish(subject, text);
        const arrived = await Array.fromAsync(arrivals);
        const isRight = arrived.map((each, n) => each.string() === sent[n]);
        assertEquals(isRight, sent.map(() => true));
      });
    await Promise.all([echo("a"), echo("b")]);
  },
);

testOrSkip(
  natsMissing,
  "nats finds out that a server expects TLS first",
  async () => {
    await using server = await NatsServer.start(`tls {
    cert_file: "${tlsFolder}/server.pem", key_file: "${tlsFolder}/server.key"
    handshake_first: true, timeout: 1
  }`);
    const servers = [`localhost:${server.port}`];
    const tls = { ca: await Deno.readTextFile(`${tlsFolder}/ca.pem`) };
    const options = sourceOptions(server, { servers, tls });
    const streams = () =>
      withNats(options, ({ manager }) => manager.streams.names().next());
    await withNats(
      options,
      ({ manager }) => manager.streams.add({ name: "first" }),
    );
    assertEquals(await streams(), ["first"]);
    const untrusting = sourceDriver.check!(
      sourceOptions(server, { servers }),
      stageOf(),
    );
    assertMatch(
      (await rejection(untrusting, Code.FailedPrecondition)).message,
      /certificate/,
    );
  },
);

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

test("nats source pulls again if its first pull finds no consumer yet", async (server) => {
  await addStream(server);
  await publish(server, ["a"]);
  await using proxy = new TcpProxy(Number(server.address.split(":")[1]));
  const pull = "MSG.NEXT.orders.";
  let wasMissed = false;
  proxy.tamper = (bytes) => {
    const at = new TextDecoder().decode(bytes).indexOf(pull);
    if (wasMissed || at < 0) return;
    wasMissed = true;
    bytes.set(bytesOf("x"), at + pull.length);
  };
  await using reader = await openReader(
    sourceDriver,
    sourceOptions(server, { servers: [`127.0.0.1:${proxy.port}`] }),
  );
  assertEquals(payloadsOf(await readAfter(reader, undefined, 1)), ["a"]);
  assertEquals(wasMissed, true);
});

test("nats source shows that it works while it is idle", async (server) => {
  await addStream(server);
  await using reader = await openReader(sourceDriver, sourceOptions(server));
  await using reading = new Reading(reader);
  await reading.next();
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

test("nats sink blames no record for a limit of one subject, or for a full stream", async (server) => {
  await addStream(server, {
    discard: "new",
    max_msgs: 3,
    max_msgs_per_subject: 1,
    discard_new_per_subject: true,
  });
  const stage = stageOf();
  await using sink = await openSink(
    sinkDriver,
    sinkOptions(server, { subject_suffix: "text" }),
    stage,
  );
  assertEquals(await sink.write(["a", "a", "b"]), ["ok", "not tried", "ok"]);
  assertMatch(stage.logged.join(), /out of order/);
  await rejection(sink.write(["b"]), Code.Aborted);
  assertEquals(await sink.write(["c"]), ["ok"]);
  await rejection(sink.write(["d"]), Code.Unavailable);
});

testOrSkip(
  natsMissing,
  "nats source keeps within the limits of the server and the stream",
  async () => {
    await using server = await NatsServer.start(
      "",
      "2m",
      "limits { max_request_batch: 7 }",
    );
    await addStream(server, {
      max_consumers: 1,
      consumer_limits: { inactive_threshold: 60e9 },
    });
    await publish(server, numbers(30));
    await using reader = await openReader(sourceDriver, sourceOptions(server));
    await using reading = new Reading(reader);
    assertEquals(payloadsOf(await reading.take(30)), numbers(30));
    assertMatch(
      `${await sourceDriver.check!(sourceOptions(server), stageOf())}`,
      /"max_consumers" of 1/,
    );
  },
);

test("nats check names a subject that the stream lacks, a loop, and a stream without acks", async (server) => {
  await addStream(server);
  const check = (subject: string, ...sinks: object[]) =>
    sourceDriver.check!(
      sourceOptions(server, { subject }),
      stageOf(),
      undefined,
      sinks,
    );
  assertMatch(
    `${await check("order.paid")}`,
    /no subject "order.paid".*"orders.>"/,
  );
  assertEquals(await check("*.paid", sinkOptions(server)), []);
  assertEquals(await check(">", sinkOptions(server, { subject: "bills" })), []);
  assertMatch(
    (await rejection(check(">", sinkOptions(server)), Code.FailedPrecondition))
      .message,
    /without end/,
  );
  await server.use(({ manager }) =>
    manager.streams.update("orders", { no_ack: true })
  );
  assertMatch(
    (await rejection(
      sinkDriver.check!(sinkOptions(server), stageOf()),
      Code.FailedPrecondition,
    )).message,
    /no_ack/,
  );
});

testOrSkip(
  natsMissing,
  "nats names a missing right at apply and while it runs",
  async () => {
    await using server = await NatsServer.start(
      `no_auth_user: guest
    authorization { users: [
      { user: guest }
      { user: ada, password: x, permissions: { publish: { deny: ["orders.new", "$JS.API.CONSUMER.MSG.NEXT.>"] } } }
      { user: bob, password: x, permissions: { publish: ["$JS.API.>", "orders.new.a"] } }
    ] }`,
      "2m",
    );
    await addStream(server);
    const [ada, bob] = ["ada", "bob"].map((username) => ({
      username,
      password: "x",
    }));
    const refusal = async (work: Promise<unknown>) =>
      (await rejection(work, Code.FailedPrecondition)).message;
    assertMatch(
      await refusal(sinkDriver.check!(sinkOptions(server, ada), stageOf())),
      /may not publish to "orders.new"/,
    );
    const pull = /may not publish to "\$JS.API.CONSUMER.MSG.NEXT.orders.\*"/;
    assertMatch(
      await refusal(sourceDriver.check!(sourceOptions(server, ada), stageOf())),
      pull,
    );
    await using reader = await openReader(
      sourceDriver,
      sourceOptions(server, ada),
    );
    assertMatch(await refusal(readAfter(reader, undefined, 1)), pull);

    assertEquals(
      await sourceDriver.check!(sourceOptions(server, bob), stageOf()),
      [],
    );
    const options = sinkOptions(server, { ...bob, subject_suffix: "text" });
    assertMatch(
      `${await sinkDriver.check!(options, stageOf())}`,
      /Cannot check the right/,
    );
    await using sink = await openSink(sinkDriver, options);
    assertEquals(await sink.write(["a", "b"]), ["ok", "not tried"]);
    await rejection(sink.write(["b"]), Code.Aborted);
  },
);

test("nats sink takes no answer of another subscriber for an ack", async (server) => {
  await using sink = await openSink(sinkDriver, sinkOptions(server));
  for (const answer of ["{}", "+ACK"]) {
    await server.use(async ({ core }) => {
      core.subscribe("orders.>", {
        callback: (_, message) => void message.respond(answer),
      });
      await core.flush();
      assertMatch(
        (await rejection(sink.write(["a"]), Code.Unavailable)).message,
        /another program answers/,
      );
    });
  }
});

test("nats source rests only at the end of its stream, and only while a pull is open", async (server) => {
  await addStream(server);
  const backlog = numbers(2_500);
  await publish(server, backlog);
  for (const collect of [false, true]) {
    using rests = fixedRests(3_600_000);
    await using reader = await openReader(
      sourceDriver,
      sourceOptions(server, { collect }),
    );
    await using reading = new Reading(reader);
    assertEquals(payloadsOf(await reading.take(backlog.length)), backlog);
    // The pull can expire together with its last messages.
    assertLessOrEqual(rests.after.length, collect ? 1 : 0);
    if (!collect) continue;
    await publish(server, backlog);
    assertEquals(payloadsOf(await reading.take(backlog.length)), backlog);
  }
});

test("nats publisher gives each of several open batches its own outcomes", async (server) => {
  await addStream(server);
  const batches = [["orders.a", "other", "orders.b"], ["other", "orders.c"]];
  await server.use(async ({ publisher, manager }) => {
    const outcomes = await Promise.all(
      batches.map((subjects) =>
        publisher.publish(
          subjects.map((subject) => ({ subject, payload: bytesOf(subject) })),
        )
      ),
    );
    const refused = `Error: ${noStreamAnswers}`;
    assertEquals(outcomes.map((each) => each.map(String)), [
      ["1", refused, "2"],
      [refused, "3"],
    ]);
    const last = await manager.streams.getMessage("orders", { seq: 3 });
    assertEquals(last?.string(), "orders.c");
  });
});

test("nats sink notices at once that its connection ends during a batch", async (server) => {
  await using proxy = new TcpProxy(server.port);
  const servers = [`127.0.0.1:${proxy.port}`];
  await using sink = await openSink(
    sinkDriver,
    sinkOptions(server, { servers }),
  );
  await server.use(async ({ core }) => {
    core.subscribe("orders.>", { callback: () => proxy.cut() });
    await core.flush();
    const { message } = await rejection(
      sink.write(["a", "b"]),
      Code.Unavailable,
    );
    assertMatch(message, /connection closed/);
  });
});

testOrSkip(
  natsMissing,
  "nats sink names the missing right to receive answers, at each batch",
  async () => {
    await using server = await NatsServer.start(
      `no_auth_user: guest
    authorization { users: [
      { user: guest }
      { user: ada, password: x, permissions: { subscribe: { deny: ">" } } }
    ] }`,
      "2m",
    );
    await addStream(server);
    const options = sinkOptions(server, { username: "ada", password: "x" });
    await using sink = await openSink(sinkDriver, options);
    for (const text of ["a", "b"]) {
      const { message } = await rejection(
        sink.write([text]),
        Code.FailedPrecondition,
      );
      assertMatch(message, /may not receive answers/);
    }
  },
);
