/** A program for the fifth release. Never adapt it to a later version: users cannot adapt theirs. */
import { deepStrictEqual, match } from "node:assert";
import {
  AdminClient,
  configureLog,
  type LogLevel,
  type LogOptions,
  type OncePipeline,
  type OnceStage,
  RouterServer,
  runOnce,
} from "@conveyor/grpc";
import * as clients from "@conveyor/grpc/clients";
import type { RecordFunction } from "@conveyor/grpc/connector";

await using open = new AsyncDisposableStack();
const folder = await Deno.makeTempDir();
open.defer(() => Deno.remove(folder, { recursive: true }));
const path = `${folder}/shop.db`;

const levels: LogLevel[] = [];
const log: LogOptions = {
  level: "INFO",
  format: "json",
  write: (line, level) => void (JSON.parse(line) && levels.push(level)),
};
configureLog(log);

// The program's own data passes a closure, and reaches a table and a callback.
async function* orders(): AsyncIterable<object> {
  yield* [{ id: 1, total: 10 }, { id: 2, total: 0 }];
}
const tax: RecordFunction = ({ json }) => ({ json: { ...json, tax: 2 } });
const paid: unknown[] = [];
const stages: OnceStage[] = [
  { id: "in", source: orders() },
  { id: "tax", function: tax, replaces_by: "nothing" },
  { id: "paid", sink: ({ json }) => void paid.push(json) },
  {
    id: "store",
    connector: {
      sqlite: { path, table: "orders", create: true, require_empty: true },
    },
  },
];
const load: OncePipeline = {
  id: "load",
  stages,
  edges: ["in -> tax -> store", {
    from_stage: "tax",
    to_stage: "paid",
    condition: { expression: "record.json.total > 0" },
  }],
};
deepStrictEqual((await runOnce(load)).written, 3);
deepStrictEqual(paid, [{ id: 1, total: 10, tax: 2 }]);

// A snapshot replaces a file, whose columns nobody has named.
await Deno.writeTextFile(`${folder}/orders.csv`, "old\n");
await runOnce({
  id: "export",
  stages: [
    { id: "read", connector: { sqlite: { path, snapshot: ["orders"] } } },
    {
      id: "write",
      connector: { file: { path: `${folder}/orders.csv`, replace: true } },
    },
  ],
  edges: ["read -> write"],
});
deepStrictEqual(
  await Deno.readTextFile(`${folder}/orders.csv`),
  "id,total,tax\n1,10,2\n2,0,2\n",
);

// The content decides the format and the types.
await Deno.writeTextFile(`${folder}/rates.dat`, "n;rate\n1;(5%)\n2;7%\n");
const rates: unknown[] = [];
const read: clients.PipelineConnector = {
  file: {
    path: `${folder}/rates.dat`,
    format: "auto",
    types: {
      "*": "auto",
      rate: { type: "integer", unit: "%", accounting: true },
    },
  },
};
await runOnce({
  id: "rates",
  stages: [
    { id: "read", connector: read },
    { id: "keep", sink: ({ json }) => void rates.push(json) },
  ],
  edges: ["read -> keep"],
});
deepStrictEqual(rates, [{ n: 1, rate: -5 }, { n: 2, rate: 7 }]);

// The program coordinates a sidecar.
const server = open.use(
  new RouterServer({
    grpcAddr: "127.0.0.1:0",
    httpAddr: "",
    dataDir: `${folder}/data`,
  }),
);
const router = `http://${(await server.start()).grpc}`;
await server.apply({
  id: "orders",
  enabled: true,
  stages: [
    { id: "in", source: "shop" },
    { id: "out", sink: "archive", replaces_by: ["json.id"] },
  ],
  edges: ["in -> out"],
});
const { initialAssignments } = await server.coordinator.registerSidecar({
  sidecarId: "pod-1",
  sidecarEndpoint: "127.0.0.1:1",
  localServices: [
    { serviceName: "shop", localEndpoint: "127.0.0.1:2" },
    { serviceName: "archive", localEndpoint: "127.0.0.1:3" },
  ],
});
deepStrictEqual(initialAssignments?.map((it) => it.pipelineId), ["orders"]);

// Both modules have the same clients.
deepStrictEqual(clients.AdminClient, AdminClient);
const admin = open.use(await clients.AdminClient.connect(router));
const { config, status } = (await admin.getPipeline("orders"))!;
deepStrictEqual(config.stages[1]?.replacesBy, ["json.id"]);
deepStrictEqual([status.leasesLost, status.partitionsTakenOver], [0n, 0n]);
match(levels.join(), /INFO/);

// These need servers, so only their types are checked.
export const repeated = (it: clients.StageStatus): bigint => it.recordsRepeated;
export const stale = (it: clients.MirrorStatus): string[] => it.unfollowed;
export const servers: clients.PipelineConnector[] = [
  {
    postgres: {
      url: "${env:URL}",
      mirror: true,
      lower_case: true,
      tinyint1: "boolean",
      unsigned_bigint: "bigint",
      time_zone: "Europe/Berlin",
      foreign_keys: "at_switch",
    },
  },
  { mysql: { url: "${env:URL}", snapshot: ["shop.*"], exclude: ["logs"] } },
  {
    kafka: {
      brokers: ["${env:BROKER}"],
      topic: "orders",
      verify_hostname: false,
      idempotent: false,
    },
  },
  { elasticsearch: { url: "${env:URL}", index: "orders", versions: false } },
  { s3: { bucket: "lake", key: "orders.parquet", replace: true } },
];
