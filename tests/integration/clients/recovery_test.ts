/**
 * A failed call fails only its caller, and each client works again when the cause has ended. The
 * reconnect timer of grpc-js outlives its channel, so this file has no leak checks.
 */
import { assert, assertEquals, assertRejects } from "@std/assert";
import {
  AdminClient,
  BackupClient,
  type CallOptions,
  CheckpointClient,
  ClusterClient,
  Code,
  type ConnectOptions,
  CoordinatorClient,
  DeadLetterClient,
  LookupClient,
  RegistryClient,
  SinkClient,
  TransformClient,
} from "@conveyor/grpc";
import {
  serveLookup,
  serveSink,
  serveTransform,
} from "@conveyor/grpc/connector";
import { RouterChannel } from "../../../clients/router_channel.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { tokenOf, tokensFor } from "../../fixtures/net/role_tokens.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { RouterSetup } from "../../fixtures/routers/router_setup.ts";

const unchecked = { sanitizeOps: false, sanitizeResources: false };
const local = { address: "127.0.0.1:0", signals: false };
const records = [{ id: { sourceId: "s", sequenceNumber: 1n }, text: "a" }];
const once = { retry: { maxAttempts: 1 } };
const patient = { retry: { maxAttempts: 20 } };

function proxyTo(url: string): TcpProxy {
  return new TcpProxy(Number(new URL(url).port));
}

/** Lets one client fail in each way. After each failure, its next call must succeed. */
async function recovers<C extends AsyncDisposable>(
  server: { readonly url: string; readonly checksTokens?: boolean },
  connect: (url: string, options: ConnectOptions) => Promise<C>,
  call: (client: C, options?: CallOptions) => Promise<unknown>,
): Promise<void> {
  const good = () => tokenOf("operator");
  let token = good;
  await using proxy = proxyTo(server.url);
  const connecting = new AbortController();
  await using client = await connect(proxy.url, {
    bearerToken: () => token(),
    signal: connecting.signal,
    reconnectBackoffMs: 10,
  });
  connecting.abort();

  proxy.hold();
  const bystander = call(client, once);
  await rejection(call(client, { timeoutMs: 20 }), Code.DeadlineExceeded);
  const signal = AbortSignal.timeout(20);
  await rejection(call(client, { signal }), Code.Canceled);
  const metadata = { "no name": "x" };
  await rejection(call(client, { metadata }), Code.InvalidArgument);
  proxy.release();
  await bystander;

  const unreadable = () => Deno.readTextFileSync("missing.token");
  const wrong = server.checksTokens ? [() => "x"] : [];
  for (token of [unreadable, () => "", ...wrong]) {
    await assertRejects(() => call(client), Error);
    token = good;
    await call(client, once);
  }

  proxy.kill();
  await rejection(call(client, once), Code.Unavailable);
  const retried = call(client, patient);
  proxy.restart();
  await retried;
}

Deno.test("each client of a router recovers", unchecked, async () => {
  await using setup = await RouterSetup.start({
    access: { tokens: tokensFor(), nodeToken: tokenOf("node") },
  });
  const router = { url: setup.url, checksTokens: true };
  await recovers(router, AdminClient.connect, (c, o) => c.metrics([], o));
  await recovers(router, BackupClient.connect, (c, o) => c.list(o));
  await recovers(router, ClusterClient.connect, (c, o) => c.status(o));
  await recovers(
    router,
    DeadLetterClient.connect,
    (c, o) => c.stats({}, o),
  );
  await recovers(
    router,
    RegistryClient.connect,
    (c, o) => c.listServices({}, o),
  );
  await recovers(
    router,
    CheckpointClient.connect,
    (c, o) => c.groupOffsets("g", o),
  );
  await recovers(
    router,
    CoordinatorClient.connect,
    (c, o) => c.heartbeat({ sidecarId: "s" }, o),
  );
});

Deno.test("each client of a service recovers", unchecked, async () => {
  await using sink = await serveSink(() => {}, local);
  await recovers(
    sink,
    (url, options) => SinkClient.connect(url, "s", options),
    (client, options) => client.writeBatch({ records }, {}, options),
  );
  await using transform = await serveTransform((record) => record, local);
  await recovers(
    transform,
    (url, options) => TransformClient.connect(url, "t", options),
    (client, options) => client.processBatch({ records }, {}, options),
  );
  await using lookup = await serveLookup(() => null, local);
  await recovers(
    lookup,
    (url, options) => LookupClient.connect(url, "l", options),
    (client, options) => client.batchLookup(records, [], options),
  );
});

Deno.test("a failed stream leaves the client's other stream open", async () => {
  await using service = await serveTransform((record) => record, local);
  await using client = await TransformClient.connect(service.url, "t");
  const run = (...args: Parameters<TransformClient["processStream"]>) =>
    Array.fromAsync(client.processStream(...args));
  async function* endless() {
    yield* records;
    await new Promise(() => {});
  }
  async function* aroundFailures() {
    yield* records;
    await rejection(run([{ text: "no id" }]), Code.InvalidArgument);
    await rejection(run(endless(), { timeoutMs: 20 }), Code.DeadlineExceeded);
    const signal = AbortSignal.timeout(20);
    await rejection(run(endless(), { signal }), Code.Canceled);
    yield { id: { sourceId: "s", sequenceNumber: 2n }, text: "b" };
  }
  const results = await run(aroundFailures());
  assertEquals(results.map((it) => it.outputRecords[0]?.text), ["a", "b"]);
});

Deno.test(
  "a client recovers if its certificate file was missing when it first dialled a router",
  unchecked,
  async () => {
    const read = (name: string) =>
      Deno.readTextFileSync(
        new URL(`../../fixtures/net/tls/${name}`, import.meta.url),
      );
    await using setup = await RouterSetup.start({
      grpc: { tls: { cert: read("server.pem"), key: read("server.key") } },
    });
    const url = setup.url.replace("http:", "https:");
    const tls = { caFile: `${setup.dataDir}/ca.pem`, serverName: "localhost" };
    await using admin = new AdminClient(RouterChannel.open(url, { tls }));
    await rejection(admin.listPipelines(), Code.InvalidArgument);
    await Deno.writeTextFile(tls.caFile, read("ca.pem"));
    assertEquals(await admin.listPipelines(), []);
  },
);

Deno.test(
  "the connection's timeout and its pings each end a call to a silent router",
  unchecked,
  async () => {
    await using setup = await RouterSetup.start();
    await using proxy = proxyTo(setup.url);
    await using hasty = await AdminClient.connect(proxy.url, { timeoutMs: 50 });
    await using pinging = await AdminClient.connect(proxy.url, {
      ...once,
      keepaliveTimeMs: 50,
      keepaliveTimeoutMs: 1_000,
    });
    proxy.freeze();
    // With the defaults, this signal would cancel both calls.
    const signal = AbortSignal.timeout(8_000);
    await rejection(hasty.metrics([], { signal }), Code.DeadlineExceeded);
    await rejection(pinging.metrics([], { signal }), Code.Unavailable);
    assert(await pinging.clusterStatus(patient));
  },
);
