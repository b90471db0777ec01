/**
 * `deno task kills buffer`: runs the pipeline of docs/tasks/buffer.md on three routers and three NATS
 * servers, and kills each part under load. The source forgets a record at its ack. Every record must
 * become exactly one row, in the order of its key.
 */
// deno-lint-ignore-file no-console -- it reports on the console
import { assert, assertEquals } from "@std/assert";
import { SourceClient } from "../../../clients/source_client.ts";
import { bytesOf } from "../../fixtures/drivers/direct_stage.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import {
  RouterCluster,
  type RouterNode,
} from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";
import { pageExample } from "../recipes/page_example.ts";
import {
  leaderOf,
  natsMissing,
  NatsServer,
} from "../../fixtures/servers/nats.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

const total = 100_000;
const keys = 100;

const missing = natsMissing ?? postgresMissing;
if (missing) throw new Error(missing);

await using stack = new AsyncDisposableStack();
const nats = await NatsServer.cluster(stack);
await using database = await PostgresServer.start();
await database.sql.unsafe(pageExample("../../tasks/buffer", {}, "sql"));
await database.sql`alter table orders add arrival bigserial`;
const routerOptions = { deno: onLoopback, env: { PG_URL: database.url } };
await using routers = await RouterCluster.start(3, routerOptions);
await apply();
await using source = await SourceClient.connect(routers.urls, "shop");
let sent = 0;

/** Each fault begins at the first ack of its share of the records. `acked` resolves at the last. */
const faults: Record<string, (acked: Promise<void>) => Promise<unknown>> = {
  "all routers": () => restartRouters(routers.nodes),
  "the database": () => database.restart(),
  "the database, then all routers": async (acked) => {
    await strand(acked);
    await restartRouters(routers.nodes);
    await database.restart();
  },
  "one router, until the others have finished": async (acked) => {
    await routers.nodes[0]!.kill();
    await delivered(acked);
    await restartRouters([routers.nodes[0]!]);
  },
  "the leader of the stream, until the others have finished": async (acked) => {
    const leader = await leaderOf(nats, "orders");
    await leader.kill();
    await delivered(acked);
    await leader.restart();
  },
  "all NATS servers": restartNats,
  "the database, then all routers and all NATS servers": async (acked) => {
    await strand(acked);
    await Promise.all([restartRouters(routers.nodes), restartNats()]);
    await database.restart();
  },
  "all routers, while they write rows": async () => {
    const before = sent - share;
    await until(async () => await database.count("orders") > before, {
      pollMs: 10,
    });
    await restartRouters(routers.nodes);
  },
};
const share = total / Object.keys(faults).length;

for (const [victim, fault] of Object.entries(faults)) {
  const startMs = performance.now();
  const firstAck = Promise.withResolvers<void>();
  const acked = push(share, () => firstAck.resolve());
  await firstAck.promise;
  await fault(acked);
  await delivered(acked);
  const seconds = (performance.now() - startMs) / 1_000;
  console.log(`Killed ${victim}: ${sent} rows after ${seconds.toFixed(1)} s`);
}

await until(async () => (await nats[0]!.state("orders")).messages === 0, {
  progress: async () => (await nats[0]!.state("orders")).messages,
});
const [found] = await database.sql`
  select count(*)::int as rows, count(distinct number)::int as numbers,
    count(*) filter (where number < previous)::int as overtaken
  from (
    select number, lag(number) over (partition by number % ${keys} order by arrival) as previous
    from orders
  ) as arrivals`;
assertEquals({ ...found }, { rows: total, numbers: total, overtaken: 0 });
const { code, stdout } = await routers.ctl("gaps", "-o", "json");
assertEquals([code, /buffer/.test(stdout)], [0, false], `False gap: ${stdout}`);
console.log(
  `${total} records are ${total} rows, in the order of their keys, and the stream is empty`,
);

async function apply(): Promise<void> {
  const jetstream = {
    servers: nats.map((each) => each.address),
    monitoring: nats.map((each) => each.monitoring),
    stream: "orders",
  };
  await routers.apply(
    pageExample("../../tasks/buffer")
      .replace("buffer: disk", `buffer: ${JSON.stringify({ jetstream })}`),
  );
}

async function push(length: number, onOutcome: () => void): Promise<void> {
  const records = Array.from({ length }, () => ({
    id: { sequenceNumber: BigInt(++sent) },
    key: bytesOf(`${sent % keys}`),
    payload: bytesOf(JSON.stringify({ number: sent, total: 25 })),
  }));
  await source.pushAll(records, { onOutcome });
}

async function delivered(acked: Promise<void>): Promise<void> {
  await acked;
  await until(async () => await database.count("orders") >= sent, {
    progress: () => database.count("orders"),
  });
}

/** Kills the database, so that acked records are only in the stream. */
async function strand(acked: Promise<void>): Promise<void> {
  await database.kill();
  await acked;
  assert((await nats[0]!.state("orders")).messages > 0);
}

function restartRouters(nodes: readonly RouterNode[]): Promise<void> {
  return routers.restart(nodes, routerOptions);
}

async function restartNats(): Promise<void> {
  await Promise.all(nats.map((server) => server.restart()));
}
