/**
 * Goal: records at a stage with the label conveyor/delivery=pull wait for consumers. Each goes to one
 * consumer, and to another if the first leaves or returns it. It is settled once a consumer acknowledges
 * it. A router can be the consumer of another router. Method: routers in this process, and consumers that
 * speak SourceService over loopback. No leak checks: grpc-js may still be dialling a source that
 * closes before its router.
 */
import { assert, assertEquals } from "@std/assert";
import { AckStatus, Code, SourceClient } from "@conveyor/grpc";
import type { MessageInit } from "../../../proto/codec.ts";
import type { PullRequest } from "../../../proto/messages/source.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  line,
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import {
  Consumer,
  methods,
  pulledLine,
  sourceId,
} from "../../fixtures/services/consumer.ts";
import { until } from "../../fixtures/time/until.ts";

function test(name: string, fn: () => Promise<void>): void {
  Deno.test({ name, sanitizeOps: false, sanitizeResources: false, fn });
}

async function startPulled(): Promise<RouterSetup> {
  const setup = await RouterSetup.start();
  const admin = await setup.admin();
  await admin.createPipeline(pulledLine());
  return setup;
}

test("a consumer pulls the output of a pipeline, and the source gets its acks when the consumer acknowledges", async () => {
  await using setup = await startPulled();
  const source = await setup.source();
  let acked = false;
  const pushed = source.push(numbers(100)).then((outcomes) => {
    acked = true;
    return outcomes;
  });
  await using consumer = await Consumer.connect(setup.url);
  const batch = (await consumer.next())!;
  assertEquals(batch.records.map(numberOf), numbers(100).map((_, n) => n + 1));
  const ids = batch.records.map(({ id }) => id!);
  assertEquals(
    new Set(ids.map((id) => `${id.sourceId} ${id.partition}`)),
    new Set(["line/out 0"]),
  );
  ids.slice(1).forEach((id, at) =>
    assertEquals(id.sequenceNumber, ids[at]!.sequenceNumber + 1n)
  );
  assertEquals(new Set(ids.map((id) => `${id.idempotencyKey}`)).size, 100);
  assert(!acked);
  assertEquals(await consumer.acknowledge(batch), 100n);
  assertEquals(await consumer.acknowledge(batch), 0n);
  const outcomes = await pushed;
  assert(outcomes.every(({ status }) => status === AckStatus.Accepted));
});

test("records that a consumer returned, or had when it left, go to the next consumer", async () => {
  await using setup = await startPulled();
  const source = await setup.source();
  const pushed = source.push(numbers(10));
  {
    await using first = await Consumer.connect(setup.url);
    assertEquals((await first.next())?.records.length, 10);
  }
  await using second = await Consumer.connect(setup.url, {}, "second");
  const batch = (await second.next())!;
  assertEquals(batch.records.map(numberOf), numbers(10).map((_, n) => n + 1));
  assertEquals(await second.acknowledge(batch, AckStatus.Rejected), 0n);
  const again = (await second.next())!;
  assertEquals(again.records, batch.records);
  assertEquals(await second.acknowledge(again), 10n);
  await pushed;
});

test("a consumer gets no more records than its limit, and others get the rest", async () => {
  await using setup = await startPulled();
  const source = await setup.source();
  const pushed = source.push(numbers(10));
  await using first = await Consumer.connect(setup.url, {
    maxInFlight: 4,
    maxBatchRecords: 3,
  });
  const batches = [(await first.next())!, (await first.next())!];
  assertEquals(batches.map(({ records }) => records.length), [3, 1]);
  await using second = await Consumer.connect(setup.url, {}, "second");
  const rest = (await second.next())!;
  assertEquals(rest.records.length, 6);
  for (const batch of [rest, ...batches]) await first.acknowledge(batch);
  await pushed;
});

test("a pull fails, or ends, if no enabled pipeline has this output", async () => {
  await using setup = await startPulled();
  await using consumer = await Consumer.connect(setup.url);
  const ask = (request: MessageInit<PullRequest>) =>
    Array.fromAsync(
      consumer.channel.stream(
        methods.pullRecords,
        ReadableStream.from([request]),
      ),
    );
  await rejection(ask({ sourceId, consumerId: "" }), Code.InvalidArgument);
  const unknown = await rejection(
    ask({ sourceId: "line/numbers", consumerId: "c" }),
    Code.NotFound,
  );
  assertEquals(unknown.details[0]?.field, "source_id");
  const end = consumer.next();
  const admin = await setup.admin();
  await admin.disablePipeline("line", true);
  assertEquals(await end, undefined);
  await rejection(ask({ sourceId, consumerId: "c" }), Code.NotFound);
});

test("a router reports its watermarks to consumers", async () => {
  await using setup = await RouterSetup.start();
  const checkpoints = await setup.checkpoints();
  const timestamp = { seconds: 100n, nanos: 0 };
  await checkpoints.reportWatermark({
    sourceId: "numbers",
    partition: 2,
    position: 7n,
    timestamp,
  });
  await using consumer = await Consumer.connect(setup.url);
  const { message } = await consumer.channel.unary(methods.getWatermark, {});
  assertEquals(message.watermarks, [
    { sourceId: "numbers", partition: 2, position: 7n, timestamp },
  ]);
});

/** A router that pulls the output of another router's pipeline and stores it in `stored`. */
async function startFed(stored: number[]): Promise<RouterSetup> {
  const setup = await RouterSetup.start();
  await setup.sink("store", (record) => void stored.push(numberOf(record)));
  const admin = await setup.admin();
  const { stages, ...rest } = line("store");
  await admin.createPipeline({
    ...rest,
    stages: stages.map((stage) =>
      stage.id === "store"
        ? stage
        : { ...stage, serviceSelector: { serviceName: sourceId } }
    ),
  });
  return setup;
}

test("a router pulls from the pipeline of another router", async () => {
  await using first = await startPulled();
  const stored: number[] = [];
  await using second = await startFed(stored);
  await second.registerSource(sourceId, first.url, sourceId);
  const source = await first.source();
  const outcomes = await source.push(numbers(2_000));
  assert(outcomes.every(({ status }) => status === AckStatus.Accepted));
  assertEquals(stored, numbers(2_000).map((_, at) => at + 1));
  const positions = await second.checkpoints();
  await until(async () =>
    (await positions.resumePositions(sourceId)).size === 1
  );
});

test("a router that restarts with its clock set back keeps supplying another router", async () => {
  await using first = await startPulled();
  const stored: number[] = [];
  await using second = await startFed(stored);
  await second.registerSource(sourceId, first.url, sourceId);
  {
    await using source = await SourceClient.connect(first.url, "numbers");
    await source.push(numbers(10));
  }
  await first.router.close();
  const now = Date.now;
  Date.now = () => now() - 60 * 60_000;
  try {
    await first.boot();
  } finally {
    Date.now = now;
  }
  await second.registerSource(sourceId, first.url, sourceId);
  const source = await first.source();
  await source.push(numbers(10, 11));
  assertEquals(stored, numbers(20).map((_, at) => at + 1));
});

test("a router gets the records of a consumer that left, also if it pulled later records before", async () => {
  await using first = await startPulled();
  const source = await first.source();
  const pushed = source.push(numbers(20));
  const stored: number[] = [];
  await using second = await startFed(stored);
  {
    await using other = await Consumer.connect(first.url, { maxInFlight: 5 });
    const { records } = (await other.next())!;
    assertEquals(records.map(numberOf), [1, 2, 3, 4, 5]);
    await second.registerSource(sourceId, first.url, sourceId);
    const positions = await second.checkpoints();
    // The sink gets several batches, and the router can store a position after each.
    const afterAll = records[0]!.id!.sequenceNumber + 20n;
    await until(async () =>
      (await positions.resumePositions(sourceId)).get(0) === afterAll
    );
    assertEquals(stored.length, 15);
  }
  await pushed;
  assertEquals(
    stored.toSorted((a, b) => a - b),
    numbers(20).map((_, at) => at + 1),
  );
});
