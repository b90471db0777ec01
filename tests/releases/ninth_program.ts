/** A program for the ninth release. Never adapt it to a later version: users cannot adapt theirs. */
import { deepStrictEqual, match } from "node:assert";
import { DatabaseSync } from "node:sqlite";
import { serveSink, SourceClient } from "@conveyor/client";
import { AdminClient, DeadLetterClient, ErrorPolicy } from "@conveyor/grpc";
import { RouterServer } from "@conveyor/grpc/router";

await using open = new AsyncDisposableStack();
const folder = await Deno.makeTempDir();
open.defer(() => Deno.remove(folder, { recursive: true }));
const dataDir = `${folder}/data`;
const router = open.use(
  new RouterServer({ grpcAddr: "127.0.0.1:0", httpAddr: "", dataDir }),
);
await router.start();

open.use(
  await serveSink(() => Promise.reject(new Error("broken")), {
    address: "127.0.0.1:0",
    signals: false,
    register: {
      router: [router.url],
      connect: { shuffle: true },
      service: { serviceId: "mail-1", name: "mail" },
    },
  }),
);
const path = `${folder}/sales.db`;
await router.apply({
  id: "sales",
  enabled: true,
  stages: [{ id: "in", source: "shop" }, {
    id: "mail",
    sink: "mail",
    on_error: "dead_letter",
    retry: { max_attempts: 1 },
  }, {
    id: "totals",
    on_error: "block",
    connector: {
      sqlite: {
        path,
        table: "sales",
        create: true,
        aggregate: {
          window: {
            size: "1m",
            time: "json.at",
            unit: "ms",
            zone: "UTC",
            close_after: "48h",
          },
          by: { shop: "json.shop" },
          values: { orders: "count", revenue: "sum(json.total)" },
          id: ["json.shop", "json.id"],
        },
      },
    },
  }],
  edges: ["in -> mail", "in -> totals"],
});

// A repeated event counts once.
const source = open.use(
  await SourceClient.connect([router.url], "shop", { shuffle: true }),
);
const at = Date.now();
await source.push(
  [1, 2, 1].map((id) => ({ json: { id, at, shop: "north", total: id / 10 } })),
);
const rows = open.use(new DatabaseSync(path, { timeout: 30_000 }))
  .prepare("select shop, orders, revenue from sales").all();
deepStrictEqual(rows.map(Object.values), [["north", 2, 0.3]]);

// Failing records become dead letters, although no other record passes.
const letters = open.use(await DeadLetterClient.connect(router.url));
deepStrictEqual(await letters.discard({ pipelineId: "sales" }), 3n);

const admin = open.use(await AdminClient.connect(router.url));
const { config } = (await admin.getPipeline("sales"))!;
deepStrictEqual(
  config.stages.map(({ onError }): ErrorPolicy => onError ?? ErrorPolicy.Test),
  [ErrorPolicy.Test, ErrorPolicy.DeadLetter, ErrorPolicy.Block],
);
const version: string | undefined = (await admin.clusterStatus()).version;
match(version!, /^\d+\.\d+\.\d+/);
