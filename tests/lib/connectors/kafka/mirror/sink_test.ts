/** The mirror at the error codes and the habits of real clusters. */
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import {
  type ApiName,
  type Fault,
  MockKafka,
} from "../../../../fixtures/mocks/kafka/cluster.ts";
import { copyOf, idsIn, mirrorOn } from "../mock_stages.ts";

const { Unavailable, FailedPrecondition } = Code;

/** With a code, the write fails, and the stage sends the batch again. */
const faults: readonly (readonly [ApiName, Fault, Code?, RegExp?])[] = [
  ["Produce", { errorAfter: "DUPLICATE_SEQUENCE_NUMBER" }],
  ["Produce", { errorAfter: "REQUEST_TIMED_OUT" }],
  ["Produce", { errorAfter: "NOT_ENOUGH_REPLICAS_AFTER_APPEND" }],
  ["Produce", { error: "NOT_LEADER_OR_FOLLOWER" }],
  ["Produce", { error: "MESSAGE_TOO_LARGE" }],
  ["Produce", { ending: "close" }],
  ["Produce", { answer: [[], 0] }],
  ["Produce", { error: "NOT_ENOUGH_REPLICAS" }, Unavailable],
  ["Produce", { error: "CORRUPT_MESSAGE" }, Unavailable],
  ["Produce", { error: "INVALID_PRODUCER_EPOCH" }, Unavailable],
  ["Produce", { error: "UNKNOWN_PRODUCER_ID" }, Unavailable],
  ["ListOffsets", { error: "OFFSET_NOT_AVAILABLE" }],
  ["FindCoordinator", { error: "COORDINATOR_NOT_AVAILABLE" }],
  ["InitProducerId", { error: "NOT_COORDINATOR" }],
  ["InitProducerId", { error: "CONCURRENT_TRANSACTIONS" }],
  [
    "InitProducerId",
    { error: "UNKNOWN_SERVER_ERROR" },
    Unavailable,
    /ERROR\)$/,
  ],
  [
    "InitProducerId",
    { error: "TRANSACTIONAL_ID_AUTHORIZATION_FAILED" },
    FailedPrecondition,
    /the right "Write"/,
  ],
  ["CreateTopics", { error: "NOT_CONTROLLER" }],
  ["CreateTopics", { error: "THROTTLING_QUOTA_EXCEEDED" }],
  [
    "CreateTopics",
    { error: "POLICY_VIOLATION" },
    FailedPrecondition,
    /Create it/,
  ],
];

Deno.test("kafka mirror creates its topic at the controller, and stores each row once after an error code", async () => {
  await Promise.all(faults.map(async ([api, fault, code, says = /./]) => {
    await using cluster = new MockKafka();
    await using mirror = await mirrorOn(cluster);
    const left = cluster.failNext(api, fault),
      { changes, copy } = copyOf([1, 2]);
    if (code) {
      assertMatch((await rejection(mirror.write(copy), code)).message, says);
    }
    await mirror.write(copy);
    await mirror.write([changes.put({ id: 3 })]);
    assertEquals(
      [idsIn(cluster.topics.get("t")![0]!), left],
      [[1, 2, 3], []],
      Deno.inspect(fault),
    );
  }));
});

Deno.test("kafka mirror repeats no message that waits for its replicas beyond the timeout", async () => {
  await using cluster = new MockKafka();
  const [log] = cluster.create("t"), { changes, copy } = copyOf([1]);
  await using mirror = await mirrorOn(cluster);
  await mirror.write(copy);
  log.highWatermark = log.end;
  cluster.fault = (api) =>
    api === "Produce" && { errorAfter: "NOT_ENOUGH_REPLICAS_AFTER_APPEND" };
  const batch = [changes.put({ id: 2 }), changes.put({ id: 3 })];
  // The second timeout finds the request of the first.
  for (let timeouts = 0; timeouts < 2;) {
    const { message } = await assertRejects(
      () => mirror.write(batch, 250),
      Error,
    );
    if (!message.includes("did not answer")) {
      assertMatch(message, /still confirming messages/);
      timeouts++;
    }
  }
  cluster.fault = () => false;
  log.highWatermark = Infinity;
  await mirror.write(batch);
  assertEquals(idsIn(log), [1, 2, 3]);
});

Deno.test("kafka mirror keeps the limits of Event Hubs for a request", async () => {
  await using cluster = new MockKafka();
  const logs = cluster.create("t", 4), ids = [...Array(300).keys()];
  await using mirror = await mirrorOn(cluster);
  await mirror.write(copyOf(ids, "x".repeat(9_000)).copy, 10_000);
  assertEquals(logs.flatMap(idsIn).sort((a, b) => a - b), ids);
  assert(cluster.produceWaitsMs.every((ms) => ms > 20_000));
});

Deno.test("kafka mirror finds its position in tiered storage, and at a broker that lacks the topic", async () => {
  await using cluster = new MockKafka();
  const [log] = cluster.create("t"), { changes, copy } = copyOf([1]);
  await using first = await mirrorOn(cluster);
  await first.write([...copy, changes.put({ id: 2 })]);
  log.moveTo(1);
  cluster.readMs.set(log, 3_000);
  cluster.stale.set(0, new Map());
  await using next = await mirrorOn(cluster);
  await next.write([...copy.slice(2), changes.put({ id: 3 })]);
  assertEquals(idsIn(log), [1, 2, 3]);
});

Deno.test("kafka mirror repeats nothing in one partition if another one fails", async () => {
  await using cluster = new MockKafka();
  const logs = cluster.create("t", 2), { changes, copy } = copyOf([]);
  logs[1]!.moveTo(1);
  await using mirror = await mirrorOn(cluster);
  await mirror.write(copy);
  const ids = [1, 2, 3, 4, 5, 6], batch = ids.map((id) => changes.put({ id }));
  cluster.fault = (api, broker) =>
    api === "Produce" && broker === 0 && { error: "NOT_ENOUGH_REPLICAS" };
  await rejection(mirror.write(batch), Unavailable);
  cluster.fault = () => false;
  await mirror.write(batch);
  assertEquals(logs.flatMap(idsIn).sort(), ids);
});

Deno.test("kafka mirror stores each record that a function has made of one change", async () => {
  await using cluster = new MockKafka();
  const [log] = cluster.create("t"), { changes, copy } = copyOf([]);
  await using mirror = await mirrorOn(cluster);
  await mirror.write(copy);
  const first = changes.put({ id: 1 });
  const second = { ...changes.put({ id: 2 }), metadata: first.metadata! };
  await mirror.write([first]);
  await mirror.write([second]);
  assertEquals(idsIn(log), [1, 2]);
});

Deno.test("kafka mirror repeats no row of a copy if a later step of its batch fails", async () => {
  await using cluster = new MockKafka();
  const [log] = cluster.create("t"), { copy } = copyOf([1, 2, 3]);
  // The rows of a copy share their position.
  for (const at of [3, 4]) {
    copy[at] = { ...copy[at], metadata: copy[2]!.metadata! };
  }
  await using mirror = await mirrorOn(cluster);
  cluster.fault = (api) => api === "Fetch" && { error: "KAFKA_STORAGE_ERROR" };
  await rejection(mirror.write(copy), Unavailable);
  assertEquals(idsIn(log), [1, 2, 3]);
  await rejection(mirror.write(copy), Unavailable);
  cluster.fault = () => false;
  await mirror.write(copy);
  assertEquals(idsIn(log), [1, 2, 3]);
});
