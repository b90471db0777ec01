/** A program for the second release. Never adapt it to a later version: users cannot adapt theirs. */
import { deepStrictEqual } from "node:assert";
import {
  AdminClient,
  type ChangePipelineOptions,
  DeliveryGuarantee,
  type FunctionConfig,
  RouterServer,
  SourceClient,
  type WriteOptions,
} from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";

await using open = new AsyncDisposableStack();
const dataDir = await Deno.makeTempDir();
open.defer(() => Deno.remove(dataDir, { recursive: true }));
const server = new RouterServer({
  grpcAddr: "127.0.0.1:0",
  httpAddr: "",
  dataDir,
});
open.defer(() => server.close());
const router = `http://${(await server.start()).grpc}`;

const stored: string[] = [];
const expected: WriteOptions = {
  requireAck: true,
  timeoutMs: 0,
  guarantee: DeliveryGuarantee.ExactlyOnce,
  acceptsNotTried: true,
};
const service = {
  serviceId: "store-1",
  name: "store",
  capabilities: ["exactly_once"],
};
open.use(
  await serveSink(({ id, payload }, { options }) => {
    deepStrictEqual({ ...options, timeoutMs: 0 }, expected);
    stored.push(
      `${id!.idempotencyKey.toHex()} ${new TextDecoder().decode(payload)}`,
    );
  }, { address: "127.0.0.1:0", signals: false, register: { router, service } }),
);

const cents: FunctionConfig = {
  code:
    "export default (r) => ({ ...r, json: { amount: r.json.amount * 100 } })",
  memoryMib: 64,
};
const strict: ChangePipelineOptions = {
  onWarning: (warning) => deepStrictEqual(warning, ""),
};
const admin = open.use(await AdminClient.connect(router));
await admin.createPipeline({
  id: "orders",
  enabled: true,
  stages: [
    { id: "shop", source: "shop" },
    { id: "cents", function: cents },
    { id: "store", sink: "store" },
  ],
  edges: [
    { fromStage: "shop", toStage: "cents" },
    { fromStage: "cents", toStage: "store" },
  ],
}, strict);

await open.use(await SourceClient.connect(router, "shop")).push([{
  id: { sequenceNumber: 1n },
  payload: new TextEncoder().encode('{"amount":5}'),
}]);
// Sinks have stored such keys.
deepStrictEqual(stored, [
  '73686f7000000000000000000000000001000286d5bb95387c {"amount":500}',
]);
const { status } = (await admin.getPipeline("orders"))!;
const failed: bigint = status.stageStatuses["cents"]!.recordsDeadLettered;
deepStrictEqual(failed, 0n);
