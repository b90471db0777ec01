/**
 * Goal: services, watchers and routers work behind a proxy, without a dead letter or a warning.
 * Method: nginx has its default limit of 1 MiB, and a read timeout that is short enough for a test. Its
 * error log shows that it has reset streams.
 */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { RouterServer } from "@conveyor/grpc";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { CoordinatorClient } from "../../../clients/coordinator_client.ts";
import { DeadLetterClient } from "../../../clients/dead_letter_client.ts";
import { RegistryClient } from "../../../clients/registry_client.ts";
import { SinkClient } from "../../../clients/sink_client.ts";
import { SourceClient } from "../../../clients/source_client.ts";
import { TailClient } from "../../../clients/tail_client.ts";
import { TransformClient } from "../../../clients/transform_client.ts";
import {
  Code,
  ConveyorError,
  UnansweredError,
} from "../../../lib/base/errors.ts";
import { onWarning } from "../../../lib/base/log.ts";
import {
  type ConnectorOptions,
  serveSink,
  serveSource,
  serveTransform,
} from "../../../lib/sdk/mod.ts";
import type { Transport } from "../../../lib/core/net/transport.ts";
import type { ListDeadLettersRequest } from "../../../proto/messages/dead_letters.ts";
import { EventType } from "../../../proto/messages/registry.ts";
import { EventType as AssignmentEvent } from "../../../proto/messages/sidecar.ts";
import { Nginx, nginxMissing } from "../../fixtures/net/nginx.ts";
import { freePort, freePorts } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { lineAs } from "../../fixtures/routers/router_setup.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { recordOf } from "../../fixtures/services/transform_server.ts";
import { until } from "../../fixtures/time/until.ts";

const test = testOrSkip.bind(undefined, nginxMissing());
const impatient = "grpc_read_timeout 700ms;";
const pipeline =
  "{ id: p, enabled: true, stages: [{ id: shop, source: shop }, { id: store, sink: store }], edges: [shop -> store] }";

const before = (address: string, more = "") =>
  Nginx.start(
    `${more} location / { grpc_pass grpc://${
      address.replace("http://", "")
    }; }`,
  );
const timeouts = (nginx: Nginx, count: number) =>
  until(async () => await nginx.errors("timed out") >= count);
const upTo = (count: number) =>
  Array.from({ length: count }, (_, at) => BigInt(at + 1));

function warnings(): string[] & Disposable {
  const texts: string[] = [];
  const stop = onWarning((text) => texts.push(text));
  return Object.assign(texts, { [Symbol.dispose]: stop });
}

/** A service that listens on `port`, and registers the port of nginx. */
function behind(
  nginx: Nginx,
  port: number,
  { register, ...options }: ConnectorOptions,
): ConnectorOptions {
  return {
    ...options,
    address: `127.0.0.1:${port}`,
    register: { ...register!, port: Number(new URL(nginx.url).port) },
  };
}

test("heartbeats, a watch and a tail outlast the idle timeouts of nginx", async () => {
  await using router = await EmbeddedRouter.start();
  await using nginx = await before(router.url, impatient);
  await router.apply(pipeline);
  using warned = warnings();
  const { register, ...options } = registered(nginx.url, "store");
  await using _sink = await serveSink(() => {}, {
    ...options,
    register: { ...register!, heartbeatIntervalMs: 1_500 },
  });
  await using registry = await RegistryClient.connect(nginx.url);
  const { registrationId } = await registry.register({
    identity: { serviceId: "other", name: "other", serviceType: 3 },
  });
  // The owner's watch would go past the proxy.
  const anonymous = { metadata: { authorization: "None" } };
  const watch = registry.watchServices({}, anonymous)[Symbol.asyncIterator]();
  const event = async () => {
    const { eventType, service } = (await watch.next()).value;
    return `${EventType[eventType]} ${service.identity.serviceId}`;
  };
  assertEquals(
    [await event(), await event()],
    ["Added other", "Added store-1"],
  );
  await using tails = await TailClient.connect(nginx.url);
  const tailed = (async () => {
    for await (
      const { records } of tails.tail({ pipelineId: "p", stageId: "store" })
    ) {
      if (records.length > 0) return;
    }
  })();
  // Nobody reads the watch, so it is not open when the service leaves.
  await timeouts(nginx, 8);
  await registry.deregister("other", registrationId);
  assertEquals(await event(), "Removed other");
  await watch.return!();
  await using source = await SourceClient.connect(nginx.url, "shop");
  let isTailed = false;
  await Promise.all([
    tailed.then(() => isTailed = true),
    until(async () => await source.push([{}]) && isTailed),
  ]);
  assertEquals([...warned], []);
});

test("a watch of assignments goes on with what has changed during a reset", async () => {
  await using router = await EmbeddedRouter.start();
  await using nginx = await before(router.url, "grpc_read_timeout 300ms;");
  await using direct = await CoordinatorClient.connect(router.url);
  await direct.register({
    sidecarId: "s",
    sidecarEndpoint: "http://127.0.0.1:1",
    heartbeatInterval: { seconds: 60n },
    localServices: ["numbers", "store"].map((serviceName) => ({
      serviceName,
      localEndpoint: "http://127.0.0.1:1",
    })),
  });
  await using admin = await AdminClient.connect(router.url);
  const named = (id: string) => lineAs(id, "store");
  for (const id of ["a", "b", "c"]) await admin.createPipeline(named(id));
  const assigned = async () =>
    (await direct.heartbeat({ sidecarId: "s" })).versions;
  await until(async () => "c" in await assigned());
  await using coordinator = await CoordinatorClient.connect(nginx.url);
  const watch = coordinator.watchAssignments("s")[Symbol.asyncIterator]();
  const events = (length: number) =>
    Array.fromAsync({ length }, async () => {
      const { eventType, assignment } = (await watch.next()).value;
      const { pipelineId, stages } = assignment;
      return `${AssignmentEvent[eventType]} ${pipelineId} ${stages.length}`;
    });
  await events(3);
  // Nobody reads the watch, so it is not open during the changes.
  await timeouts(nginx, await nginx.errors("timed out") + 1);
  await admin.disablePipeline("b", false, { leave: true });
  await admin.updatePipeline("c", { ...named("c"), description: "new" });
  await admin.createPipeline(named("d"));
  await until(async () => "d" in await assigned());
  assertEquals(await events(3), ["Revoked b 2", "Updated c 2", "Assigned d 2"]);
  await watch.return!();
});

Deno.test("a list of dead letters goes on behind its last entry after each reset", async () => {
  const ids = ["a", "b", "c", "d", "e", "f", "g", "h"];
  const letters = new DeadLetterClient({
    async *stream(_: unknown, requests: AsyncIterable<ListDeadLettersRequest>) {
      for await (const { pageToken } of requests) {
        const rest = ids.filter((id) => id > pageToken);
        yield* rest.slice(0, 3).map((deadLetterId) => ({ deadLetterId }));
        if (rest.length <= 3) return;
        throw new UnansweredError("proxy", Code.Unavailable, "reset");
      }
    },
  } as unknown as Transport);
  const listed = (options = {}) =>
    Array.fromAsync(letters.list({}, options), (it) => it.deadLetterId);
  assertEquals(await listed(), ids);
  assertEquals(await listed({ pageSize: 3, pageToken: "a" }), ids.slice(1, 4));
});

test("the pull of an idle source behind nginx is opened again", async () => {
  await using router = await EmbeddedRouter.start();
  const port = freePort(), stored: bigint[] = [];
  await using nginx = await before(`127.0.0.1:${port}`, impatient);
  await using _sink = await serveSink(
    ({ id }) => void stored.push(id!.sequenceNumber),
    registered(router.url, "store"),
  );
  let last = 0n;
  await using _source = await serveSource(
    async function* ({ sourceId, positions, signal }) {
      for (let n = positions.get(0) ?? 1n; n <= last; n++) {
        yield { id: { sourceId, sequenceNumber: n } };
      }
      await new Promise((end) => signal.onabort = end);
    },
    behind(nginx, port, registered(router.url, "shop")),
  );
  using warned = warnings();
  await router.apply(pipeline);
  for (const count of [1, 3]) {
    await timeouts(nginx, count);
    last++;
    await until(() => stored.includes(last));
  }
  assertEquals([stored, [...warned]], [[1n, 2n], []]);
});

test("a sink behind nginx gets large batches in parts, also across its restart", async () => {
  await using router = await EmbeddedRouter.start();
  const port = freePort(), stored: bigint[] = [];
  await using nginx = await before(`127.0.0.1:${port}`);
  await using registry = await RegistryClient.connect(router.url);
  await registry.register({
    identity: { serviceId: "store-1", name: "store", serviceType: 3 },
    endpoint: { host: "127.0.0.1", port: Number(new URL(nginx.url).port) },
    heartbeatInterval: { seconds: 60n },
  });
  await router.apply(
    pipeline.replace(
      "sink: store",
      "sink: store, batch: { max_bytes: 8000000 }, on_error: dead_letter",
    ),
  );
  await using source = await SourceClient.connect(router.url, "shop");
  const pushed = source.push(
    upTo(40).map((sequenceNumber) => ({
      id: { sequenceNumber },
      payload: new Uint8Array(sequenceNumber === 20n ? 1_500_000 : 300_000),
    })),
  );
  await until(async () => await nginx.errors("Connection refused") >= 5);
  await using _sink = await serveSink(
    ({ id }) => void stored.push(id!.sequenceNumber),
    { address: `127.0.0.1:${port}` },
  );
  await pushed;
  assertEquals(stored, upTo(40).filter((n) => n !== 20n));
  await using letters = await DeadLetterClient.connect(router.url);
  const [letter, ...others] = await Array.fromAsync(
    letters.list({ pipelineId: "p" }),
  );
  assertEquals(others, []);
  assertMatch(
    Deno.inspect(letter, { strAbbreviateSize: 500 }),
    /413.*client_max_body_size/,
  );
});

test("a stage finds nginx's limit with one refused batch, and stays below it", async () => {
  await using router = await EmbeddedRouter.start();
  const stored: bigint[] = [];
  await using sink = await serveSink(
    ({ id }) => void stored.push(id!.sequenceNumber),
    { address: "127.0.0.1:0" },
  );
  await using nginx = await before(sink.address);
  await router.apply(
    pipeline.replace("sink: store", `sink: { url: "${nginx.url}" }`),
  );
  using warned = warnings();
  await using source = await SourceClient.connect(router.url, "shop");
  const payload = new Uint8Array(3_000);
  await source.push(
    upTo(2_000).map((sequenceNumber) => ({ id: { sequenceNumber }, payload })),
  );
  assertEquals(stored, upTo(2_000));
  assertEquals([await nginx.errors("too large"), [...warned]], [1, []]);
});

test("the streams of a transform's client and a sink's client carry more than nginx allows one", async () => {
  const address = "127.0.0.1:0";
  /** The producer fills one buffer again and again. */
  function* records(bytes: number) {
    const payload = new Uint8Array(bytes);
    for (const n of upTo(40)) yield recordOf(n, payload.fill(Number(n)));
  }
  await using transform = await serveTransform((record) => record, { address });
  await using first = await before(transform.address);
  await using client = await TransformClient.connect(first.url, "t");
  const results = await Array.fromAsync(client.processStream(records(100_000)));
  assertEquals(
    results.map(({ outputRecords }) => BigInt(outputRecords[0]!.payload[0]!)),
    upTo(40),
  );
  await assertRejects(
    () => Array.fromAsync(client.processStream(records(1_500_000))),
    ConveyorError,
    "a proxy may allow fewer",
  );

  // Like a transaction, the sink loses what the stream has not committed.
  const durable = new Set<bigint>();
  let held: bigint[] = [], stream: AbortSignal | undefined;
  await using sink = await serveSink(
    {
      write: ({ payload }, { signal }) => {
        if (signal !== stream) [held, stream] = [[], signal];
        held.push(BigInt(payload[0]!));
      },
      flush: () => {
        for (const n of held.splice(0)) durable.add(n);
        return Promise.resolve(0n);
      },
    },
    { address },
  );
  await using second = await before(sink.address);
  await using writer = await SinkClient.connect(second.url, "s");
  const written = await Array.fromAsync(
    writer.writeStream(records(100_000), { write: { requireAck: false } }),
  );
  assertEquals(
    written.map(({ recordId }) => recordId?.sequenceNumber),
    upTo(40),
  );
  assertEquals([...durable], upTo(40));
});

test("routers that reach each other through nginx lose no peer", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const ports = freePorts(2), proxies: Nginx[] = [];
  for (const port of ports) {
    proxies.push(stack.use(await before(`127.0.0.1:${port}`, impatient)));
  }
  const peers = Object.fromEntries(
    proxies.map(({ url }, at) => [at + 1, new URL(url).host]),
  );
  const [started] = await Promise.all(
    ports.map((port, at) =>
      stack.use(
        new RouterServer({
          nodeId: at + 1,
          grpcAddr: "127.0.0.1:0",
          raftAddr: `127.0.0.1:${port}`,
          httpAddr: "",
          dataDir: `${folder}/${at + 1}`,
          peers,
        }),
      ).start()
    ),
  );
  await using registry = await RegistryClient.connect(
    `http://${started!.grpc}`,
  );
  const register = (name: string) =>
    registry.register({ identity: { serviceId: name, name, serviceType: 3 } });
  await register("a");
  using warned = warnings();
  // A peer answers only once on a stream, so nginx takes each stream for idle.
  await timeouts(proxies[0]!, await proxies[0]!.errors("timed out") + 2);
  await register("b");
  assertEquals([(await registry.listServices()).length, [...warned]], [2, []]);
});
