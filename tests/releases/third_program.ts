/** A program for the third release. Never adapt it to a later version: users cannot adapt theirs. */
import { deepStrictEqual } from "node:assert";
import { DatabaseSync } from "node:sqlite";
import {
  AdminClient,
  type ChangePipelineOptions,
  DeadLetterClient,
  type DedupeConfig,
  type FunctionConfig,
  type Gap,
  type GetPipelineOptions,
  type MirrorStatus,
  type PipelineInit,
  RouterServer,
  SourceClient,
  type SourceLag,
  type StageGaps,
  type TableStatus,
} from "@conveyor/grpc";

await using open = new AsyncDisposableStack();
const folder = await Deno.makeTempDir();
open.defer(() => Deno.remove(folder, { recursive: true }));

async function start(stack: AsyncDisposableStack) {
  const server = new RouterServer({
    grpcAddr: "127.0.0.1:0",
    httpAddr: "",
    dataDir: `${folder}/data`,
  });
  stack.defer(() => server.close());
  const router = `http://${(await server.start()).grpc}`;
  return { router, admin: stack.use(await AdminClient.connect(router)) };
}

/** Polls until `read` has a value. */
async function eventually<T>(read: () => Promise<T | undefined>): Promise<T> {
  for (const signal = AbortSignal.timeout(120_000);; signal.throwIfAborted()) {
    const value = await read();
    if (value !== undefined) return value;
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

// A source has a lag.
{
  await using first = new AsyncDisposableStack();
  const { admin } = await start(first);
  const follow = { path: `${folder}/*.txt`, follow: true, on_gap: "stop" };
  await Deno.writeTextFile(`${folder}/a.txt`, "read\n");
  await admin.createPipeline({
    id: "logs",
    enabled: true,
    stages: [
      {
        id: "read",
        connector: { name: "file", options: JSON.stringify(follow) },
      },
      { id: "write", connector: { name: "stdout" } },
    ],
    edges: ["read -> write"],
  });
  const withLag: GetPipelineOptions = { includeLag: true };
  const lag: SourceLag = await eventually(async () => {
    const { status } = (await admin.getPipeline("logs", withLag))!;
    const found = status.lags["read"];
    return found?.amount === 0n && !found.error ? found : undefined;
  });
  deepStrictEqual(lag.unit, "bytes");
}

// It stops at a gap, because its file is deleted while no router runs.
await Deno.remove(`${folder}/a.txt`);
const { router, admin } = await start(open);
const openGaps = async () =>
  (await admin.getPipeline("logs"))!.status.gaps["read"];
const gaps: StageGaps = await eventually(openGaps);
const gap: Gap = gaps.latest[0]!;
deepStrictEqual([gaps.count, gaps.waits, gap.partition], [1n, true, 0]);
deepStrictEqual(Object.keys(await admin.acceptGaps("logs", "read")), ["read"]);
deepStrictEqual(await openGaps(), undefined);

// Duplicates are dropped, a function asks an API, and SQLite gets the rows.
const api = open.use(Deno.serve(
  { hostname: "127.0.0.1", port: 0, onListen: () => {} },
  ({ headers }) => Response.json(headers.get("token") === "sesame" ? 100 : 0),
));
const host = `127.0.0.1:${api.addr.port}`;
await Deno.writeTextFile(`${folder}/token`, "sesame");
const unique: DedupeConfig = {
  key: ["json.id"],
  within: { seconds: 3_600n, nanos: 0 },
  maxKeys: 1_000,
};
const cents: FunctionConfig = {
  code: `export default async ({ json: { id, amount } }, { secrets }) => {
    if (amount < 0) throw new Error("negative");
    const answer = await fetch("http://${host}", { headers: secrets });
    return { json: { id, cents: amount * await answer.json() } };
  }`,
  memoryMib: 64,
  hosts: [host],
  concurrency: 2,
  rate: 100,
  secrets: { token: `\${file:${folder}/token}` },
};
const table = { path: `${folder}/shop.db`, table: "orders", create: true };
const orders: PipelineInit = {
  id: "orders",
  stages: [
    { id: "shop", source: "shop" },
    { id: "unique", dedupe: unique },
    { id: "cents", function: cents },
    {
      id: "store",
      connector: { name: "sqlite", options: JSON.stringify(table) },
      ownKeys: true,
    },
  ],
  edges: ["shop -> unique -> cents -> store"],
};
const strict: ChangePipelineOptions = {
  onWarning: (warning) => deepStrictEqual(warning, ""),
};
await admin.createPipeline(orders);
await admin.enablePipeline("orders", strict);
await open.use(await SourceClient.connect(router, "shop")).push(
  [[1, 5], [1, 6], [2, -1]].map(([id, amount], i) => ({
    id: { sequenceNumber: BigInt(i + 1) },
    payload: new TextEncoder().encode(JSON.stringify({ id, amount })),
  })),
);
const rows = open.use(new DatabaseSync(table.path))
  .prepare("select id, cents from orders").all();
deepStrictEqual(rows.map(Object.values), [[1, 500]]);
const letters = open.use(await DeadLetterClient.connect(router));
const [letter] = await Array.fromAsync(letters.list());
const { sourceRecord, record } = await letters.get(letter!.deadLetterId);
deepStrictEqual((sourceRecord ?? record)!.id!.sequenceNumber, 3n);

// This pipeline has no mirror.
const { status } = (await admin.getPipeline("orders"))!;
const mirrors: MirrorStatus[] = Object.values(status.mirrors);
const tables: TableStatus[] = mirrors.flatMap(({ tables }) => tables);
deepStrictEqual(tables.map(({ name, rowsCopied }) => [name, rowsCopied]), []);
deepStrictEqual(await admin.recopy("orders", ["public.*"]), []);

// A function is a source.
const polled = `${folder}/polled.log`;
await admin.createPipeline({
  id: "poll",
  enabled: true,
  stages: [{
    id: "read",
    function: {
      code:
        "export default () => ({ records: [{ text: 'polled' }], cursor: 1 })",
      every: { seconds: 3_600n },
    },
  }, {
    id: "write",
    connector: {
      name: "file",
      options: JSON.stringify({ path: polled, format: "text" }),
    },
  }],
  edges: ["read -> write"],
});
await eventually(() =>
  Deno.stat(polled).then(({ size }) => size || undefined, () => undefined)
);
deepStrictEqual(await Deno.readTextFile(polled), "polled\n");
