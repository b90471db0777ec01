/** A program for the seventh release. Never adapt it to a later version: users cannot adapt theirs. */
import { deepStrictEqual, ok, rejects } from "node:assert";
import {
  AckStatus,
  AdminClient,
  CheckpointClient,
  Code,
  ConveyorError,
  type DirectoryRequest,
  type EventDate,
  type ListedProblem,
  type LocalServiceTraits,
  LookupClient,
  type Pipeline,
  type PodDirectory,
  type PodReplica,
  type ProblemQuery,
  type ProblemReport,
  type ProducerOptions,
  type RecordBatchInit,
  type RecordInput,
  type RecordOutcome,
  type ServicePod,
  SourceClient,
  type SourceConnectOptions,
  type SourceSchedule,
  type StageLimit,
} from "@conveyor/grpc";
import {
  type LookupOptions,
  serveLookup,
  serveSink,
} from "@conveyor/grpc/connector";
import { RouterServer } from "@conveyor/grpc/router";

export type OfPods = [
  DirectoryRequest,
  LocalServiceTraits,
  PodDirectory,
  PodReplica,
  ServicePod,
];
export type OfStatus = [SourceSchedule["nextRun"], StageLimit];

await using open = new AsyncDisposableStack();
const dataDir = await Deno.makeTempDir();
open.defer(() => Deno.remove(dataDir, { recursive: true }));
const listening = { address: "127.0.0.1:0", signals: false };
const router = open.use(
  new RouterServer({ grpcAddr: "127.0.0.1:0", httpAddr: "", dataDir }),
);
await router.start();
const admin = open.use(await AdminClient.connect(router.url));

// Two producers push fresh events, with a text as the key and a date as the time.
const arrived: unknown[] = [];
const store = open.use(
  await serveSink(({ key, eventTime, json }) => {
    arrived.push([new TextDecoder().decode(key), eventTime?.seconds, json]);
  }, listening),
);
const sales: Pipeline = {
  id: "sales",
  enabled: true,
  stages: [
    { id: "in", source: "shop" },
    { id: "store", sink: { url: store.url }, rate: 1_000 },
  ],
  edges: ["in -> store"],
};
await router.apply(sales);
const eventTime: EventDate = new Date(5_000);
const order: RecordInput = { key: "ann", eventTime, json: 1 };
const batch = { records: [order] } satisfies RecordBatchInit<RecordInput>;
const one = open.use(await SourceClient.connect(router.url, "shop"));
const other = open.use(await SourceClient.connect(router.url, "shop"));
await Promise.all([one.push(batch.records), other.pushAll(batch.records)]);
deepStrictEqual(arrived.splice(0), [["ann", 5n, 1], ["ann", 5n, 1]]);

// An application derives its types from the client.
const pushed: Parameters<SourceClient["push"]>[0] = [order];
const answer: Awaited<ReturnType<SourceClient["push"]>> = await one.push(
  pushed,
);
const outcomes: readonly RecordOutcome[] = answer;
deepStrictEqual(outcomes.map(({ error }) => error), [""]);
deepStrictEqual(arrived.splice(0).length, pushed.length);

// The repeat of a log's record is dropped, also after a rename.
const producer: ProducerOptions = { replays: true };
const options: SourceConnectOptions = producer;
for (const expected of [AckStatus.Accepted, AckStatus.Duplicate]) {
  await using log = await SourceClient.connect(router.url, "shop", options);
  const id = { partition: 1, sequenceNumber: 1n };
  deepStrictEqual((await log.push([{ ...order, id }]))[0]?.status, expected);
  await router.apply({ ...sales, id: "orders", was: "sales" });
}
deepStrictEqual(arrived, [["ann", 5n, 1]]);
ok(await admin.getPipeline("orders"));

// A schedule runs at once, and again after a trigger.
const polls = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
const polled = open.use(
  await serveSink(({ json }) => polls[json]?.resolve(), listening),
);
const code =
  "export default (n = 0) => ({ records: [{ json: n }], cursor: n + 1 })";
await router.apply({
  id: "polls",
  enabled: true,
  stages: [
    {
      id: "in",
      function: { code, cron: "@yearly", time_zone: "Europe/Berlin" },
    },
    { id: "out", sink: { url: polled.url } },
  ],
  edges: ["in -> out"],
});
await polls[0]!.promise;
deepStrictEqual(await admin.trigger("polls"), ["in"]);
await polls[1]!.promise;

const query: Partial<ProblemQuery> = { pipelineId: "polls" };
const report: ProblemReport = await admin.problems(query);
const problems: ListedProblem[] = report.open;
deepStrictEqual(problems.filter((it) => it.pipelineId === "polls"), []);

// A function has a start, but no times.
const checkpoints = open.use(await CheckpointClient.connect(router.url));
await rejects(checkpoints.resetToTime("polls/in", "2026-01-31T08:00:00Z"), {
  code: Code.FailedPrecondition,
});
deepStrictEqual((await checkpoints.resetToStart("polls/in")).partitions, [0]);

// A lookup blames a record only with the option.
for (const blamesRecords of [true, undefined]) {
  const options: LookupOptions = { ...listening, blamesRecords };
  await using lookup = await serveLookup(() => {
    throw new ConveyorError(Code.InvalidArgument, "no customer");
  }, options);
  await using client = await LookupClient.connect(lookup.url, "customers");
  const id = { sourceId: "shop", sequenceNumber: 1n };
  const answer = await client.lookup({ ...order, id }, []);
  deepStrictEqual(Boolean(answer.recordAtFault), Boolean(blamesRecords));
}
