/** Goal: the handlers and options of the kit do what their comments say. Method: a real router calls them. Handlers are classes. */
import { assert, assertEquals } from "@std/assert";
import { setImmediate as turn } from "node:timers/promises";
import { RegistryClient, SinkClient } from "@conveyor/grpc";
import {
  type CallHeaders,
  type CursorStart,
  type FunctionRecord,
  notTried,
  type PullStart,
  type RecordAck,
  type RouterCommand,
  serveLookup,
  serveSink,
  serveSource,
  serveTransform,
  type SinkContext,
  testRecord,
  type TransformContext,
} from "@conveyor/grpc/connector";
import { kitLine, local } from "../../fixtures/routers/kit_line.ts";
import { line, RouterSetup } from "../../fixtures/routers/router_setup.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("batch handlers get their context, and the router repeats failed and held records in order", async () => {
  const transform = new class {
    #calls = 0;
    transformBatch(
      records: readonly FunctionRecord[],
      { config }: TransformContext,
    ) {
      return Promise.resolve(
        this.#calls++ === 0
          ? failFirst(records)
          : records.map(({ text }) => ({ text: text + config.unit })),
      );
    }
  }();
  const sink = new class {
    readonly batches: string[][] = [];
    readonly #room = 2n;
    #calls = 0;
    writeBatch(records: readonly FunctionRecord[], { options }: SinkContext) {
      assert(options!.timeoutMs > 0 && options!.guarantee > 0);
      if (this.#calls++ === 0) return failFirst(records);
      return { rows: this.batches.push(records.map(({ text }) => text)) };
    }
    capacity() {
      return { availableCapacity: this.#room };
    }
  }();
  await using line = await kitLine({
    transform: await serveTransform(transform, local),
    sink: await serveSink(sink, local),
  });
  await line.push(..."12345");
  assertEquals(sink.batches.flat(), ["1kg", "2kg", "3kg", "4kg", "5kg"]);
  assert(sink.batches.every(({ length }) => length <= 2));
});

function failFirst(records: readonly unknown[]): (Error | typeof notTried)[] {
  return records.map((_, i) => i === 0 ? new Error("once") : notTried);
}

for (
  const [options, expected] of [
    [{}, 1],
    [{ order: "none", concurrency: 3 }, 3],
    [{ order: "none", concurrency: 1 }, 1],
  ] as const
) {
  Deno.test(`with ${JSON.stringify(options)}, a batch runs ${expected} of a key's records at a time`, async () => {
    const running = new Map<SinkContext, number>();
    let most = 0;
    await using line = await kitLine({
      sink: await serveSink(async (_, call) => {
        running.set(call, (running.get(call) ?? 0) + 1);
        most = Math.max(most, running.get(call)!);
        await turn();
        running.set(call, running.get(call)! - 1);
      }, { ...local, ...options }),
    });
    await line.source.push(Array(40).fill({ key: "a", text: "1" }));
    assertEquals(most, expected);
  });
}

Deno.test("records of other types than recordTypes become dead letters", async () => {
  await using line = await kitLine({
    transform: await serveTransform((record) => record, {
      ...local,
      recordTypes: ["order"],
    }),
  });
  await line.source.push(
    ["order", "click"].map((text) => ({ text, recordType: text })),
  );
  assertEquals([line.stored, (await line.letters()).length], [["order"], 1]);
});

Deno.test("all records pass a server with tight limits", async () => {
  await using line = await kitLine({
    transform: await serveTransform((record) => record, {
      ...local,
      messageBytesMax: 4_000,
      concurrentStreamsMax: 1,
      connectionIdleMs: 50,
      keepaliveTimeMs: 20,
      keepaliveTimeoutMs: 5_000,
    }),
  });
  const texts = Array.from({ length: 20 }, (_, n) => `${n}`.padEnd(500));
  await line.push(...texts);
  assertEquals(line.stored, texts);
});

Deno.test("each handler reads the headers of its call", async () => {
  const seen: CallHeaders["headers"][] = [];
  const sink = await serveSink((_, { headers }) => seen.push(headers), local);
  await using line = await kitLine({
    transform: await serveTransform((record, { headers }) => {
      seen.push(headers);
      return record;
    }, local),
    lookup: await serveLookup((_, _keys, _signal, { headers }) => {
      seen.push(headers);
      return {};
    }, local),
    sink,
  });
  await line.push("1");
  assertEquals(seen.map((each) => "user-agent" in each), [true, true, true]);
  await using client = await SinkClient.connect(sink.url, "s");
  const metadata = { tenant: "ada", "id-bin": Uint8Array.of(255) };
  await client.writeBatch({ records: [testRecord()] }, {}, { metadata });
  assertEquals([seen[3]!.tenant, seen[3]!["id-bin"]], ["ada", "/w=="]);
});

Deno.test("a source gets its acks, and is asked for its watermarks", async () => {
  await using setup = await RouterSetup.start();
  const stored = await setup.store();
  await (await setup.admin()).createPipeline(line("store"));
  const source = new class {
    readonly seen = new Set<unknown>();
    async *pull({ sourceId, headers, signal }: PullStart & CallHeaders) {
      this.seen.add("user-agent" in headers);
      yield { id: { sourceId, sequenceNumber: 1n }, json: 7 };
      await new Promise((end) => signal.addEventListener("abort", end));
    }
    acknowledge([ack]: readonly RecordAck[]) {
      this.seen.add(ack!.recordId!.sourceId);
    }
    watermarks() {
      this.seen.add("watermarks");
      return [];
    }
  }();
  setup.own(
    await serveSource(source, {
      ...registered(setup.url, "numbers"),
      sourceId: "shared",
    }),
  );
  await until(() => source.seen.size === 3);
  assertEquals(
    [stored, source.seen],
    [[7], new Set([true, "shared", "watermarks"])],
  );
});

Deno.test("a source with cursors reads each partition, skips, and learns its stored cursors", async () => {
  await using setup = await RouterSetup.start();
  const stored = await setup.store();
  await (await setup.admin()).createPipeline(line("store"));
  const source = new class {
    readonly partitions = 2;
    readonly cursors: string[] = [];
    async *read({ partition, cursor, headers }: CursorStart & CallHeaders) {
      assert("user-agent" in headers);
      if (!cursor) yield { cursor: "a", json: this.partitions + partition };
      yield { cursor: "b", skip: true };
    }
    stored(partition: number, cursor: string) {
      this.cursors[partition] = cursor;
    }
  }();
  setup.own(await serveSource(source, registered(setup.url, "numbers")));
  await until(() => source.cursors.join() === "b,b");
  assertEquals(stored.toSorted(), [2, 3]);
});

Deno.test("a registration has its address, labels and group, and the errors of onCommand go to onError", async () => {
  await using setup = await RouterSetup.start();
  await using front = await serveSink(() => {}, local);
  const register = new class {
    readonly router = setup.url;
    readonly service = { serviceId: "store-1", name: "store" };
    readonly metadata = { labels: { zone: "a" } };
    readonly group = { groupId: "stores", stageId: "store" };
    readonly host = "localhost";
    readonly port = Number(new URL(front.url).port);
    readonly heartbeatIntervalMs = 100;
    onCommand({ assign }: RouterCommand) {
      if (assign) throw new Error(`${this.service.name} got partitions`);
    }
  }();
  const options = new class {
    readonly address = local.address;
    readonly register = register;
    readonly errors: string[] = [];
    onError(where: string, error: unknown) {
      this.errors.push(`${where}: ${error}`);
    }
  }();
  await using _sink = await serveSink(() => {}, options);
  await until(() => options.errors.length > 0);
  assertEquals(options.errors[0], "registration: Error: store got partitions");
  await using registry = await RegistryClient.connect(setup.url);
  const [found] = await registry.listServices({});
  assertEquals(
    [
      found!.endpoint!.host,
      found!.endpoint!.port,
      found!.metadata!.labels.zone,
    ],
    ["localhost", register.port, "a"],
  );
});
