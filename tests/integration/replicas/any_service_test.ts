/**
 * Goal: each record arrives with its own payload, lookup data and idempotency key, and in the order of its key,
 * whatever services do within the contract, and wherever they run. The router keeps the limits that they state. Method: a router and sidecars
 * in this process, and seeded services in plain grpc-js behind proxies. SEEDS sets the number of runs. No leak checks:
 * grpc-js may still be dialling an address that is gone.
 */
import { assert, assertEquals } from "@std/assert";
import {
  AckStatus,
  type RecordId,
  RegistryClient,
  ServiceType,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import type { Random } from "../../../lib/base/random.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { cuts, cuttingProxy } from "../../fixtures/net/cutting_proxy.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import {
  line,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { Consumer, pulledLine } from "../../fixtures/services/consumer.ts";
import {
  OddReplica,
  oneOf,
  shuffled,
  textOf,
} from "../../fixtures/services/odd_replica.ts";
import {
  OddShop,
  roles,
  type ServiceName,
} from "../../fixtures/services/odd_shop.ts";
import {
  startTransform,
  unchanged,
} from "../../fixtures/services/transform_server.ts";
import { testSeed } from "../../fixtures/test_seed.ts";
import { until } from "../../fixtures/time/until.ts";

const serviceTypes = {
  transform: ServiceType.Transform,
  lookup: ServiceType.Lookup,
  sink: ServiceType.Sink,
};

/** Where a stage runs. "same" is the pod of the producer. */
const places = ["registered", "address", "same", "other"] as const;
const protocols = ["connect", "connectToSidecar"] as const;

class Trial {
  readonly shop: OddShop;
  readonly random: Random;
  readonly replicas: Map<string, OddReplica> = new Map();
  readonly #setup: RouterSetup;

  constructor(setup: RouterSetup, seed: number) {
    this.#setup = setup;
    this.shop = new OddShop(seed, 30);
    this.random = seededRandom(seed);
  }

  async start(name: ServiceName, id: string = name): Promise<OddReplica> {
    const random = seededRandom(Math.floor(this.random() * 2 ** 31));
    const replica = new OddReplica(roles[name], this.shop.work[name], random);
    this.replicas.set(id, this.#setup.own(await replica.start()));
    return replica;
  }

  /** Starts and registers a replica. Returns its registration. */
  async register(registry: RegistryClient, name: ServiceName, id: string) {
    const { port } = await this.start(name, id);
    return await registry.register({
      identity: {
        serviceId: id,
        name,
        serviceType: serviceTypes[roles[name]],
        capabilities: this.random() < 0.5 ? ["exactly_once"] : [],
      },
      endpoint: { host: "127.0.0.1", port },
      heartbeatInterval: { seconds: 60n },
    });
  }

  async apply(urls?: ReadonlyMap<string, string>): Promise<void> {
    const admin = await this.#setup.admin();
    await admin.createPipeline(this.shop.pipeline(this.random, urls));
  }

  /** Starts a sidecar with these services. Returns its URL. */
  async pod(id: string, ...names: readonly ServiceName[]): Promise<string> {
    const services = [];
    for (const name of names) {
      const { port } = await this.start(name);
      const role = roles[name];
      services.push({
        name,
        type: role === "lookup" ? "any" as const : role,
        url: `http://127.0.0.1:${port}`,
        exactlyOnce: role === "sink" && this.random() < 0.5,
      });
    }
    const sidecar = this.#setup.own(
      new Sidecar({
        sidecarId: id,
        routers: this.#setup.url,
        grpcAddr: "127.0.0.1:0",
        services,
      }),
    );
    return `http://${(await sidecar.start()).grpc}`;
  }

  /** Pushes the orders through proxies that cut the connection and reset the stream, and checks all targets. */
  async run(url: string, connect: typeof SourceClient.connect): Promise<void> {
    const { shop, replicas } = this;
    const cut = oneOf(this.random, ...Object.values(cuts));
    const far = this.#setup.own(await cuttingProxy(url, 700, cut));
    const near = this.#setup.own(new TcpProxy(Number(new URL(far.url).port)));
    await using source = await connect(near.url, "orders");
    await using _consumer = this.#consume();
    const first = source.push(shop.orders.slice(0, 10));
    await until(() => shop.stored.length > 0);
    near.cut();
    const outcomes = [...await first];
    for (const from of [10, 20]) {
      outcomes.push(...await source.push(shop.orders.slice(from, from + 10)));
    }
    assert(outcomes.every(({ status }) => status !== AckStatus.Rejected));
    assert(far.cuts > 0);
    shop.assertArrived();
    for (const [id, { complaints }] of replicas) {
      assertEquals([id, ...complaints], [id]);
    }
  }

  /** Pulls from the sink "out". It acks in any order and without keys, and rejects a few records. */
  #consume(): AsyncDisposable {
    const { shop } = this, random = seededRandom(this.random() * 2 ** 31 | 0);
    const connected = Consumer.connect(this.#setup.url, {
      maxBatchRecords: 40,
    });
    let rejections = 0;
    const ended = connected.then(async (consumer) => {
      for (let batch; (batch = await consumer.next());) {
        const records = shuffled(batch.records, random).map((record) => ({
          ...record,
          id: { ...record.id!, idempotencyKey: new Uint8Array(0) },
        }));
        const rejected = records.splice(0, rejections++ === 0 ? 2 : 0);
        await consumer.acknowledge(
          { ...batch, records: rejected },
          AckStatus.Rejected,
        );
        for (const record of records) shop.pulled.add(textOf(record));
        await consumer.acknowledge({ ...batch, records });
      }
    }).catch(() => {});
    return {
      [Symbol.asyncDispose]: async () => {
        await (await connected)[Symbol.asyncDispose]();
        await ended;
      },
    };
  }
}

function test(
  where: string,
  seed: number,
  play: (
    trial: Trial,
    setup: RouterSetup,
    registry: RegistryClient,
  ) => Promise<void>,
): void {
  Deno.test({
    name:
      `records keep their payloads with any services ${where}, SEED=${seed}`,
    sanitizeOps: false,
    sanitizeResources: false,
    async fn() {
      await using setup = await RouterSetup.start();
      const trial = new Trial(setup, seed);
      const registry = setup.own(await RegistryClient.connect(setup.url));
      await trial.register(registry, "letters", "letters");
      await play(trial, setup, registry);
    },
  });
}

const seeds = Number(Deno.env.get("SEEDS") ?? 2);

for (let seed = testSeed; seed < testSeed + seeds; seed++) {
  test("at a router", seed, async (trial, setup, registry) => {
    const urls = new Map<string, string>();
    for (const name of ["split", "mark", "find"] as const) {
      if (trial.random() < 0.3) {
        urls.set(name, `http://127.0.0.1:${(await trial.start(name)).port}`);
      } else {
        for (const n of [1, 2]) {
          await trial.register(registry, name, `${name}-${n}`);
        }
      }
    }
    await trial.apply(urls);
    await trial.register(registry, "store", "store-1");
    // This replica leaves during its first call. It answers only when the router knows that, and stops when it may.
    const { registrationId } = await trial.register(
      registry,
      "store",
      "store-2",
    );
    const leaving = trial.replicas.get("store-2")!;
    let left: Promise<bigint> | undefined;
    leaving.beforeAnswer = async () => {
      left ??= registry.deregister("store-2", registrationId, {
        graceful: true,
      })
        .finally(() => leaving.stop());
      await until(async () =>
        (await registry.endpoints({ serviceName: "store" })).length === 1
      );
    };
    await trial.run(
      setup.url,
      (url, id) => SourceClient.connect(url, id),
    );
    assertEquals(await left ?? 0n, 0n);
  });

  test("in drawn places", seed, async (trial, _setup, registry) => {
    const urls = new Map<string, string>();
    const pods = { same: [] as ServiceName[], other: [] as ServiceName[] };
    for (const name of ["split", "mark", "find", "store"] as const) {
      const place = oneOf(trial.random, ...places);
      if (place === "registered") await trial.register(registry, name, name);
      else if (place === "address") {
        urls.set(name, `http://127.0.0.1:${(await trial.start(name)).port}`);
      } else pods[place].push(name);
    }
    await trial.apply(urls);
    await trial.pod("other", ...pods.other);
    const same = await trial.pod("same", ...pods.same);
    const protocol = oneOf(trial.random, ...protocols);
    await trial.run(same, (url, id) => SourceClient[protocol](url, id));
  });

  test("in two pods", seed, async (trial) => {
    await trial.apply();
    await trial.pod("back", "mark", "store");
    const front = await trial.pod("front", "split", "find");
    await trial.run(front, (url, id) => SourceClient.connectToSidecar(url, id));
  });
}

for (const isInPod of [false, true]) {
  const where = isInPod ? "in a pod" : "at a router";
  Deno.test({
    name:
      `a transform ${where} that repeats whole ids gets 1,000 parts in two calls, and its outputs keep no tag`,
    sanitizeOps: false,
    sanitizeResources: false,
    async fn() {
      await using setup = await RouterSetup.start();
      const calls: number[] = [], ids: RecordId[] = [];
      const split = await startTransform({
        processBatch: ({ inputBatch }) => ({
          results: inputBatch!.records.map((record) => ({
            ...unchanged(record),
            outputRecords: Array(1_000).fill(record),
          })),
        }),
      });
      const last = await startTransform({
        processBatch: ({ inputBatch }) => {
          calls.push(inputBatch!.records.length);
          return { results: inputBatch!.records.map(unchanged).reverse() };
        },
      });
      const services = Object.entries({ split, last }).map(([name, server]) => (
        { name, type: "transform" as const, url: setup.own(server).url }
      ));
      const { stages, ...rest } = line("split", "last", "out");
      await (await setup.admin()).createPipeline({
        ...rest,
        // With a given size, only the ids can make calls smaller.
        stages: [...stages.slice(0, -1), pulledLine().stages[1]!].map((stage) =>
          stage.id === "last"
            ? { ...stage, batch: { maxRecords: 1_000 } }
            : stage
        ),
      });
      let source: SourceClient;
      if (isInPod) {
        const pod = { sidecarId: "pod", grpcAddr: "127.0.0.1:0", services };
        const { grpc } = await setup.own(
          new Sidecar({ ...pod, routers: setup.url }),
        ).start();
        source = setup.own(
          await SourceClient.connectToSidecar(`http://${grpc}`, "numbers"),
        );
      } else {
        for (const { name, url } of services) {
          await setup.registerTransform(name, url);
        }
        source = await setup.source();
      }
      const pushed = source.push(numbers(1));
      await using consumer = await Consumer.connect(setup.url);
      while (ids.length < 1_000) {
        const batch = (await consumer.next())!;
        ids.push(...batch.records.map(({ id }) => id!));
        await consumer.acknowledge(batch);
      }
      await pushed;
      assertEquals(calls, [1, 999]);
      assertEquals(ids.filter(({ tag }) => tag !== undefined), []);
    },
  });
}
