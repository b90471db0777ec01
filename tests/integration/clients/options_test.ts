/** The options of the clients that no test of a feature sends to a real router or service. */
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { assertEquals, assertGreater } from "@std/assert";
import {
  AdminClient,
  Code,
  CoordinatorClient,
  DeadLetterClient,
  RegistryClient,
  ServiceType,
  SinkClient,
  TransformClient,
} from "@conveyor/grpc";
import { serveSink, serveTransform } from "@conveyor/grpc/connector";
import { HistoryClient } from "../../../clients/history_client.ts";
import { adminService } from "../../../proto/services.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { http2 } from "../../fixtures/net/guarded_http2.ts";
import { served } from "../../fixtures/net/served.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import {
  line,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";

const local = { address: "127.0.0.1:0", signals: false };
const records = [{ id: { sourceId: "s", sequenceNumber: 1n }, text: "a" }];

Deno.test("a stream sends its config to a transform, and its write options to a sink", async () => {
  const seen: unknown[] = [];
  await using transform = await serveTransform((record, { config }) => {
    seen.push(config.unit);
    return record;
  }, local);
  await using sink = await serveSink((_record, { options }) => {
    seen.push(options?.requireAck);
  }, local);
  await using transforms = await TransformClient.connect(transform.url, "t");
  await using sinks = await SinkClient.connect(sink.url, "s");
  const config = { unit: "kg" };
  const write = { requireAck: false };
  await Array.fromAsync(transforms.processStream(records, { config }));
  await Array.fromAsync(sinks.writeStream(records));
  await Array.fromAsync(sinks.writeStream(records, { write }));
  await sinks.writeBatch({ records }, write);
  assertEquals(seen, ["kg", true, false, false]);
});

Deno.test("a proxy sees the authority and the metadata of a router's client", async () => {
  const seen: unknown[] = [];
  await using proxy = http2.createServer(({ headers }, response) => {
    seen.push(headers[":authority"], headers.team, headers.job);
    response.writeHead(403).end();
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const { port } = proxy.address() as AddressInfo;
  await using admin = await AdminClient.connect(`http://127.0.0.1:${port}`, {
    authority: "router.test",
    metadata: { team: "shop" },
  });
  const call = admin.clusterStatus({ metadata: { job: "7" } });
  await rejection(call, Code.PermissionDenied);
  assertEquals(seen, ["router.test", "shop", "7"]);
});

Deno.test("a reset moves only the named partition", async () => {
  await using setup = await RouterSetup.start();
  await (await setup.admin()).createPipeline(line("store"));
  const checkpoints = await setup.checkpoints();
  for (const at of [0, 1, 2]) await checkpoints.commitOffset("numbers", at, 9n);
  await checkpoints.resetOffset("numbers", 4n, { partition: 0 });
  await checkpoints.resetToStart("numbers", { partition: 1 });
  const positions = await checkpoints.resumePositions("numbers");
  assertEquals([0, 1, 2].map((at) => positions.get(at) ?? 0n), [4n, 0n, 10n]);
  const { sourceOffsets } = await checkpoints.pipelineCheckpoints("line");
  assertEquals(Object.keys(sourceOffsets), ["numbers"]);
});

Deno.test("skipRefused() lifts only the hold of the named partition", async () => {
  await using setup = await RouterSetup.start();
  const checkpoints = await setup.checkpoints();
  const hold = { first: 5n, last: 6n };
  for (const [at, offset] of [4n, undefined].entries()) {
    await checkpoints.commitPosition("s", at, { offset, hold, epoch: 0 });
  }
  const skipped = await checkpoints.skipRefused("s", { partition: 0 });
  assertEquals(skipped, new Map([[0, hold]]));
  const positions = await checkpoints.committedPositions("s");
  assertEquals([0, 1].map((at) => positions.get(at)?.hold), [undefined, hold]);
});

Deno.test("a router looks only at the named metric, stage or node", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  const names = Object.keys(await admin.metrics()).slice(0, 1);
  assertEquals(Object.keys(await admin.metrics(names)), [names[0]]);
  await admin.createPipeline(line("store"));
  assertEquals(await admin.acceptGaps("line", "numbers"), {});
  await rejection(admin.acceptGaps("line", "other"), Code.InvalidArgument);
  await using letters = await DeadLetterClient.connect(setup.url);
  const letter = { pipelineId: "line", stageId: "store", record: records[0] };
  await letters.keep([letter]);
  const { deadLetterId } = (await Array.fromAsync(letters.list()))[0]!;
  const { record } = await letters.get(deadLetterId, { nodeId: 1n });
  assertEquals(record?.text, "a");
  await rejection(letters.get(deadLetterId, { nodeId: 2n }), Code.NotFound);
});

Deno.test("a watch of assignments ends when its registration is replaced or removed", async () => {
  await using setup = await RouterSetup.start();
  await using coordinator = await CoordinatorClient.connect(setup.url);
  await using endpoint = await serveSink(() => {}, local);
  const register = () =>
    coordinator.register({ sidecarId: "s", sidecarEndpoint: endpoint.url });
  const watch = ({ registrationId }: { registrationId: string }) =>
    Array.fromAsync(coordinator.watchAssignments("s", { registrationId }));
  const replaced = rejection(watch(await register()), Code.FailedPrecondition);
  const second = await register();
  await replaced;
  const removed = rejection(watch(second), Code.NotFound);
  await coordinator.deregister("s", second.registrationId, true);
  const { acknowledged } = await coordinator.heartbeat({ sidecarId: "s" });
  assertEquals(acknowledged, true);
  await coordinator.deregister("s", second.registrationId);
  await removed;
});

Deno.test("a graceful deregistration counts the records that outlast its drain timeout", async () => {
  await using setup = await RouterSetup.start();
  const arrived = Promise.withResolvers<void>();
  const released = Promise.withResolvers<void>();
  const sink = setup.ownDialed(
    await serveSink(() => {
      arrived.resolve();
      return released.promise;
    }, local),
  );
  await using registry = await RegistryClient.connect(setup.url);
  const { registrationId } = await registry.register({
    identity: {
      serviceId: "slow",
      name: "store",
      serviceType: ServiceType.Sink,
    },
    endpoint: { host: "127.0.0.1", port: Number(new URL(sink.url).port) },
  });
  await (await setup.admin()).createPipeline(line("store"));
  const pushed = (await setup.source()).push(numbers(1));
  await arrived.promise;
  const options = { graceful: true, drainTimeoutMs: 50, timeoutMs: 8_000 };
  assertEquals(await registry.deregister("slow", registrationId, options), 1n);
  released.resolve();
  await setup.store();
  await pushed;
});

Deno.test("each call of a restore obeys the caller's signal", async () => {
  await using setup = await RouterSetup.start();
  await (await setup.admin()).createPipeline(line("store"));
  await using proxy = new TcpProxy(Number(new URL(setup.url).port));
  await using history = await HistoryClient.connect(proxy.url, {
    retry: { maxAttempts: 1 },
  });
  const version = await history.version("line", 1n);
  proxy.hold();
  const signal = AbortSignal.abort();
  await rejection(history.restore("line", version, { signal }), Code.Canceled);
  proxy.release();
});

Deno.test("a call with a single attempt gets the whole timeout of its connection", async () => {
  await using router = await served(adminService, {
    getMetrics: (_request, { timeLeftMs = 0 }) => ({ metrics: { timeLeftMs } }),
  });
  await using admin = await AdminClient.connect(router.url, {
    timeoutMs: 120_000,
    retry: { maxAttempts: 1 },
  });
  assertGreater((await admin.metrics()).timeLeftMs, 60_000);
});
