/**
 * Goal: with the settings of the manual, each record arrives once through HAProxy and through Traefik.
 * Method: the real programs stand before three routers, and before two replicas of a sink. Routes disappear, and
 * processes are killed.
 */
import {
  assert,
  assertEquals,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { DeadLetterClient } from "../../../clients/dead_letter_client.ts";
import { RegistryClient } from "../../../clients/registry_client.ts";
import { SourceClient } from "../../../clients/source_client.ts";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { ConveyorError } from "../../../lib/base/errors.ts";
import { onWarning } from "../../../lib/base/log.ts";
import {
  serveSink,
  serveSource,
  serveTransform,
} from "../../../lib/sdk/mod.ts";
import { root } from "../../fixtures/manual/manual_blocks.ts";
import { advisedFor, HAProxy, Traefik } from "../../fixtures/net/balancers.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { Child } from "../../fixtures/process/child.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { Consumer, pulledLine } from "../../fixtures/services/consumer.ts";
import { textOf } from "../../fixtures/services/plain_services.ts";
import { until } from "../../fixtures/time/until.ts";

const local = { address: "127.0.0.1:0", signals: false };
const sinkScript = new URL(
  "../../fixtures/services/folder_sink.ts",
  import.meta.url,
);
const linesOf = (order: string) => [1, 2, 3].map((n) => `${order}, line ${n}`);
const missing = ({ name, program }: typeof HAProxy | typeof Traefik) =>
  program ? undefined : `run .ci/servers/${name.toLowerCase()}`;

/** Two processes of a sink that store into one folder. */
class Replicas implements AsyncDisposable {
  readonly urls = freePorts(2).map((port) => `http://127.0.0.1:${port}`);
  readonly #folder = Deno.makeTempDirSync();
  readonly #running = new Map<string, Child>();

  get stored(): string[] {
    return Array.from(
      Deno.readDirSync(this.#folder),
      ({ name }) => Deno.readLinkSync(`${this.#folder}/${name}`),
    ).sort();
  }

  async start(urls = this.urls): Promise<void> {
    await Promise.all(urls.map((url) => {
      const child = new Child(sinkScript, new URL(url).host, this.#folder);
      this.#running.set(url, child);
      return child.line();
    }));
  }

  async kill(urls = this.urls): Promise<void> {
    for (const url of urls) {
      await this.#running.get(url)?.[Symbol.asyncDispose]();
      this.#running.delete(url);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    await Deno.remove(this.#folder, { recursive: true });
  }
}

/** Each router counts its own. */
async function failedCalls({ urls }: RouterCluster): Promise<bigint> {
  let sum = 0n;
  for (const url of urls) {
    await using admin = await AdminClient.connect(url);
    const pipeline = await admin.getPipeline("p");
    sum += pipeline?.status.stageStatuses.store?.errors ?? 0n;
  }
  return sum;
}

Deno.test("the replicas promise exactly_once in the words of the manual", () => {
  const page = Deno.readTextFileSync(`${root}docs/reference/services.md`);
  const [, promise] = /`(capacity: .+?)`/.exec(page)!;
  assertStringIncludes(Deno.readTextFileSync(sinkScript), promise!);
});

for (const Proxy of [HAProxy, Traefik]) {
  const test = testOrSkip.bind(undefined, missing(Proxy));

  test(`${Proxy.name}: each line is stored once while routes and processes come and go`, async (t) => {
    await using cluster = await RouterCluster.start();
    await using replicas = new Replicas();
    await replicas.start();
    await using front = new Proxy(cluster.urls);
    await using back = new Proxy(replicas.urls);
    await front.start();
    await front.addRoute();
    await back.start();
    await using split = await serveTransform(
      (record) => linesOf(record.text).map((text) => ({ ...record, text })),
      local,
    );
    await cluster.apply(
      `id: p
enabled: true
stages:
  - { id: shop, source: shop }
  - { id: lines, transform: { url: "${split.url}" } }
  - { id: store, sink: { url: "${back.url}" }, on_error: dead_letter, retry: { max_attempts: 3 } }
edges: [shop -> lines -> store]`,
      [front.url],
    );
    await using source = await SourceClient.connect(front.url, "shop");
    const orders: string[] = [];

    const push = () => {
      const texts = Array.from(
        { length: 10 },
        (_, at) => `order ${orders.length + at + 1}`,
      );
      orders.push(...texts);
      return source.push(texts.map((text) => ({ text })), {
        timeoutMs: 120_000,
      });
    };
    const assertAllStored = async () => {
      await using letters = await DeadLetterClient.connect(cluster.urls[0]!);
      const dead = await Array.fromAsync(letters.list({ pipelineId: "p" }));
      assertEquals(dead, []);
      assertEquals(replicas.stored, orders.flatMap(linesOf).sort());
    };
    /** Pushes during an outage, which lasts for more failed calls than a record has attempts. */
    const outlast = async (end: () => Promise<unknown>) => {
      const before = await failedCalls(cluster);
      const stored = replicas.stored;
      let isAcked = false;
      const pushed = push().finally(() => isAcked = true);
      pushed.catch(() => {});
      await until(async () =>
        isAcked || await failedCalls(cluster) >= before + 5n
      );
      assertEquals([isAcked, replicas.stored], [false, stored]);
      await end();
      await pushed;
      await assertAllStored();
    };
    const underLoad = async (work: () => Promise<void>) => {
      let isDone = false;
      await Promise.all([
        work().finally(() => isDone = true),
        until(async () => await push() && isDone, {
          progress: () => orders.length,
        }),
      ]);
      await push();
      await assertAllStored();
    };

    const step = async (name: string, work: () => Promise<void>) =>
      assert(await t.step(name, work), "the later steps need this one");

    await step("the sink gets its route late", async () => {
      await outlast(() => back.addRoute());
    });
    await step("a deploy removes the route", async () => {
      await back.removeRoute();
      await outlast(() => back.addRoute());
    });
    await step("the replicas restart in turn", () =>
      underLoad(async () => {
        for (const url of replicas.urls) {
          await replicas.kill([url]);
          await replicas.start([url]);
        }
      }));
    await step("both replicas are down", async () => {
      await replicas.kill();
      await outlast(() => replicas.start());
    });
    await step("the routers restart in turn", () =>
      underLoad(async () => {
        for (const node of cluster.nodes) await cluster.restart([node], {});
      }));
  });

  test(`${Proxy.name}: the records of a dead consumer go to the next one`, async () => {
    await using router = await EmbeddedRouter.start();
    await using proxy = new Proxy([router.url]);
    await proxy.start();
    await proxy.addRoute();
    await using admin = await AdminClient.connect(router.url);
    await admin.createPipeline(pulledLine());
    await using source = await SourceClient.connect(router.url, "numbers");
    await using cable = new TcpProxy(proxy.port);
    await using dead = await Consumer.connect(cable.url, {}, "dead");
    const pushed = source.push({ text: "order" });
    pushed.catch(() => {});
    assert(await dead.next());
    cable.cut();
    await using next = await Consumer.connect(proxy.url, {}, "next");
    let hasEnded = false;
    const pulled = next.next().finally(() => hasEnded = true);
    pulled.catch(() => {});
    await until(() => hasEnded);
    const batch = (await pulled)!;
    assertEquals(batch.records.map(textOf), ["order"]);
    await next.acknowledge(batch);
    await pushed;
  });
}

const test = testOrSkip.bind(undefined, missing(HAProxy));
const withShortTimeouts = advisedFor("HAProxy").filter((setting) =>
  !setting.startsWith("timeout")
);

test("HAProxy: a quiet watch needs the timeouts of the manual", async () => {
  await using router = await EmbeddedRouter.start();
  await using advised = new HAProxy([router.url]);
  await using impatient = new HAProxy([router.url], withShortTimeouts);
  await using stack = new AsyncDisposableStack();
  const watchBehind = async (proxy: HAProxy) => {
    await proxy.start();
    await proxy.addRoute();
    const client = stack.use(await RegistryClient.connect(proxy.url));
    // The owner's watch would go past the proxy.
    const anonymous = { metadata: { authorization: "None" } };
    return client.watchServices({}, anonymous)[Symbol.asyncIterator]();
  };
  const watch = await watchBehind(advised);
  const event = watch.next();
  const shortWatch = await watchBehind(impatient);
  await assertRejects(() => shortWatch.next(), ConveyorError);
  await using registry = await RegistryClient.connect(router.url);
  await registry.register({
    identity: { serviceId: "late", name: "late", serviceType: 3 },
  });
  assertEquals((await event).value.service.identity.serviceId, "late");
  await watch.return!();
});

test("HAProxy: a quiet source is no failure, even with short timeouts", async () => {
  await using router = await EmbeddedRouter.start();
  const stored: string[] = [];
  await using sink = await serveSink(
    ({ text }) => void stored.push(text),
    local,
  );
  let streams = 0;
  await using source = await serveSource(
    async function* ({ sourceId, signal }) {
      if (++streams === 3) {
        yield { id: { sourceId, sequenceNumber: 1n }, text: "order" };
      }
      await new Promise((end) => signal.onabort = end);
    },
    local,
  );
  await using proxy = new HAProxy([source.url], withShortTimeouts);
  await proxy.start();
  await proxy.addRoute();
  using stack = new DisposableStack();
  const warnings: string[] = [];
  stack.defer(onWarning((text) => warnings.push(text)));
  await router.apply(`id: p
enabled: true
stages:
  - { id: shop, source: { url: "${proxy.url}" } }
  - { id: store, sink: { url: "${sink.url}" } }
edges: [shop -> store]`);
  await until(() => stored.length > 0);
  assertEquals([stored, warnings], [["order"], []]);
});
