/**
 * Goal: each acked record of a producer arrives, and a warning comes exactly if its key may be a used one. Method: a
 * router and sidecars in this process, with clients and with plain streams that know nothing of traits.
 */
import { assert, assertEquals, assertRejects } from "@std/assert";
import {
  AckStatus,
  BackupClient,
  CheckpointClient,
  ConveyorError,
  type ProducerOptions,
  type Record,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import { Channel } from "../../lib/net/channel.ts";
import { onWarning } from "../../lib/base/log.ts";
import { pause } from "../../lib/base/pause.ts";
import type { MessageInit } from "../../proto/codec.ts";
import type { PushRequest } from "../../proto/messages/source.ts";
import { checkpointService, pushService } from "../../proto/services.ts";
import { TcpProxy } from "../fixtures/net/tcp_proxy.ts";
import {
  line,
  numberOf,
  numbers,
  RouterSetup,
} from "../fixtures/routers/router_setup.ts";
import { until } from "../fixtures/time/until.ts";
import { outcomesIn } from "../../clients/push_error.ts";

const places = ["router", "sidecar"] as const;
const range = (count: number, first: number) =>
  Array.from({ length: count }, (_, at) => first + at);

async function startShop() {
  const setup = await RouterSetup.start();
  const stored: number[] = [], keys = new Set<string>(), warned: unknown[] = [];
  const sink = await setup.sink("store", (record: Record) => {
    stored.push(numberOf(record));
    keys.add(record.id!.idempotencyKey.toHex());
  });
  await (await setup.admin()).createPipeline(line("store"));
  const skipped: string[] = [];
  const stop = onWarning((message) => {
    if (message.startsWith("Fresh events have used")) skipped.push(message);
    if (message.includes("may have been used")) {
      warned.push(/source "(\w+)"/.exec(message)?.[1]);
    }
  });
  setup.own({ [Symbol.asyncDispose]: () => Promise.resolve(stop()) });
  const pod = async (): Promise<string> => {
    const sidecar = new Sidecar({
      sidecarId: crypto.randomUUID(),
      routers: setup.url,
      grpcAddr: "127.0.0.1:0",
      services: [{ name: "numbers", type: "source" }, {
        name: "store",
        type: "sink",
        url: `http://${sink.address}`,
      }],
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
    warned,
    skipped,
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
  assertEquals([shop.keys.size, shop.warned], [300, []]);
  const offsets = await (await shop.checkpoints()).committedPositions(
    "numbers",
  );
  assertEquals([...offsets.keys()], [0]);
  assertEquals(offsets.get(0)!.hold, undefined);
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
  assertEquals(shop.warned, []);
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

for (const place of places) {
  Deno.test(`an overtaken producer at a ${place} is delivered and warned, unless it replays or has keys`, async () => {
    await using shop = await startShop();
    const old = await shop.producer(place), late = await shop.producer(place);
    const keyed = await shop.producer(place);
    const reader = await shop.producer(place, { replays: true });
    await old.push(numbers(1, await offer(old)));
    for (const each of [old, late, keyed, reader]) {
      assertEquals(await offer(each), 2);
    }
    await old.push(numbers(2, 2));
    await old.close();
    assertEquals(
      (await reader.push(numbers(1, 2)))[0]!.status,
      AckStatus.Duplicate,
    );
    await reader.close();
    const id = { sequenceNumber: 2n, idempotencyKey: Uint8Array.of(7) };
    await keyed.push([{ id, json: 20 }]);
    await keyed.close();
    assertEquals([shop.stored.splice(0), shop.warned], [[1, 2, 3, 20], []]);

    for (const first of [2, 3, 2, 4, 4]) await late.push(numbers(1, first));
    assertEquals(shop.stored, [2, 3, 4]);
    // The client, the router and a sidecar each warn once.
    assertEquals(
      shop.warned,
      Array(place === "router" ? 2 : 3).fill("numbers"),
    );
  });
}

Deno.test("an offered number is rejected, and not dropped, while its other producer is connected", async () => {
  await using shop = await startShop();
  const ann = await shop.source(), bob = await shop.source();
  const first = await offer(bob);
  await ann.push(numbers(2));
  await offer(ann);
  assertEquals(
    (await bob.push(numbers(1, first)).catch(outcomesIn))[0]!.status,
    AckStatus.Rejected,
  );
});

for (const hasProxy of [false, true]) {
  Deno.test(`two plain producers of the same offer are delivered${hasProxy ? ", with a connection for each call" : ""}`, async () => {
    await using shop = await startShop();
    const { connect } = shop;
    const channels = [await connect(), await connect()], sourceId = "numbers";
    for (const channel of channels) {
      await channel.unary(checkpointService.methods.getSourceOffset, {
        sourceId,
      });
    }
    for (const { id, payload } of numbers(3)) {
      const batch = { records: [{ id: { ...id, sourceId }, payload }] };
      for (const channel of channels) {
        await pushRaw(hasProxy ? await connect() : channel, { batch });
      }
    }
    assertEquals([shop.stored, shop.warned], [[1, 1, 2, 2, 3, 3], [sourceId]]);
  });
}

Deno.test("a producer that comes back is delivered although a fresh event has taken its number", async () => {
  await using shop = await startShop();
  await using proxy = new TcpProxy(Number(new URL(shop.url).port));
  await using away = await SourceClient.connect(proxy.url, "numbers");
  await away.push(numbers(1, await offer(away)));
  proxy.cut();
  await until(async () => {
    await using other = await shop.source();
    return (await other.push([{ json: 0 }]))[0]!.id.sequenceNumber === 2n;
  });
  await away.push(numbers(1, 2));
  assert(shop.stored.includes(2));
});

for (const step of ["reset", "restore"]) {
  Deno.test(`a producer is warned after a ${step}, also by a restarted router`, async () => {
    await using shop = await startShop();
    const run = async (): Promise<void> => {
      await using source = await shop.source();
      await source.push(numbers(1, await offer(source)));
    };
    await using backups = await BackupClient.connect(shop.url);
    await run();
    await backups.create("monday");
    await run();
    assertEquals(shop.warned, []);
    if (step === "restore") await backups.restore("monday");
    else await (await shop.checkpoints()).resetOffset("numbers", 2n);
    await shop.router.close();
    await shop.boot(new URL(shop.url).host);
    await run();
    await run();
    assertEquals([shop.stored, shop.warned.length], [[1, 2, 2, 3], 2]);
  });
}

Deno.test("fresh events take no numbers from a producer that reads a log", async () => {
  await using shop = await startShop();
  const reader = await shop.producer("router", { replays: true });
  await reader.push(numbers(2));
  await reader.close();
  const other = await shop.source();
  await other.push([{ json: 0 }]);
  assertEquals([shop.stored, await offer(other)], [[1, 2, 0], 3]);
});

async function shopWithFreshEvents() {
  const shop = await startShop();
  await using web = await shop.producer("router");
  await web.push([{ json: -1 }, { json: -2 }]);
  return shop;
}

for (const place of places) {
  Deno.test(`a log that is offered the offset of fresh events at a ${place} is warned if it pushes nothing`, async () => {
    await using shop = await shopWithFreshEvents();
    assertEquals(await offer(await shop.producer(place)), 3);
    assertEquals(shop.skipped, []);
    const reader = await shop.producer(place, { replays: true });
    assertEquals(await offer(reader), 3);
    assertEquals(shop.skipped.length, 1, "the program may exit at once");
    await until(() => shop.skipped.length === 2);
  });

  Deno.test(`a log that copies all positions at a ${place} is warned if it closes without a push`, async () => {
    await using shop = await shopWithFreshEvents();
    const reader = await shop.producer(place, { replays: true });
    assertEquals([...await reader.resumePositions()], [[0, 3n]]);
    await reader.close();
    assertEquals(shop.skipped.length, 2, "the router and the client");
  });

  Deno.test(`an empty log in another partition than fresh events at a ${place} is not warned`, async () => {
    await using shop = await shopWithFreshEvents();
    const reader = await shop.producer(place, { replays: true });
    assertEquals((await reader.resumePositions()).get(1), undefined);
    await reader.close();
    assertEquals(shop.skipped, []);
  });

  Deno.test(`a log at a ${place} is not warned of fresh events before a reset`, async () => {
    await using shop = await shopWithFreshEvents();
    await using checkpoints = await CheckpointClient.connect(shop.url);
    await checkpoints.resetToStart("numbers");
    const reader = await shop.producer(place, { replays: true });
    await reader.push(numbers(3, await offer(reader)));
    await reader.close();
    assertEquals([shop.stored, shop.skipped], [[-1, -2, 1, 2, 3], []]);
  });

  Deno.test(`a log in another partition than fresh events at a ${place} is not warned`, async () => {
    await using shop = await shopWithFreshEvents();
    const reader = await shop.producer(place, { replays: true });
    await reader.resumePositions();
    await reader.push({ id: { partition: 1, sequenceNumber: 1n }, json: 1 });
    await reader.close();
    assertEquals([shop.stored, shop.skipped], [[-1, -2, 1], []]);
  });

  Deno.test(`the first log that pushes after fresh events at a ${place} is warned`, async () => {
    await using shop = await shopWithFreshEvents();
    const reader = await shop.producer(place, { replays: true });
    await reader.push(numbers(1, 3));
    const processes = place === "router" ? 2 : 3;
    await until(() => shop.skipped.length === processes);
    await reader.close();
    const next = await shop.producer(place, { replays: true });
    await offer(next);
    await next.close();
    assertEquals([shop.stored, shop.skipped.length], [[-1, -2, 3], processes]);
  });
}

Deno.test("a log is warned of fresh events that go on through a reset", async () => {
  await using shop = await startShop();
  await using checkpoints = await CheckpointClient.connect(shop.url);
  const web = await shop.producer("router");
  await web.push({ json: -1 });
  await checkpoints.resetToStart("numbers");
  await web.push({ json: -2 });
  await web.close();
  const reader = await shop.producer("router", { replays: true });
  assertEquals(await offer(reader), 3);
  await reader.close();
  assertEquals(shop.skipped.length, 2);
});

Deno.test("a log with its own source arrives whole beside fresh events", async () => {
  await using shop = await shopWithFreshEvents();
  await (await shop.admin()).apply({
    id: "backfill",
    enabled: true,
    stages: [{ id: "in", source: "old" }, { id: "out", sink: "store" }],
    edges: ["in -> out"],
  });
  await using reader = await SourceClient.connect(shop.url, "old", {
    replays: true,
  });
  assertEquals(await offer(reader), 1);
  await reader.push({ id: { sequenceNumber: 1n }, json: 1 });
  assertEquals([shop.stored, shop.skipped], [[-1, -2, 1], []]);
});

Deno.test("a log that begins to set replays is not warned of its own numbers", async () => {
  await using shop = await startShop();
  const old = await shop.producer("router");
  await old.push({ id: { sequenceNumber: 1n, idempotencyKey: "a" }, json: 1 });
  await old.close();
  const reader = await shop.producer("router", { replays: true });
  await reader.push(numbers(1, await offer(reader)));
  await reader.close();
  assertEquals([shop.stored, shop.skipped], [[1, 2], []]);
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
