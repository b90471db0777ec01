/** A program for the eighth release. Never adapt it to a later version: users cannot adapt theirs. */
import { deepStrictEqual, rejects } from "node:assert";
import * as small from "@conveyor/client";
import {
  AckStatus,
  AdminClient,
  type PushOptions,
  SourceClient,
  type WayBack,
} from "@conveyor/grpc";
import {
  type CallHeaders,
  Code,
  ConveyorError,
  type SchemaIssue,
  type SchemaOption,
  type SchemaResult,
  type ServedLookup,
  type ServedSink,
  type ServedTransform,
  serveSink,
  type SinkBatchOutput,
  type StandardSchema,
  testRecord,
} from "@conveyor/grpc/connector";
import { RouterServer } from "@conveyor/grpc/router";

export type OfKit = [ServedLookup<number>, SinkBatchOutput];
export type {
  AckStatus,
  CallOptions,
  ConnectOptions,
  ConnectorOptions,
  ConveyorRecord,
  CursorSource,
  FunctionRecord,
  LookupFunction,
  LookupOptions,
  PushAllOptions,
  PushOptions,
  PushSummary,
  ReceivedRecord,
  RecordFunction,
  RecordInput,
  RecordOutcome,
  RegisterOptions,
  ReturnedRecord,
  RunningService,
  SinkContext,
  SinkFunction,
  SinkHandlers,
  SourceConnectOptions,
  SourceFunction,
  SourceHandlers,
  SourceOptions,
  TransformContext,
  TransformHandlers,
  TransformOptions,
} from "@conveyor/client";
export {
  Code,
  configureLog,
  ConveyorError,
  DeliveryGuarantee,
  LookupClient,
  LookupStatus,
  notTried,
  serveLookup,
  serveSink,
  serveSource,
  ServiceType,
  SinkClient,
  SourceClient,
  testRecord,
  TransformClient,
  TransformStatus,
  WriteStatus,
} from "@conveyor/client";

await using open = new AsyncDisposableStack();
const dataDir = await Deno.makeTempDir();
open.defer(() => Deno.remove(dataDir, { recursive: true }));
const listening = { address: "127.0.0.1:0", signals: false };
Deno.env.set("ADDER_TOKEN", "sesame");
const router = open.use(
  new RouterServer({ grpcAddr: "127.0.0.1:0", httpAddr: "", dataDir }),
);
await router.start();

deepStrictEqual(testRecord({ json: { total: 3 } }).text, '{"total":3}');

// A schema converts a value, or refuses its record.
const issue: SchemaIssue = { message: "must be a number" };
const schema: StandardSchema<number> = {
  "~standard": {
    validate: (value): SchemaResult =>
      Number.isNaN(Number(value))
        ? { issues: [issue] }
        : { value: Number(value) },
  },
};
const checked: SchemaOption<number> = { schema };
let headers: CallHeaders["headers"] = {};
const addOne: ServedTransform<number, number> = ({ json }, context) => {
  headers = context.headers;
  return { json: json + 1 };
};
const adder = open.use(
  await small.serveTransform(addOne, { ...listening, ...checked }),
);

// A sink is flushed before each ack.
const held: number[] = [];
const stored: number[] = [];
let isAway = false;
const sink: ServedSink<number> = {
  write({ json }) {
    if (isAway) throw new ConveyorError(Code.Unavailable, "away");
    held.push(json);
  },
  flush: () => void stored.push(...held.splice(0)),
};
const store = open.use(await serveSink(sink, listening));
await router.apply({
  id: "sales",
  enabled: true,
  stages: [
    { id: "in", source: "shop" },
    { id: "add", transform: { url: adder.url, token: "${env:ADDER_TOKEN}" } },
    { id: "store", sink: { url: store.url } },
  ],
  edges: ["in -> add -> store"],
});
const source = open.use(
  await SourceClient.connect(router.url, "shop", { logsRejections: false }),
);
await source.push({ json: "many" });
const [outcome] = await source.push({
  id: { idempotencyKey: "order-1" },
  json: "1",
});
deepStrictEqual(outcome?.status, small.AckStatus.Accepted);
deepStrictEqual(stored, [2]);
deepStrictEqual(headers["authorization"], "Bearer sesame");

// A push fails alone, and a drain waits for the open ones.
await rejects(source.push({ json: 7 }, { signal: AbortSignal.abort() }), {
  code: Code.Canceled,
});
isAway = true;
const limit: PushOptions = { timeoutMs: 50 };
await rejects(source.push({ json: 2 }, limit), { code: Code.DeadlineExceeded });
isAway = false;
const last = source.push({ json: 3 });
await source.drain();
deepStrictEqual(stored.includes(4), true);
deepStrictEqual((await last)[0]?.status, AckStatus.Accepted);

const admin = open.use(await AdminClient.connect(router.url));
const wayBack: WayBack | undefined = (await admin.clusterStatus()).wayBack;
deepStrictEqual([wayBack?.possible, wayBack?.reason], [true, ""]);
