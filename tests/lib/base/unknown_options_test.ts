import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { serveSink } from "../../../lib/sdk/mod.ts";
import {
  AdminClient,
  Code,
  ConveyorError,
  DeadLetterClient,
  RouterServer,
  runOnce,
  Sidecar,
  SinkClient,
  SourceClient,
} from "../../../mod.ts";

const at = { address: "127.0.0.1:0", signals: false };
const nowhere = "http://127.0.0.1:1";

/** Each row has a call with one unknown option, that name, and the advised name. */
async function assertRefused(rows) {
  for (const [work, ...names] of rows) {
    const error = await assertRejects(async () => await work(), ConveyorError);
    assertEquals(error.code, Code.InvalidArgument, error.message);
    assertEquals([
      error.details[0].field,
      /mean "(\w+)"/.exec(error.message)?.[1],
    ], names);
    assertEquals(error.message.includes("secret"), false);
  }
}

Deno.test("a router refuses an unknown option, and names the right one", async () => {
  const router = (options) => () => new RouterServer(options);
  await assertRefused([
    [router({ grpc_addr: "127.0.0.1:0" }), "grpc_addr", "grpcAddr"],
    [
      router({ settings: { DRAIN_TIMEOUT_MS: 1 } }),
      "DRAIN_TIMEOUT_MS",
      "drainTimeoutMs",
    ],
    [
      router({ settings: { access: { node_token: "secret" } } }),
      "node_token",
      "nodeToken",
    ],
    [
      router({ settings: { flow: { bufferBytes: 1 } } }),
      "bufferBytes",
      "bufferBytesMax",
    ],
  ]);
  assertThrows(
    router({ colour: "red" }),
    ConveyorError,
    "Its options are nodeId",
  );
  await router({ unset: undefined })().close();
});

Deno.test("a sidecar and runOnce refuse an unknown option", async () => {
  const sidecar = (options) => () =>
    new Sidecar({
      sidecarId: "a",
      routers: nowhere,
      grpcAddr: at.address,
      ...options,
    });
  await assertRefused([
    [sidecar({ pod_name: "a" }), "pod_name", "podName"],
    [
      sidecar({ services: [{ name: "b", type: "source", group: "c" }] }),
      "group",
      "groupId",
    ],
    [
      sidecar({ settings: { connect: { tls: { ca_file: "a" } } } }),
      "ca_file",
      "caFile",
    ],
    [() => runOnce("", { datadir: "a" }), "datadir", "dataDir"],
  ]);
});

Deno.test("the kit refuses an unknown option before it listens, and leaves the state of handlers alone", async () => {
  const sink = { held: [], write() {} };
  // A service that tried to listen would fail for this address.
  await using taken = await serveSink(sink, at);
  const service = { serviceId: "a", name: "a" };
  const serve = (options) => () =>
    serveSink(sink, { ...at, address: taken.address, ...options });
  const register = (more) =>
    serve({ register: { router: nowhere, service, ...more } });
  await assertRefused([
    [serve({ required_token: "secret" }), "required_token", "requiredToken"],
    [register({ use_tls: true }), "use_tls", "useTls"],
    [
      register({ service: { ...service, group_id: "a" } }),
      "group_id",
      "groupId",
    ],
    [register({ metadata: { label: {} } }), "label", "labels"],
    [register({ group: { groupId: "a", stage: "b" } }), "stage", "stageId"],
    [
      register({ connect: { bearer_token: "secret" } }),
      "bearer_token",
      "bearerToken",
    ],
  ]);
});

Deno.test("clients refuse an unknown option of a connection or a call, and send nothing", async () => {
  const arrived = [];
  await using server = await serveSink(
    (record) => void arrived.push(record),
    at,
  );
  const { url } = server;
  await using sink = await SinkClient.connect(url, "a");
  await using source = await SourceClient.connectToSidecar(url, "a", {
    replays: true,
    pipelineId: "p",
  });
  await using letters = await DeadLetterClient.connect(url);
  await using admin = await AdminClient.connect(url);
  const records = [{ id: { sourceId: "a", sequenceNumber: 1n }, json: 1 }];
  const timeout = [{ timeout: 5 }, "timeout", "timeoutMs"];
  const calls = [
    (options) => SinkClient.connect(nowhere, "a", options),
    (options) => SourceClient.connect([nowhere, url], "a", options),
    (options) => AdminClient.connect(nowhere, options),
    (options) => sink.writeBatch({ records }, options),
    (options) => sink.writeBatch({ records }, {}, options),
    (options) => sink.writeStream(records, options).next(),
    (options) => source.push(records, options),
    (options) => source.resumePositions(options),
    (options) => admin.disablePipeline("a", false, options),
  ];
  await assertRefused([
    ...calls.map((call) => [() => call(timeout[0]), ...timeout.slice(1)]),
    [
      () => sink.flush(true, { retry: { max_attempts: 2 } }),
      "max_attempts",
      "maxAttempts",
    ],
    [
      () => source.pushAll(records, { onoutcome() {} }),
      "onoutcome",
      "onOutcome",
    ],
    [
      () => source.push({ id: { idempotency_key: "a" } }),
      "idempotency_key",
      "idempotencyKey",
    ],
    [
      () => letters.replay({ stageId: "a" }, { from_source: true }),
      "from_source",
      "fromSource",
    ],
    [
      () => letters.discard({ pipelineId: "a", stage: "b" }),
      "stage",
      "stageId",
    ],
  ]);
  assertEquals(arrived, []);
});
