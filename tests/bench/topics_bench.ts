/** Mirrors 300 small tables from PostgreSQL into a distant Kafka, and reads the topics back. */
import { assert, assertEquals } from "@std/assert";
import { print } from "../../lib/base/platform.ts";
import { compacted, messagesOf } from "../integration/mirror/kafka.ts";
import { KafkaServer } from "../fixtures/servers/kafka.ts";
import { PostgresServer } from "../fixtures/servers/postgres.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { until } from "../fixtures/time/until.ts";

const tables = Array.from({ length: 300 }, (_, n) => `t${n}`), rows = 50;
const tripsMax = 150;

await using kafka = await KafkaServer.start({ roundTripMs: 80 });
await using source = await PostgresServer.start();
await using router = await HostedRouter.start();
const inEach = (statement: (table: string) => string) =>
  source.sql.unsafe(tables.map(statement).join(";"));

async function measure(name: string, work: () => Promise<unknown>) {
  const startMs = performance.now();
  const { length } = await kafka.link.tripsOf(work);
  const seconds = ((performance.now() - startMs) / 1_000).toFixed(1);
  print("stdout", `${name}: ${seconds} s, ${length} trips (bar ${tripsMax})\n`);
  assert(length <= tripsMax);
}

/** Waits until each topic has this many messages. The test's own client does not use the link. */
async function arrival(count: number): Promise<void> {
  const topics = tables.map((name) => ({
    name: `public.${name}`,
    partitions: [{ partitionIndex: 0, timestamp: -1n }],
  }));
  const hasAll = async () =>
    (await kafka.admin.listTopics()).length >= topics.length &&
    (await kafka.admin.listOffsets({ topics }))
      .every(({ partitions }) => partitions[0]!.offset >= count);
  await until(
    () => hasAll().catch(() => false),
    { pollMs: 250, progress: () => kafka.link.roundTrips },
  );
}

await inEach((table) => `create table ${table} (id int primary key, n int);
  insert into ${table} select generate_series(1, ${rows}), 0`);
const read = { url: source.url, tables: ["public.*"], existing_rows: true };
const copy = { brokers: kafka.addresses, mirror: true };
await measure("apply", () =>
  router.apply(JSON.stringify({
    id: "shop",
    enabled: true,
    stages: [
      { id: "read", connector: { postgres: read } },
      { id: "copy", connector: { kafka: copy } },
    ],
    edges: ["read -> copy"],
  })));
await measure("first copy", () => arrival(rows));
await measure("a change in each table", async () => {
  await inEach((table) => `update ${table} set n = 1 where id = 1`);
  await arrival(rows + 1);
});
for (const table of tables) {
  const messages = compacted(await messagesOf(kafka, `public.${table}`));
  assertEquals(
    messages.map(({ value }) => value),
    Array.from(
      { length: rows },
      (_, n) => JSON.stringify({ id: n + 1, n: n === 0 ? 1 : 0 }),
    ),
  );
}
