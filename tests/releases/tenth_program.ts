/** A program for the tenth release. Never adapt it to a later version: users cannot adapt theirs. */
import { deepStrictEqual, match } from "node:assert";
import { serveSink, SourceClient } from "@conveyor/client";
import { AdminClient } from "@conveyor/grpc";
import { RouterServer } from "@conveyor/grpc/router";

await using open = new AsyncDisposableStack();
const dataDir = await Deno.makeTempDir();
open.defer(() => Deno.remove(dataDir, { recursive: true }));
const router = open.use(
  new RouterServer({ grpcAddr: "127.0.0.1:0", httpAddr: "", dataDir }),
);
await router.start();

const keys = new Set<string>();
open.use(
  await serveSink(
    ({ id }) => void keys.add(new TextDecoder().decode(id!.idempotencyKey)),
    {
      address: "127.0.0.1:0",
      signals: false,
      register: {
        router: router.url,
        service: {
          serviceId: "book-1",
          name: "book",
          capabilities: ["exactly_once"],
        },
      },
    },
  ),
);
const reader = (id: string) => ({
  id,
  enabled: true,
  stages: [{ id: "in", source: "orders" }, {
    id: "entry",
    function: `export default (r) => ({ ...r, recordType: "${id}" });`,
  }, { id, sink: "book" }],
  edges: [`in -> entry -> ${id}`],
});
const both = ["debit", "credit"];
deepStrictEqual(Object.keys(await router.applyAll(both.map(reader))), both);

// The second reader gets its own keys, so the sink can tell the two records apart.
const source = open.use(await SourceClient.connect(router.url, "orders"));
await source.push([{ id: { idempotencyKey: "order-1" }, json: { total: 1 } }]);
deepStrictEqual([keys.size, keys.has("order-1")], [2, true]);

const admin = open.use(await AdminClient.connect(router.url));
const { status } = (await admin.getPipeline("credit"))!;
const skipped: bigint | undefined = status.stageStatuses.credit?.recordsSkipped;
deepStrictEqual(skipped, undefined);

// A reader that stops alone misses records.
const warnings: string[] = [];
const onWarning = (text: string) => void warnings.push(text);
const left: bigint = await admin.disablePipelines(both, true, { onWarning });
deepStrictEqual([left, warnings.length], [0n, 0]);
await admin.enablePipelines(both);
await admin.disablePipeline("credit", false, { onWarning });
match(warnings.join(), /debit/);
await admin.deletePipelines(both, true);

// A successor keeps the keys of its producer.
await admin.apply(reader("old"));
await admin.apply(reader("new"), { replaces: ["old"] });
const { config } = (await admin.getPipeline("new"))!;
deepStrictEqual(config.stages.some(({ ownKeys }) => ownKeys), false);

const applied = await admin.applyAll([{
  id: "hooks",
  enabled: false,
  stages: [
    {
      id: "in",
      connector: { http: { listen: "127.0.0.1:8080", collect: true } },
    },
    { id: "out", connector: "log" },
  ],
  edges: ["in -> out"],
}]);
deepStrictEqual(Object.keys(applied), ["hooks"]);
