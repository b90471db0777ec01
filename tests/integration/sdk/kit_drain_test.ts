/**
 * Goal: a service of the kit finishes its work for as long as `drainTimeoutMs` says, and `finished` comes
 * after the last call of its functions.
 * Method: a function waits for the test. The test closes the service meanwhile, and lets the function go on
 * only after the step at which the work used to be cut.
 */
import { assertEquals } from "@std/assert";
import { RegistryClient } from "../../../clients/registry_client.ts";
import { SinkClient } from "../../../clients/sink_client.ts";
import { SourceClient } from "../../../clients/source_client.ts";
import { TransformClient } from "../../../clients/transform_client.ts";
import { onWarning } from "../../../lib/base/log.ts";
import {
  serveLookup,
  serveSink,
  serveSource,
  serveTransform,
} from "../../../lib/sdk/mod.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { recordOf } from "../../fixtures/services/transform_server.ts";
import { until } from "../../fixtures/time/until.ts";

/** A function that ends when the test says so. */
class SlowWork {
  readonly events: string[] = [];
  readonly #gate = Promise.withResolvers<void>();
  readonly end = this.#gate.resolve;

  async run(signal: AbortSignal): Promise<void> {
    const onAbort = () => this.events.push("aborted");
    signal.addEventListener("abort", onAbort);
    this.events.push("begins");
    await this.#gate.promise;
    signal.removeEventListener("abort", onAbort);
    this.events.push("ends");
  }

  has(event: string): Promise<void> {
    return until(() => this.events.includes(event));
  }
}

const pipeline = (...stages: string[]) =>
  `{ id: p, enabled: true, stages: [{ id: shop, source: shop }, ${
    stages.map((kind) => `{ id: ${kind}, ${kind}: ${kind} }`)
  }], edges: [shop -> ${stages.join(" -> ")}] }`;

const lasts = (ms: number) => {
  const endMs = performance.now() + ms;
  return until(() => performance.now() >= endMs);
};

Deno.test("sinks, transforms and lookups work for most of their drain timeout, and keep their lease", async () => {
  const warnings: string[] = [];
  // The routers close after the check, because their own drain of 1 ms can give a warning.
  await using stack = new AsyncDisposableStack();
  stack.defer(onWarning((text) => warnings.push(text)));
  await Promise.all(["sink", "transform", "lookup"].map(async (kind) => {
    const router = stack.use(await EmbeddedRouter.start());
    const work = new SlowWork();
    const options = { ...registered(router.url, kind), drainTimeoutMs: 6_000 };
    const stored: bigint[] = [];
    await using sink = await serveSink(async ({ id }, { signal }) => {
      if (kind === "sink") await work.run(signal);
      stored.push(id!.sequenceNumber);
    }, kind === "sink" ? options : registered(router.url, "sink"));
    await using service = kind === "sink"
      ? sink
      : kind === "lookup"
      ? await serveLookup(
        (_, __, signal) => work.run(signal).then(() => ({})),
        options,
      )
      : await serveTransform(
        (record, { signal }) => work.run(signal).then(() => record),
        options,
      );
    await router.apply(pipeline(...new Set([kind, "sink"])));
    await using source = await SourceClient.connect(router.url, "shop");
    const pushed = source.push([{ id: { sequenceNumber: 1n } }]);
    await work.has("begins");
    void service.close();
    await lasts(3_500);
    work.end();
    await service.finished;
    assertEquals(work.events, ["begins", "ends"]);
    assertEquals([(await pushed)[0]!.error, stored], ["", [1n]]);
    await using registry = await RegistryClient.connect(router.url);
    const left = await registry.listServices({ includeUnhealthy: true });
    assertEquals(left.length, kind === "sink" ? 0 : 1);
  }));
  assertEquals(warnings, []);
});

Deno.test("a router finishes its call to a service that has deregistered elsewhere", async () => {
  await using router = await EmbeddedRouter.start();
  const work = new SlowWork();
  await using sink = await serveSink((_, { signal }) => work.run(signal), {
    address: "127.0.0.1:0",
  });
  await using registry = await RegistryClient.connect(router.url);
  const { registrationId } = await registry.register({
    identity: { serviceId: "sink-1", name: "sink", serviceType: 3 },
    endpoint: { host: "127.0.0.1", port: Number(sink.address.split(":")[1]) },
  });
  await router.apply(pipeline("sink"));
  await using source = await SourceClient.connect(router.url, "shop");
  const pushed = source.push([{ id: { sequenceNumber: 1n } }]);
  await work.has("begins");
  // The router that drains a service does not count the calls of others.
  await registry.deregister("sink-1", registrationId);
  await router.stage("p", "sink");
  work.end();
  assertEquals(work.events.includes("aborted"), false);
  assertEquals((await pushed)[0]!.error, "");
});

for (const kind of ["that goes on", "at its end", "at an address"]) {
  const ends = kind !== "that goes on", hasUrl = kind === "at an address";
  Deno.test(`a source ${kind} gets its last acks before \`finished\``, async () => {
    await using router = await EmbeddedRouter.start();
    const work = new SlowWork();
    await using _sink = await serveSink(
      (_, { signal }) => work.run(signal),
      registered(router.url, "sink"),
    );
    await using source = await serveSource({
      pull: async function* ({ sourceId, signal, positions }) {
        if (!positions.has(0)) yield { id: { sourceId, sequenceNumber: 1n } };
        if (!ends) await new Promise((end) => signal.onabort = end);
      },
      acknowledge: () => void work.events.push("acked"),
    }, hasUrl ? { address: "127.0.0.1:0" } : registered(router.url, "shop"));
    const selector = hasUrl ? `{ url: "http://${source.address}" }` : "shop";
    await router.apply(
      pipeline("sink").replace("source: shop", `source: ${selector}`),
    );
    await work.has("begins");
    void source.close();
    await lasts(600);
    work.end();
    await source.finished;
    assertEquals(work.events, ["begins", "ends", "acked"]);
  });
}

Deno.test("`finished` waits for a write whose caller has left, and for the flush after it", async () => {
  const work = new SlowWork();
  const sink = await serveSink(
    {
      write: (_, { signal }) => work.run(signal),
      flush: () => Promise.resolve(BigInt(work.events.push("flushed"))),
    },
    { address: "127.0.0.1:0", drainTimeoutMs: 1 },
  );
  const client = await SinkClient.connect(`http://${sink.address}`, "s");
  const written = client.writeStream([recordOf(1n)]).next().catch(() => {});
  await work.has("begins");
  await client.close();
  await written;
  await sink.close();
  setImmediate(work.end);
  await sink.finished;
  assertEquals(work.events, ["begins", "aborted", "ends", "flushed"]);
});

Deno.test("`finished` waits for a transform that outlives its stream", async () => {
  const work = new SlowWork();
  const server = await serveTransform(
    (record, { signal }) => work.run(signal).then(() => record),
    { address: "127.0.0.1:0", drainTimeoutMs: 1 },
  );
  await using client = await TransformClient.connect(
    `http://${server.address}`,
    "t",
  );
  const result = client.processStream([recordOf(1n)]).next().catch(() => {});
  await work.has("begins");
  await server.close();
  setImmediate(work.end);
  await server.finished;
  assertEquals(work.events, ["begins", "aborted", "ends"]);
  await result;
});
