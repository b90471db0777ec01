/** A program for the fourth release. Never adapt it to a later version: users cannot adapt theirs. */
import { deepStrictEqual, rejects } from "node:assert";
import {
  AdminClient,
  type Applied,
  ClusterClient,
  Code,
  ConveyorError,
  DeadLetterClient,
  type ExcludedRouter,
  type ExpiringDeadLetters,
  type GetLetterOptions,
  type LetterHolder,
  type MovedDeadLetters,
  type OnceProgress,
  type OnceResult,
  type OnLateWrite,
  type Pipeline,
  type PipelineCondition,
  type PipelineConnector,
  type PipelineStage,
  type RemoveNodeOptions,
  RouterServer,
  runOnce,
  type RunOnceOptions,
  SourceClient,
} from "@conveyor/grpc";

await using open = new AsyncDisposableStack();
const folder = await Deno.makeTempDir();
open.defer(() => Deno.remove(folder, { recursive: true }));
const path = `${folder}/shop.db`;

// Typed cells replace a table.
await Deno.writeTextFile(`${folder}/orders.csv`, 'id,total\n1,"1,5"\n2,0\n');
const read: PipelineStage = {
  id: "read",
  connector: {
    file: {
      path: `${folder}/orders.csv`,
      types: { id: "integer", total: { type: "decimal", decimal_comma: true } },
    },
  },
};
const table: PipelineConnector = {
  sqlite: { path, table: "orders", create: true, replace: true },
};
const isPaid: PipelineCondition = { expression: "record.payload.total > 0" };
const progress: OnceProgress[] = [], warnings: string[] = [];
const options: RunOnceOptions = {
  dataDir: `${folder}/once`,
  waitMs: 60_000,
  replay: undefined,
  fromSource: false,
  signal: new AbortController().signal,
  onProgress: (counts) => progress.push(counts),
  onWarning: (warning) => warnings.push(warning),
};
const result: OnceResult = await runOnce({
  id: "load",
  stages: [read, { id: "store", connector: table }],
  edges: [{ from_stage: "read", to_stage: "store", condition: isPaid }],
}, options);
deepStrictEqual([
  result.pipeline_id,
  result.finished,
  result.error,
  result.refused_file,
], ["load", true, undefined, undefined]);
deepStrictEqual([
  result.read,
  result.written,
  result.filtered,
  result.refused,
  result.dead_letters,
], [2, 1, 1, 0, 0]);
deepStrictEqual([
  result.gaps,
  result.reasons,
  result.condition_failures,
  result.warnings,
], [[], [], [], warnings]);
deepStrictEqual(result.filters.map(({ stage, count }) => [stage, count]), [[
  "read",
  1,
]]);
deepStrictEqual(
  result.replace?.map(({ table, outcome, rows }) => [table, outcome, rows]),
  [["orders", "replaced", 1]],
);
deepStrictEqual(progress.at(-1)?.written, 1);

// A pipeline is a text, and its source is a query.
await runOnce(`
id: export
stages:
  - { id: read, connector: { sqlite: { path: ${path}, query: select * from orders } } }
  - { id: write, connector: { file: { path: ${folder}/orders.jsonl } } }
edges: [read -> write]`);
deepStrictEqual(
  await Deno.readTextFile(`${folder}/orders.jsonl`),
  '{"id":1,"total":1.5}\n',
);
await rejects(runOnce("id: empty"), ConveyorError);

// A router and its client apply the same pipeline.
const onLateWrite: OnLateWrite = "log";
const server = open.use(
  new RouterServer({
    grpcAddr: "127.0.0.1:0",
    httpAddr: "",
    dataDir: `${folder}/data`,
    settings: { onLateWrite },
  }),
);
const router = `http://${(await server.start()).grpc}`;
const admin = open.use(await AdminClient.connect(router));
const paid: Pipeline = {
  id: "paid",
  enabled: true,
  stages: [{ id: "in", source: "shop" }, {
    id: "out",
    connector: "log",
    routers: [1],
  }],
  edges: [{ from_stage: "in", to_stage: "out", condition: isPaid }],
};
const applied: Applied[] = [
  await server.apply(paid),
  await admin.apply(paid),
  await admin.apply({ ...paid, unrouted: "dead_letter" }),
];
deepStrictEqual(applied, ["created", "unchanged", "updated"]);
const excluded: ExcludedRouter[] =
  (await admin.getPipeline("paid"))!.status.excludedRouters;
deepStrictEqual(excluded.map(({ nodeId, isLack }) => [nodeId, isLack]), []);

// A dead letter belongs to a router, and has no other one to move to.
await open.use(await SourceClient.connect(router, "shop")).push([{
  id: { sequenceNumber: 1n },
  payload: new TextEncoder().encode('{"total":0}'),
  cells: "n",
}]);
const letters = open.use(await DeadLetterClient.connect(router));
const holders: readonly LetterHolder[] = await letters.holders();
deepStrictEqual(holders.map(({ nodeId }) => nodeId), [1n]);
const atFirst: GetLetterOptions = { nodeId: 1n };
const [letter] = await Array.fromAsync(letters.list({ nodeId: 1n }));
deepStrictEqual(
  (await letters.get(letter!.deadLetterId, atFirst)).record?.cells,
  "n",
);
const expiring: ExpiringDeadLetters | undefined =
  (await letters.stats()).expiring;
deepStrictEqual(expiring, undefined);
const moved: AsyncIterable<MovedDeadLetters> = letters.move(1n);
await rejects(Array.fromAsync(moved), { code: Code.FailedPrecondition });
const withLoss: RemoveNodeOptions = { loseDeadLetters: true };
const cluster = open.use(await ClusterClient.connect(router));
await rejects(cluster.removeNode(1n, withLoss), ConveyorError);

// These need servers, so only their types are checked.
export const databases: PipelineConnector[] = [
  {
    mysql: {
      url: "${env:URL}",
      tables: ["shop.*"],
      existing_rows: true,
      cascades: "copy",
    },
  },
  {
    mysql: {
      url: "${env:URL}",
      table: "orders",
      create: true,
      infer_types: false,
    },
  },
  {
    postgres: {
      url: "${env:URL}",
      query: "table orders",
      cursor: "at",
      key: ["id"],
      every: "1s",
      overlap: "5m",
    },
  },
  { postgres: { url: "${env:URL}", mirror: true, on_misfit: "stop" } },
];
