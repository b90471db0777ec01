/** A program for the sixth release. Never adapt it to a later version: users cannot adapt theirs. */
import { deepStrictEqual, ok } from "node:assert";
import {
  AckStatus,
  chain,
  copy,
  CopyError,
  type CopyOptions,
  type CopyResult,
  type PipelineAddress,
  type Problem,
  type RecordInit,
  runOnce,
  SourceClient,
  TransformClient,
} from "@conveyor/grpc";
import {
  type RunningService,
  serveSink,
  serveTransform,
} from "@conveyor/grpc/connector";
import { RouterServer } from "@conveyor/grpc/router";

await using open = new AsyncDisposableStack();
const folder = await Deno.makeTempDir();
open.defer(() => Deno.remove(folder, { recursive: true }));

// A copy names its columns, and rejects if a row is missing.
const [csv, database] = [`${folder}/orders.csv`, `${folder}/shop.db`];
const options: CopyOptions = { key: "id", types: { total: "integer" } };
await Deno.writeTextFile(csv, "id,total\n1,10\n");
const copied: CopyResult = await copy(csv, database, options);
deepStrictEqual(copied.columns?.map((it) => it.column), ["id", "total"]);
await Deno.writeTextFile(csv, "id,total\n1,11\n2,much\n");
Deno.chdir(folder);
const error = await copy(csv, database, options).catch((error) => error);
ok(error instanceof CopyError);
deepStrictEqual([error.result.written, error.result.refused], [1, 1]);
export const problems: readonly Problem[] | undefined = error.result.problems;

// A chain infers its types.
const totals: number[] = [];
await runOnce(
  chain("totals", [{ net: 10 }])
    .through(({ json }) => ({ json: { total: json.net + 2 } }))
    .into(({ json }) => void totals.push(json.total)),
);
deepStrictEqual(totals, [12]);

// Services listen at addresses, and clients send views.
const listening = { address: "127.0.0.1:0", signals: false };
const mask: RunningService = open.use(
  await serveTransform((record) => {
    record.json.card = "***";
    return record;
  }, listening),
);
const arrived: unknown[] = [];
const store = open.use(
  await serveSink(({ json }) => void arrived.push(json), listening),
);
const order: RecordInit = {
  id: { sourceId: "shop", sequenceNumber: 1n },
  json: { card: "4242" },
};
const client = open.use(await TransformClient.connect(mask.url, "mask"));
const { results } = await client.processBatch({ records: [order] });
deepStrictEqual(results[0]?.outputRecords[0]?.json, { card: "***" });

const router = open.use(
  new RouterServer({
    grpcAddr: "127.0.0.1:0",
    httpAddr: "",
    dataDir: `${folder}/data`,
  }),
);
await router.start();
const address: PipelineAddress = { url: mask.url };
await router.apply({
  id: "orders",
  enabled: true,
  stages: [
    { id: "in", source: "shop" },
    { id: "mask", transform: address, parallelism: "auto" },
    { id: "store", sink: { url: store.url } },
  ],
  edges: ["in -> mask -> store"],
});

// A producer numbers its records from the stored offset, and its repeat is dropped.
const source = open.use(await SourceClient.connect(router.url, "shop"));
deepStrictEqual((await source.resumePositions()).get(0) ?? 1n, 1n);
for (const expected of [AckStatus.Accepted, AckStatus.Duplicate]) {
  deepStrictEqual((await source.push([order]))[0]?.status, expected);
}
deepStrictEqual(arrived, [{ card: "***" }]);
