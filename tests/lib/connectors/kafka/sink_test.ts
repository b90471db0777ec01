/** The sink at the error codes and the habits of real clusters. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { kafkaSink } from "../../../../lib/connectors/kafka/definition.ts";
import { driver } from "../../../../lib/connectors/kafka/sink.ts";
import { rejection } from "../../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
} from "../../../fixtures/drivers/direct_stage.ts";
import {
  type ApiName,
  type Fault,
  MockKafka,
} from "../../../fixtures/mocks/kafka/cluster.ts";
import { until } from "../../../fixtures/time/until.ts";
import { sinkOn } from "./mock_stages.ts";

const { Aborted, DeadlineExceeded, Unavailable, FailedPrecondition } = Code;
const silence: Fault = { ending: new Promise(() => {}) };

/** With a code, the write fails, and the stage sends the batch again. */
const faults: readonly (readonly [ApiName, Fault, Code?])[] = [
  ["Produce", { errorAfter: "DUPLICATE_SEQUENCE_NUMBER" }],
  ["Produce", { errorAfter: "REQUEST_TIMED_OUT" }],
  ["Produce", { errorAfter: "NOT_ENOUGH_REPLICAS_AFTER_APPEND" }],
  ["Produce", { errorAfter: "NOT_LEADER_OR_FOLLOWER" }],
  ["Produce", { errorAfter: "KAFKA_STORAGE_ERROR" }],
  ["Produce", { error: "NOT_ENOUGH_REPLICAS" }],
  ["Produce", { error: "UNKNOWN_TOPIC_OR_PARTITION" }],
  ["Produce", { error: "BROKER_NOT_AVAILABLE" }],
  ["Produce", { error: "THROTTLING_QUOTA_EXCEEDED" }],
  ["Produce", { error: "MESSAGE_TOO_LARGE" }],
  ["Produce", { ending: "close" }],
  ["Produce", { answer: [[], 0] }],
  ["Produce", { error: "OUT_OF_ORDER_SEQUENCE_NUMBER" }, Unavailable],
  ["Produce", { error: "UNKNOWN_PRODUCER_ID" }, Unavailable],
  ["Produce", { error: "INVALID_PRODUCER_EPOCH" }, Unavailable],
  ["Produce", { error: "POLICY_VIOLATION" }, Aborted],
  ["Produce", { error: "CLUSTER_AUTHORIZATION_FAILED" }, FailedPrecondition],
  ["InitProducerId", { error: "COORDINATOR_LOAD_IN_PROGRESS" }],
  ["Metadata", { error: "LEADER_NOT_AVAILABLE" }, Unavailable],
  ["Metadata", { error: "UNKNOWN_SERVER_ERROR" }, Unavailable],
];

Deno.test("kafka sink stores each record once after an error code", async () => {
  await Promise.all(faults.map(async ([api, fault, code]) => {
    await using cluster = new MockKafka();
    const [log] = cluster.create("t");
    await using sink = await sinkOn(cluster, { topic: "{{json.to}}" });
    const left = cluster.failNext(api, fault);
    const [a, b, c] = [1, 2, 3].map((n) => `{"to":"t","n":${n}}`);
    if (code) await rejection(sink.write([a!, b!]), code);
    const results = [...await sink.write([a!, b!]), ...await sink.write([c!])];
    assertEquals(
      [results, log.values, left],
      [["ok", "ok", "ok"], [a, b, c], []],
      Deno.inspect(fault),
    );
  }));
});

Deno.test("kafka sink repeats no message of a write that has timed out", async () => {
  await using cluster = new MockKafka();
  const logs = cluster.create("t", 3);
  await using sink = await sinkOn(cluster, { keyless: "spread" });
  await sink.write(["first"]);
  const left = cluster.failNext("Produce", silence);
  await rejection(sink.write([..."abcd"], 200), Unavailable);
  logs[0].moveTo(1);
  await sink.write([..."abcde"]);
  await sink.write([..."xyz"]);
  assertEquals(
    [logs.flatMap(({ values }) => values).sort(), left],
    [[..."abcde", "first", ..."xyz"], []],
  );
});

Deno.test("kafka sink takes no other message for one that it may have stored", async () => {
  await using cluster = new MockKafka();
  const [log] = cluster.create("t");
  await using sink = await sinkOn(cluster);
  await sink.write(["first"]);
  cluster.failNext("Produce", silence);
  await rejection(sink.write(["a", "b"], 200), Unavailable);
  // These records have the same idempotency keys.
  await sink.write(["a", "c"]);
  assertEquals(log.values, ["first", ..."abac"]);
});

Deno.test("kafka sink lets the stage halve a batch that stays unanswered", async () => {
  await using cluster = new MockKafka();
  cluster.create("t");
  await using sink = await sinkOn(cluster);
  // On a slow machine, a write can time out before it has a connection. The sink does not count that.
  let sent = 0;
  cluster.fault = (api) => {
    if (api === "Produce") sent++;
    return api === "Produce" && silence;
  };
  const codes: Code[] = [];
  while (codes.at(-1) !== DeadlineExceeded && sent < 20) {
    await sink.write(["a", "b"], 100).catch(({ code }) => codes.push(code));
  }
  assertEquals(
    [codes[0], codes[1], codes.at(-1)],
    [Unavailable, Unavailable, DeadlineExceeded],
  );
});

Deno.test("kafka sink keeps the limits of Event Hubs for a request", async () => {
  await using cluster = new MockKafka();
  const logs = cluster.create("t", 2);
  await using sink = await sinkOn(cluster, { keyless: "spread" });
  const values = Array.from({ length: 300 }, (_, n) => `${n}`.padEnd(9_000));
  await sink.write(values, 24_000);
  const numbers = logs.map((log) => log.values.map(Number));
  for (const each of numbers) {
    assertEquals(each, Array.from({ length: 150 }, (_, n) => each[0]! + 2 * n));
  }
  assert(cluster.produceWaitsMs.every((ms) => ms > 20_000 && ms < 24_000));
});

Deno.test("kafka sink gets its producer id from a broker that has one", async () => {
  await using cluster = new MockKafka();
  const [log] = cluster.create("t");
  cluster.fault = (api, broker) =>
    api === "InitProducerId" && broker === 0 &&
    { error: "COORDINATOR_LOAD_IN_PROGRESS" };
  await using sink = await sinkOn(cluster);
  await sink.write(["a"], 5_000);
  assertEquals(log.values, ["a"]);
});

Deno.test("kafka sink advises idempotent: false if a cluster gives no producer id, and works with it", async () => {
  for (const isListed of [true, false]) {
    await using cluster = new MockKafka();
    const [log] = cluster.create("t");
    if (!isListed) cluster.lacking.add("InitProducerId");
    cluster.fault = (api) =>
      api === "InitProducerId" && { error: "CLUSTER_AUTHORIZATION_FAILED" };
    await using refused = await sinkOn(cluster);
    const { message } = await rejection(
      refused.write(["a"]),
      FailedPrecondition,
    );
    assertMatch(message, /set idempotent: false/);
    await using sink = await sinkOn(cluster, { idempotent: false });
    for (const value of "ab") await sink.write([value]);
    assertEquals(log.values, ["a", "b"]);
  }
});

Deno.test("kafka sink reports a lost answer only if a leader can still store the request", async () => {
  const cut: Fault = { ending: "close" },
    refusal: Fault = { error: "NOT_ENOUGH_REPLICAS" };
  const outages: [first: (cluster: MockKafka) => Fault, isLost: boolean][] = [
    [() => silence, true],
    [() => cut, true],
    [() => ({ errorAfter: "REQUEST_TIMED_OUT" }), false],
    [(cluster) => (cluster.stopListening(0), cut), false],
    [(cluster) => (cluster.topics.get("t")![0]!.moveTo(1), cut), false],
  ];
  await Promise.all(outages.map(async ([first, isLost], n) => {
    await using cluster = new MockKafka();
    cluster.create("t");
    let hasLost = false, requests = 0;
    await using sink = await openSink({
      async open(options, stage) {
        const writer = await driver.open(options, stage);
        const lostAnswer = () => void (hasLost = true);
        return {
          ...writer,
          write: (batch, call) => writer.write(batch, { ...call, lostAnswer }),
        };
      },
    }, optionsOf(kafkaSink, { brokers: cluster.brokers, topic: "t" }));
    await sink.write(["first"]);
    cluster.fault = (api) =>
      api === "Produce" && (requests++ === 0 ? first(cluster) : refusal);
    await rejection(sink.write(["a"], 2_000), Unavailable);
    await until(() => !isLost || hasLost);
    assertEquals(hasLost, isLost, `outage ${n}`);
  }));
});

Deno.test("kafka sink keeps the newest message of a key last when a repeat begins before a timed-out write", async () => {
  const [older, newer] = ["older", "newer"].map((text, n) => ({
    id: {
      sourceId: "test",
      partition: 0,
      sequenceNumber: BigInt(n),
      idempotencyKey: bytesOf(text),
    },
    key: bytesOf("k"),
    payload: bytesOf(text),
  }));
  const repeats = [
    [[[newer!]], ["older", "newer"]],
    [[[older!, newer!]], ["older", "newer", "older", "newer"]],
    [[[older!], [newer!]], ["older", "newer", "older", "newer"]],
  ] as const;
  for (const [batches, values] of repeats) {
    await using cluster = new MockKafka();
    const [log] = cluster.create("t");
    await using sink = await sinkOn(cluster);
    await sink.write([older!]);
    cluster.failNext("Produce", { errorAfter: "REQUEST_TIMED_OUT" });
    await rejection(sink.write([newer!], 400), Unavailable);
    for (const batch of batches) await sink.write(batch);
    assertEquals(log.values, [...values]);
  }
});
