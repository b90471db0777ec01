/**
 * Goal: each acked record of a producer arrives, under a key that no other record has. Method: a router and sidecars in
 * this process, with clients and with plain streams that know nothing of traits.
 */
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import {
  AckStatus,
  BackupClient,
  Code,
  ConveyorError,
  DeadLetterClient,
  type ProducerOptions,
  PushError,
  type Record,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import { Channel } from "../../../lib/core/net/channel.ts";
import { pause } from "../../../lib/base/pause.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import type { PushRequest } from "../../../proto/messages/source.ts";
import { checkpointService, pushService } from "../../../proto/services.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import {
  line,
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { Consumer } from "../../fixtures/services/consumer.ts";
import { pulled } from "../../fixtures/state/checked_plans.ts";
import { until } from "../../fixtures/time/until.ts";

const places = ["router", "sidecar"] as const;
const range = (count: number, first: number) =>
  Array.from({ length: count }, (_, at) => first + at);

async function startShop() {
  const setup = await RouterSetup.start();
  const stored: number[] = [], keys = new Set<string>();
  const sink = await setup.sink("store", (record: Record) => {
    stored.push(numberOf(record));
    keys.add(record.id!.idempotencyKey.toHex());
  }, { capabilities: ["exactly_once"] });
  await (await setup.admin()).createPipeline(line("store"));
  const pod = async (): Promise<string> => {
    const sidecar = new Sidecar({
      sidecarId: crypto.randomUUID(),
      routers: setup.url,
      grpcAddr: "127.0.0.1:0",
      services: [
        { name: "numbers", type: "source" },
        {
          name: "store",
          type: "sink",
          url: `http://${sink.address}`,
          exactlyOnce: true,
        },
      ],
    });
    return `http://${(await setup.own(sidecar).start()).grpc}`;
  };
  const producer = async (
    place: typeof places[number],
    options?: ProducerOptions,
  ) =>
    setup.own(
      place === "router"
        ? await SourceClient.connect(setup.url, "numbers", options)
        : await SourceClient.connectToSidecar(await pod(), "numbers", options),
    );
  const connect = async (url = setup.url): Promise<Channel> => {
    const channel = await Channel.connect(url);
    setup.own({ [Symbol.asyncDispose]: () => channel.close() });
    return channel;
  };
  return Object.assign(setup, {
    connect,
    stored,
    keys,
    pod,
    producer,
  });
}

async function offer(source: SourceClient): Promise<number> {
  return Number((await source.resumePositions()).get(0) ?? 1n);
}

async function pushRaw(
  channel: Channel,
  request: MessageInit<PushRequest>,
): Promise<void> {
  const requests = ReadableStream.from([request]);
  await Array.fromAsync(
    channel.stream(pushService.methods.pushRecords, requests),
  );
}

Deno.test("several producers push fresh events at once, each in its order", async () => {
  await using shop = await startShop();
  const sources = await Promise.all(
    [...places, ...places, ...places].map((place) => shop.producer(place)),
  );
  const pushes = sources.flatMap((source, at) =>
    range(50, at * 100).map((json) => source.push([{ json }]))
  );
  for (const { status } of (await Promise.all(pushes)).flat()) {
    assertEquals(status, AckStatus.Accepted);
  }
  for (const at of sources.keys()) {
    const own = shop.stored.filter((n) => Math.floor(n / 100) === at);
    assertEquals(own, range(50, at * 100));
  }
  for (const source of sources) await source.close();
  assertEquals(shop.keys.size, 300);
  const offsets = await (await shop.checkpoints()).committedPositions(
    "numbers",
  );
  assertEquals(offsets.size, 0);
});

Deno.test("the threads of a plain producer can push fresh events out of order", async () => {
  await using shop = await startShop();
  const channel = await shop.connect(), partition = 2 ** 30;
  const push = (number: number) => {
    const idempotencyKey = Uint8Array.of(number);
    const records = numbers(1, number).map(({ id, payload }) => ({
      id: { ...id, sourceId: "numbers", partition, idempotencyKey },
      payload,
    }));
    const traits = { freshPartition: partition };
    return pushRaw(channel, { producerId: "p", traits, batch: { records } });
  };
  for (const number of [9, 1]) await push(number);
  await Promise.all([5, 10, 2, 8, 3, 7, 4, 6].map(push));
  assertEquals(shop.stored.sort((a, b) => a - b), range(10, 1));
});

Deno.test("a sidecar drops a fresh event that is sent again, and says so", async () => {
  await using shop = await startShop();
  await using proxy = new TcpProxy(Number(new URL(await shop.pod()).port));
  await using source = await SourceClient.connectToSidecar(
    proxy.url,
    "numbers",
  );
  const [first] = await source.push([{ json: 1 }]);
  proxy.cut();
  const [again] = await source.push([{ id: first!.id, json: 1 }]);
  assertEquals([again!.status, shop.stored], [AckStatus.Duplicate, [1]]);
  await assertRejects(
    () => source.push([{ id: { partition: 3 }, json: 2 }]),
    ConveyorError,
    "records[0].id.partition",
  );
});

/** The rows of one night, numbered from 1. */
const night = (first: number, count = 2) =>
  range(count, first).map((json, at) => ({
    id: { sequenceNumber: BigInt(at + 1) },
    json,
  }));

for (const place of places) {
  Deno.test(`a used number fails its push at a ${place}, and both cures work`, async () => {
    await using shop = await startShop();
    const monday = await shop.producer(place);
    await monday.push(night(10));
    const repeats = await monday.push(night(10));
    assert(repeats.every(({ status }) => status === AckStatus.Duplicate));
    await assertRejects(() => monday.push(night(20)), PushError);
    await monday.close();

    const tuesday = await shop.producer(place);
    const error = await assertRejects(
      () => tuesday.push(night(20, 3)),
      PushError,
    );
    assertMatch(error.message, /2 of 3 .* without numbers.* replays: true/);
    assertEquals(error.code, Code.FailedPrecondition);
    await tuesday.push(error.records.map(({ payload }) => ({ payload })));
    await tuesday.close();

    const reader = await shop.producer(place, { replays: true });
    const { duplicate } = await reader.pushAll(night(10));
    assertEquals([shop.stored, duplicate], [[10, 11, 22, 20, 21], 2]);
  });

  Deno.test(`a log at a ${place} arrives whole after fresh events`, async () => {
    await using shop = await startShop();
    const web = await shop.producer("router");
    await web.push([{ json: -1 }, { json: -2 }]);
    await web.close();
    const reader = await shop.producer(place, { replays: true });
    await reader.push(numbers(3, await offer(reader)));
    assertEquals(shop.stored, [-1, -2, 1, 2, 3]);
  });
}

Deno.test("a record whose ack was lost is a duplicate, and no error", async () => {
  await using setup = await RouterSetup.start();
  await using proxy = new TcpProxy(Number(new URL(setup.url).port));
  const stored: number[] = [];
  await setup.sink("store", (record) => {
    stored.push(numberOf(record));
    proxy.cut();
  });
  await (await setup.admin()).createPipeline(line("store"));
  await using source = await SourceClient.connect(proxy.url, "numbers");
  const [{ status }] = await source.push(numbers(1));
  assertEquals([status, stored], [AckStatus.Duplicate, [1]]);
});

/** A producer whose stream breaks once, in place of the answer to each push. */
async function unluckyProducer(url: string, place: typeof places[number]) {
  const proxy = new TcpProxy(Number(new URL(url).port));
  let losesAck = false;
  proxy.tamperAnswers = (bytes) => {
    // An ack names its source.
    if (!losesAck || !new TextDecoder().decode(bytes).includes("numbers")) {
      return;
    }
    losesAck = false;
    throw new Error("cut");
  };
  const source = place === "router"
    ? await SourceClient.connect(proxy.url, "numbers")
    : await SourceClient.connectToSidecar(proxy.url, "numbers");
  return {
    async push(records: ReturnType<typeof night>) {
      losesAck = true;
      try {
        return await source.push(records);
      } finally {
        assert(!losesAck, "no ack was lost");
      }
    },
    source,
    async [Symbol.asyncDispose]() {
      await source.close();
      await proxy[Symbol.asyncDispose]();
    },
  };
}

for (const place of places) {
  Deno.test(`a lost answer about a used number hides no record at a ${place}`, async () => {
    await using shop = await startShop();
    const url = place === "router" ? shop.url : await shop.pod();
    await using monday = await unluckyProducer(url, place);
    await monday.push(night(10));
    await monday.push(night(10));
    await assertRejects(() => monday.push(night(20)), PushError, "used before");
    await monday.source.close();
    assertEquals(shop.stored, [10, 11]);

    await using tuesday = await unluckyProducer(url, place);
    await tuesday.push(night(20));
    assertEquals([shop.stored, shop.keys.size], [[10, 11, 20, 21], 4]);
  });
}

Deno.test("records that a pause has rejected pass later, although their answer is lost", async () => {
  await using shop = await startShop();
  await using producer = await unluckyProducer(shop.url, "router");
  const admin = await shop.admin();
  await admin.disablePipeline("line", false);
  await assertRejects(() => producer.source.push(night(10)), PushError);
  await admin.enablePipeline("line");
  await producer.push(night(10));
  assertEquals(shop.stored, [10, 11]);
});

Deno.test("a plain producer's settled number is delivered again, under the same key", async () => {
  await using shop = await startShop();
  const channel = await shop.connect(), sourceId = "numbers";
  const [{ id, payload }] = numbers(1);
  const batch = { records: [{ id: { ...id, sourceId }, payload }] };
  await channel.unary(checkpointService.methods.getSourceOffset, { sourceId });
  await (await shop.source()).push(numbers(1));
  await pushRaw(channel, { batch });
  assertEquals([shop.stored, shop.keys.size], [[1, 1], 1]);
});

Deno.test("a reset of a source with only fresh events says that they have no offset", async () => {
  await using shop = await startShop();
  const [{ payload }] = numbers(1);
  await (await shop.source()).push([{ payload }]);
  const checkpoints = await shop.checkpoints();
  for (const options of [{}, { partition: 0 }]) {
    await assertRejects(
      () => checkpoints.resetToStart("numbers", options),
      ConveyorError,
      "fresh events have no offset",
    );
  }
});

for (const step of ["reset", "restore"]) {
  Deno.test(`after a ${step}, only the same record gets the key of its number again`, async () => {
    await using shop = await startShop();
    await using backups = await BackupClient.connect(shop.url);
    await backups.create("empty");
    for (const first of [10, 20, 10]) {
      await using source = await shop.source();
      await source.push(night(first));
      await source.close();
      if (step === "restore") await backups.restore("empty");
      else await (await shop.checkpoints()).resetToStart("numbers");
      await shop.router.close();
      await shop.boot(new URL(shop.url).host);
    }
    assertEquals([shop.stored.length, shop.keys.size], [6, 4]);
  });
}

for (const place of places) {
  Deno.test(`a numbered record at a ${place} keeps its key behind a changing transform, and as a dead letter`, async () => {
    await using setup = await RouterSetup.start();
    const keys: string[] = [];
    let stamp = 0;
    const transform = await setup.transform(
      "stamp",
      (it) => ({ ...it, json: stamp++ }),
    );
    const sink = await setup.sink("store", ({ id }) => {
      if (keys.push(id!.idempotencyKey.toHex()) > 1) return;
      throw Object.assign(new Error("no"), { permanent: true });
    }, { capabilities: ["exactly_once"] });
    await (await setup.admin()).createPipeline(line("stamp", "store"));
    const startPod = () =>
      setup.own(
        new Sidecar({
          sidecarId: "pod",
          routers: setup.url,
          grpcAddr: "127.0.0.1:0",
          services: [
            { name: "numbers", type: "source" },
            { name: "stamp", type: "transform", url: transform.url },
            { name: "store", type: "sink", url: sink.url, exactlyOnce: true },
          ],
        }),
      ).start();
    const url = place === "router"
      ? setup.url
      : `http://${(await startPod()).grpc}`;
    await using source = await SourceClient.connect(url, "numbers");
    await source.push(numbers(1));
    await source.close();
    await using letters = await DeadLetterClient.connect(setup.url);
    await Array.fromAsync(letters.replay({ pipelineId: "line" }));
    await (await setup.checkpoints()).resetToStart("numbers");
    await using again = await SourceClient.connect(setup.url, "numbers");
    await again.push(numbers(1));
    assertEquals([keys.length, new Set(keys).size], [3, 1]);
  });
}

Deno.test("a consumer behind a sidecar gets the key that it gets at a router", async () => {
  await using setup = await RouterSetup.start();
  await (await setup.admin()).apply({
    id: "line",
    enabled: true,
    stages: [{ id: "in", source: "numbers" }, { id: "out", ...pulled }],
    edges: ["in -> out"],
  });
  const sidecar = setup.own(
    new Sidecar({
      sidecarId: "pod",
      routers: setup.url,
      grpcAddr: "127.0.0.1:0",
      services: [{ name: "numbers", type: "source" }],
    }),
  );
  const { grpc } = await sidecar.start();
  await using consumer = await Consumer.connect(setup.url);
  const keys: string[] = [];
  for (const url of [`http://${grpc}`, setup.url]) {
    await using source = await SourceClient.connect(url, "numbers");
    const pushed = source.push(numbers(1));
    const batch = (await consumer.next())!;
    keys.push(batch.records[0].id!.idempotencyKey.toHex());
    await consumer.acknowledge(batch);
    await pushed;
    await source.close();
    await (await setup.checkpoints()).resetToStart("numbers");
  }
  assertEquals(keys[0], keys[1]);
});

Deno.test("bad traits are refused with their field", async () => {
  await using shop = await startShop();
  const channel = await shop.connect();
  const traits = { freshPartition: 7 };
  await assertRejects(
    () => pushRaw(channel, { traits }),
    ConveyorError,
    "producer_id",
  );
  await assertRejects(
    () => pushRaw(channel, { traits, producerId: "p" }),
    ConveyorError,
    "traits.fresh_partition",
  );
  await assertRejects(
    () => shop.producer("router", { replays: "yes" as never }),
    ConveyorError,
    "replays",
  );
});

for (const place of places) {
  Deno.test(`an idle stream at a ${place} gets one grant that lasts, and nothing more`, async () => {
    await using shop = await startShop();
    const url = place === "router" ? shop.url : await shop.pod();
    const channel = await shop.connect(url);
    async function* idle(): AsyncGenerator<MessageInit<PushRequest>> {
      yield { producerId: "idle" };
      await pause(300);
    }
    const answers = await Array.fromAsync(
      channel.stream(pushService.methods.pushRecords, idle()),
    );
    assertEquals(answers.length, 1);
    assert(answers[0]!.credits!.expiresAtMs > Date.now());
  });
}

Deno.test("a source without a pipeline opens a problem, and its records arrive once it has one", async () => {
  await using setup = await RouterSetup.start();
  const stored = await setup.store();
  const isAdvised = async () => {
    const { stdout } = await ctl(["problems", "--router", setup.url]);
    return /source "numbers".*Create its pipeline/s.test(stdout);
  };
  const source = await setup.source();
  await assertRejects(() => source.pushAll(numbers(2)));
  await until(isAdvised);
  await (await setup.admin()).createPipeline(line("store"));
  await source.pushAll(numbers(2));
  assertEquals(stored, [1, 2]);
  await until(async () => !await isAdvised());
});

Deno.test("a fresh event takes a key in place of a partition", async () => {
  await using shop = await startShop();
  const source = await shop.producer("router");
  await assertRejects(
    () => source.push({ id: { partition: 1 }, json: 1 }),
    Error,
    '"key"',
  );
  await source.push({ key: "1", json: 2 });
  assertEquals(shop.stored, [2]);
});
