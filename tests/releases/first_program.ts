/** A program for the first release. Never adapt it to a later version: users cannot adapt theirs. */
import { deepStrictEqual } from "node:assert";
import {
  AdminClient,
  Code,
  ConveyorError,
  DeadLetterClient,
  DeliveryGuarantee,
  type PipelineConfig,
  ReplayStatus,
  RouterServer,
  SinkClient,
  SourceClient,
  type Stage,
  StageType,
  UnavailablePolicy,
  UnroutedPolicy,
  type WriteOptions,
} from "@conveyor/grpc";
import {
  type ConnectorOptions,
  serveSink,
  serveTransform,
  type SinkContext,
  type SinkFunction,
} from "@conveyor/grpc/connector";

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

function named(name: string): ConnectorOptions {
  const register = { router, service: { serviceId: `${name}-1`, name } };
  return { address: "127.0.0.1:0", signals: false, register };
}

function stage(name: string, stageType: StageType): Stage {
  return {
    id: `\t${name}`,
    name,
    stageType,
    serviceSelector: {
      serviceName: name,
      groupId: "",
      labels: {},
      loadBalance: 0,
    },
    routingRules: [],
    parallelism: 1,
    config: {},
    onUnavailable: UnavailablePolicy.Block,
    queueRecords: 0,
  };
}

const stored: number[] = [];
let refused = 7;
const store: SinkFunction = ({ id }, _: SinkContext) => {
  const number = Number(id!.sequenceNumber);
  if (number === refused) throw new ConveyorError(Code.InvalidArgument, "no");
  stored.push(number);
};
const sink = open.use(await serveSink(store, named("store")));
open.use(await serveTransform((record) => record, named("same")));

const config: PipelineConfig = {
  id: "orders\u0001",
  name: "",
  description: "",
  enabled: true,
  metadata: {},
  unrouted: UnroutedPolicy.Filter,
  stages: [
    stage("shop", StageType.Source),
    stage("same", StageType.Transform),
    stage("store", StageType.Sink),
  ],
  edges: [
    { fromStage: "\tshop", toStage: "\tsame" },
    { fromStage: "\tsame", toStage: "\tstore" },
  ],
};
await open.use(await AdminClient.connect(router)).createPipeline(config);

const records = Array.from("aababcca", (key, at) => ({
  id: { sourceId: "shop", sequenceNumber: BigInt(at + 1) },
  key: new TextEncoder().encode(key),
}));
await open.use(await SourceClient.connect(router, "shop")).push(records);
deepStrictEqual(stored.splice(0), [1, 2, 3, 4, 5, 6, 8]);

refused = 0;
const letters = open.use(await DeadLetterClient.connect(router));
for await (const { status } of letters.replay({ pipelineId: config.id })) {
  deepStrictEqual(status, ReplayStatus.Settled);
}
deepStrictEqual(stored.splice(0), [7]);

const options: WriteOptions = {
  requireAck: true,
  timeoutMs: 5_000,
  guarantee: DeliveryGuarantee.AtLeastOnce,
};
const direct = open.use(
  await SinkClient.connect(`http://${sink.address}`, "store"),
);
await direct.writeBatch({ records }, options);
deepStrictEqual(stored, [1, 2, 3, 4, 5, 6, 7, 8]);
