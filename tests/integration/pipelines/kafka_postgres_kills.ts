// deno-lint-ignore-file no-console -- it reports on the console
/**
 * `deno task kills connectors [ROUTERS]`: 100,000 orders in Kafka become exactly 100,000 rows, with
 * the file of the manual on three routers, while each part is killed in turn. An open transaction
 * holds the id of one order, so each fault hits while the sink is in the middle of a batch.
 *
 * A second pipeline copies the changes of that table, and only the idempotency key drops its repeats.
 */
import { assertEquals } from "@std/assert";
import postgres from "postgres";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { example, order } from "./kafka_postgres.ts";

const total = 100_000;
const audit = `
id: audit
enabled: true
stages:
  - id: changes
    connector: { postgres: { url: "\${env:PG_URL}", tables: [orders] } }
  - id: store
    connector:
      postgres:
        url: "\${env:PG_URL}"
        table: audit
        columns: { once: idempotency_key, id: json.after.id }
        on_conflict: nothing
edges: [changes -> store]
`;

const missing = kafkaMissing ?? postgresMissing;
if (missing) throw new Error(missing);
await using kafka = await KafkaServer.start();
await using database = await PostgresServer.start();
const { sql, url } = database;
const routerOptions = { deno: onLoopback, env: { PG_URL: url } };
await using routers = await RouterCluster.start(
  Number(Deno.args[0] ?? 3),
  routerOptions,
  [
    `--connector-hosts=${kafka.proxiedAddress},127.0.0.1:${database.port}`,
  ],
);

const faults = Object.entries({
  "all routers": () => routers.restart(routers.nodes, routerOptions),
  // This router stays down during the next faults, so the others must take its partitions.
  "one router": (round: number) =>
    routers.nodes.length < 3
      ? routers.restart(routers.nodes, routerOptions)
      : routers.nodes[round % 3]!.kill(),
  "the connections to the broker": () => kafka.proxy.cut(),
  "the database": () => database.restart(),
  "the broker": () => kafka.restart(),
});

try {
  await applyPipelines();
  const rounds = [...faults, ...faults];
  const length = total / rounds.length;
  for (const [round, [victim, kill]] of rounds.entries()) {
    const ids = Array.from({ length }, (_, at) => round * length + at);
    await whileWriting(ids, async () => {
      console.log(
        `Killing ${victim} at ${await database.count("orders")} rows`,
      );
      await kill(round);
    });
  }
  await verify();
  console.log(`${total} orders became ${total} rows and ${total} changes`);
} catch (error) {
  for (const { runs, process } of routers.nodes) {
    if (runs) console.error(process.lines.join("\n"));
  }
  console.error((await routers.ctl("status")).stdout);
  throw error;
}

async function applyPipelines(): Promise<void> {
  const orders = example("kafka", "orders", kafka.proxiedAddress);
  await kafka.createTopic("orders", 4);
  await sql.unsafe(orders.sql);
  await sql`create table audit (once text primary key, id bigint)`;
  await routers.apply(audit);
  await routers.apply(orders.yaml);
  await until(async () =>
    (await sql`select from pg_stat_replication where state = 'streaming'`)
      .length > 0
  );
}

/** Produces these orders, and calls `fault` when the sink has reached the one in the middle. */
async function whileWriting(
  ids: readonly number[],
  fault: () => Promise<void>,
): Promise<void> {
  const blocker = postgres(url, { max: 1, onnotice: () => {} });
  try {
    await blocker`begin`;
    await blocker`insert into orders values (${ids[ids.length >> 1]!})`;
    await kafka.produce("orders", ids.map(order));
    await until(
      async () =>
        (await sql`select from pg_locks where locktype = 'transactionid' and not granted`)
          .length > 0,
      { progress: () => database.count("orders") },
    );
    await fault();
  } finally {
    await blocker.end({ timeout: 0 });
  }
}

async function verify(): Promise<void> {
  await until(async () => await database.count("audit") >= total, {
    progress: () => database.count("audit"),
  });
  const [counts] = await sql`select
    (select count(*)::int from orders) as rows,
    (select count(*)::int from orders
      where customer = 'customer ' || id and total = id + 0.5) as intact,
    (select count(*)::int from audit) as changes,
    (select count(distinct id)::int from audit) as changed`;
  assertEquals(counts, {
    rows: total,
    intact: total,
    changes: total,
    changed: total,
  });
  const { stdout } = await routers.ctl("letters", "list", "-o", "json");
  assertEquals(JSON.parse(stdout), []);
}
