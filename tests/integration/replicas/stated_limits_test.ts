/**
 * Goal: the router obeys what a registered service states. Method: a router in this process, and services that are
 * written by hand.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import {
  DeadLetterClient,
  type Pipeline,
  RegistryClient,
  ServiceType,
  type SourceClient,
} from "@conveyor/grpc";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { nextTurn } from "../../../lib/base/pause.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import { LookupStatus } from "../../../proto/messages/lookup.ts";
import type { ServiceMetadata } from "../../../proto/messages/registry.ts";
import { lookupService } from "../../../proto/services.ts";
import { RouterSetup } from "../../fixtures/routers/router_setup.ts";
import {
  PlainServer,
  textOf,
  utf8,
} from "../../fixtures/services/plain_services.ts";
import { until } from "../../fixtures/time/until.ts";

class Shop {
  readonly setup: RouterSetup;
  readonly #sources: Map<string, SourceClient> = new Map();
  #services = 0;

  constructor(setup: RouterSetup) {
    this.setup = setup;
  }

  async serve(
    server: PlainServer,
    name: string,
    serviceType: ServiceType,
    metadata: MessageInit<ServiceMetadata> = {},
  ): Promise<PlainServer> {
    const { port } = this.setup.own(await server.listen());
    await using registry = await RegistryClient.connect(this.setup.url);
    const identity = {
      serviceId: `${name}-${++this.#services}`,
      name,
      serviceType,
    };
    await registry.register({
      identity,
      metadata,
      endpoint: { host: "127.0.0.1", port },
    });
    return server;
  }

  store(): Promise<PlainServer> {
    return this.serve(new PlainServer().stores(), "store", ServiceType.Sink);
  }

  /** A pipeline from the source `id` through one stage to the sink "store". */
  async apply(
    stage: object,
    id = "shop",
    more: Partial<Pipeline> = {},
  ): Promise<void> {
    const stages = [
      { id: "in", source: id },
      { id: "work", ...stage },
      { id: "out", sink: "store" },
    ];
    await (await this.setup.admin()).apply({
      id,
      enabled: true,
      stages,
      edges: ["in -> work -> out"],
      ...more,
    });
  }

  /** Each text is also the key. The part before a colon is the type. */
  async push(texts: readonly string[], id = "shop"): Promise<void> {
    const source = this.#sources.get(id) ?? await this.setup.source(id);
    this.#sources.set(id, source);
    await source.push(
      texts.map((text) => ({
        key: utf8(text),
        payload: utf8(text),
        recordType: text.split(":")[0]!,
        metadata: { text },
      })),
    );
  }

  async stage(stageId = "work") {
    return (await (await this.setup.admin()).getPipeline("shop"))!.status
      .stageStatuses[stageId]!;
  }
}

const texts = (count: number, type = "a") =>
  Array.from({ length: count }, (_, at) => `${type}:${at}`);
const loud = (all: readonly string[]) => all.map((each) => each.toUpperCase());
const largest = ({ batches }: PlainServer) =>
  Math.max(...batches.map(({ length }) => length));

Deno.test("a transform gets no more records and calls than it states, from all its stages together", async () => {
  await using setup = await RouterSetup.start();
  const shop = new Shop(setup), store = await shop.store();
  const model = new PlainServer().shouts({
    getCapabilities: () => ({ maxBatchSize: 7, maxConcurrentBatches: 2 }),
  });
  model.before = nextTurn;
  await shop.serve(model, "model", ServiceType.Transform);
  for (const id of ["shop", "other"]) {
    await shop.apply({ transform: "model", parallelism: 4 }, id);
  }
  await Promise.all([
    shop.push(texts(300)),
    shop.push(texts(300, "b"), "other"),
  ]);
  assertEquals([largest(model), model.most], [7, 2]);
  assertEquals(
    store.texts.toSorted(),
    loud([...texts(300), ...texts(300, "b")]).sort(),
  );
  assertEquals((await shop.stage()).errors, 0n);
});

Deno.test("one lane overlaps its calls only at a transform that states any_order", async () => {
  for (const anyOrder of [undefined, true]) {
    await using setup = await RouterSetup.start();
    const shop = new Shop(setup), store = await shop.store();
    const model = new PlainServer().shouts({
      getCapabilities: () => ({
        maxBatchSize: 7,
        maxConcurrentBatches: 3,
        anyOrder,
      }),
    });
    model.before = nextTurn;
    await shop.serve(model, "model", ServiceType.Transform);
    await shop.apply({ transform: "model" });
    // The first batch goes alone.
    await shop.push(texts(1));
    await shop.push(texts(300).slice(1));
    assertEquals(model.most > 1, !!anyOrder);
    assertEquals(store.texts, loud(texts(300)));
  }
});

Deno.test("one lane overlaps its calls only at a lookup that states any_order", async () => {
  for (const anyOrder of [undefined, true]) {
    await using setup = await RouterSetup.start();
    const shop = new Shop(setup), store = await shop.store();
    const asked: string[] = [];
    let open = 0, most = 0;
    const names = new PlainServer().add(lookupService, {
      getCapabilities: () => ({
        supportsBatch: true,
        maxBatchSize: 7,
        anyOrder,
      }),
      batchLookup: async ({ records }) => {
        asked.push(...records.map(textOf));
        most = Math.max(most, ++open);
        await nextTurn();
        open--;
        const status = LookupStatus.Found;
        return {
          results: records.map(({ id }) => ({ originalId: id, status })),
        };
      },
    });
    await shop.serve(names, "names", ServiceType.Lookup);
    await shop.apply({
      lookup_service: "names",
      lookup: { key_fields: ["text"] },
    });
    // The first batch goes alone.
    await shop.push(texts(1));
    await shop.push(texts(300).slice(1));
    assertEquals(most > 1, !!anyOrder);
    if (!anyOrder) assertEquals(asked, texts(300));
    assertEquals(store.texts, texts(300));
  }
});

Deno.test("a stage with a backlog does not starve another stage at a service with one call at a time", async () => {
  await using setup = await RouterSetup.start();
  const shop = new Shop(setup), store = await shop.store();
  const model = await shop.serve(
    new PlainServer().shouts(),
    "model",
    ServiceType.Transform,
    { maxConcurrentRequests: 1 },
  );
  await shop.apply({ transform: "model", batch: { max_records: 1 } });
  await shop.apply({ transform: "model" }, "other");
  const started = Promise.withResolvers<void>(),
    go = Promise.withResolvers<void>();
  model.before = () => (started.resolve(), go.promise);
  const backlog = shop.push(texts(200));
  await started.promise;
  const single = shop.push(["b:0"], "other"), admin = await setup.admin();
  await until(
    async () =>
      (await admin.getPipeline("other"))!.status.stageStatuses.work!
        .recordsBuffered > 0n,
  );
  go.resolve();
  await Promise.all([backlog, single]);
  assertEquals(
    [model.texts.indexOf("b:0"), model.most, store.texts.length],
    [1, 1, 201],
  );
});

Deno.test("each record goes to a replica that accepts its type, or becomes a dead letter", async () => {
  for (const load_balance of ["round_robin", "consistent_hash"]) {
    await using setup = await RouterSetup.start();
    const shop = new Shop(setup), store = await shop.store();
    const stating = new PlainServer().shouts({
      getCapabilities: () => ({ supportedRecordTypes: ["a"] }),
    });
    const forA = await shop.serve(stating, "model", ServiceType.Transform);
    const forB = await shop.serve(
      new PlainServer().shouts(),
      "model",
      ServiceType.Transform,
      { recordTypesHandled: ["b"] },
    );
    await shop.apply({
      transform: "model",
      service_selector: { load_balance },
    });
    await shop.push(["c:0", "a:0", "b:0", "c:1", "a:1", "a:2", "b:1"]);
    assertEquals(
      [forA.texts, forB.texts],
      [["a:0", "a:1", "a:2"], ["b:0", "b:1"]],
    );
    assertEquals(store.texts, ["A:0", "B:0", "A:1", "A:2", "B:1"]);
    await using letters = await DeadLetterClient.connect(setup.url);
    const dead = await Array.fromAsync(letters.list());
    assertEquals(dead.map(({ record }) => textOf(record!)).sort(), [
      "c:0",
      "c:1",
    ]);
    assertStringIncludes(
      dead[0]!.errorMessage,
      'does not accept the record type "c"',
    );
  }
});

Deno.test("a lookup is called by the method that it has, whatever it states", async () => {
  for (
    const [methods, supportsBatch, expected] of [
      ["one", false, "one"],
      ["one", undefined, "one"],
      ["one", true, "one"],
      ["both", false, "one"],
      ["both", undefined, "batch"],
      ["batch", false, "batch"],
    ] as const
  ) {
    await using setup = await RouterSetup.start();
    const shop = new Shop(setup),
      store = await shop.store(),
      used = new Set<string>(),
      found: string[] = [];
    store.before = (records) =>
      found.push(...records.map(({ metadata }) => metadata.echo!));
    const answer = (text = "") => ({
      status: LookupStatus.Found,
      lookupData: { echo: utf8(text) },
    });
    const server = new PlainServer().add(lookupService, {
      ...supportsBatch !== undefined &&
        { getCapabilities: () => ({ supportsBatch }) },
      ...methods !== "batch" &&
        {
          lookup: (
            { inputRecord },
          ) => (used.add("one"), answer(inputRecord!.metadata.text)),
        },
      ...methods !== "one" && {
        batchLookup: (
          { records },
        ) => (used.add("batch"), {
          results: records.map(({ id, metadata }) => ({
            originalId: id,
            ...answer(metadata.text),
          })),
        }),
      },
    });
    await shop.serve(server, "names", ServiceType.Lookup);
    await shop.apply({
      lookup_service: "names",
      lookup: { key_fields: ["text"] },
    });
    await shop.push(texts(70));
    assertEquals(
      [found, [...used], (await shop.stage()).errors],
      [texts(70), [
        expected,
      ], 0n],
      `${methods} ${supportsBatch}`,
    );
  }
});

Deno.test("a sink gets no larger batch than its capacity, also of dead letters", async () => {
  await using setup = await RouterSetup.start();
  const shop = new Shop(setup);
  const small = () =>
    new PlainServer().stores({
      getCapacity: () => ({ availableCapacity: 4n }),
    });
  const store = await shop.serve(small(), "store", ServiceType.Sink),
    bin = await shop.serve(small(), "bin", ServiceType.Sink);
  await shop.serve(new PlainServer().shouts(), "model", ServiceType.Transform, {
    recordTypesHandled: ["a"],
  });
  await shop.apply({ transform: "model" }, "shop", {
    dead_letter: { sink_service: "bin" },
  });
  await shop.push([...texts(10), ...texts(10, "b")]);
  assertEquals([store.texts, bin.texts], [loud(texts(10)), texts(10, "b")]);
  assertEquals([largest(store), largest(bin)], [4, 4]);
});

Deno.test("a transform whose GetCapabilities fails works without limits", async () => {
  for (const code of [Code.Unavailable, Code.Internal, Code.PermissionDenied]) {
    await using setup = await RouterSetup.start();
    const shop = new Shop(setup), store = await shop.store();
    const model = new PlainServer().shouts({
      getCapabilities: () => Promise.reject(new ConveyorError(code, "No")),
    });
    await shop.serve(model, "model", ServiceType.Transform);
    await shop.apply({ transform: "model" });
    await shop.push(texts(50));
    assertEquals(
      [store.texts, (await shop.stage()).errors],
      [loud(texts(50)), 0n],
    );
  }
});

Deno.test("a stage calls only services of its role, and says if there is only another one", async () => {
  await using setup = await RouterSetup.start();
  const shop = new Shop(setup);
  await shop.serve(new PlainServer().shouts(), "store", ServiceType.Transform);
  await shop.apply({ transform: "store" });
  const pushed = shop.push(texts(3));
  await until(
    async () =>
      (await shop.stage("out")).trouble.includes(
        'no sink "store" is registered, only a transform',
      ),
  );
  const store = await shop.store();
  await pushed;
  for (const text of texts(4, "b")) await shop.push([text]);
  assertEquals(store.texts, loud([...texts(3), ...texts(4, "b")]));
  assertEquals(
    [(await shop.stage()).errors, (await shop.stage("out")).errors],
    [0n, 0n],
  );
});

Deno.test("lanes do not crowd at the replica that states its limits first", async () => {
  await using setup = await RouterSetup.start();
  const shop = new Shop(setup),
    store = await shop.store(),
    called = Promise.withResolvers<void>(),
    go = Promise.withResolvers<void>();
  const quick = new PlainServer().shouts(),
    late = new PlainServer().shouts({
      getCapabilities: () => called.promise.then(() => ({})),
    });
  quick.before = () => (called.resolve(), go.promise);
  late.before = () => go.resolve();
  for (const each of [quick, late]) {
    await shop.serve(each, "model", ServiceType.Transform);
  }
  await shop.apply({ transform: "model", parallelism: "auto" });
  const pushed = shop.push(texts(100));
  await until(() => quick.most + late.most === 2);
  go.resolve();
  await pushed;
  assertEquals([quick.most, late.most, store.texts.length], [1, 1, 100]);
});

Deno.test("the status names parallelism while records wait beside an idle replica, and that option helps", async () => {
  await using setup = await RouterSetup.start();
  const shop = new Shop(setup), store = await shop.store();
  let go = Promise.withResolvers<void>(), open = 0;
  for (let n = 0; n < 3; n++) {
    const replica = await shop.serve(
      new PlainServer().shouts(),
      "model",
      ServiceType.Transform,
    );
    replica.before = () => (open++, go.promise);
  }
  await shop.apply({ transform: "model", batch: { max_records: 10 } });
  const first = shop.push(texts(100));
  await until(
    async () => (await shop.stage()).advice !== undefined,
  );
  const { advice, trouble } = await shop.stage();
  assert(
    /only 1 of 3 replicas.*"parallelism: auto"/.test(advice!) && trouble === "",
    advice,
  );
  go.resolve();
  await first;
  assertEquals(store.texts, loud(texts(100)));

  go = Promise.withResolvers(), open = 0;
  await shop.apply({
    transform: "model",
    batch: { max_records: 10 },
    parallelism: "auto",
  });
  const second = shop.push(texts(100, "b"));
  await until(() => open === 3);
  go.resolve();
  await second;
  assertEquals(store.texts.slice(100).sort(), loud(texts(100, "b")).sort());
});
