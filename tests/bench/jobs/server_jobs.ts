/** The jobs between Kafka and PostgreSQL. Each starts with a backlog. */
import { assertEquals } from "@std/assert";
import { Consumer, stringDeserializers } from "@platformatic/kafka";
import type { KafkaServer } from "../../fixtures/servers/kafka.ts";
import type { PostgresServer } from "../../fixtures/servers/postgres.ts";
import { MockRegistry } from "../../fixtures/mocks/mock_registry.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import {
  addCents,
  amountOf,
  checkNumbers,
  columns,
  note,
  orders,
} from "./orders.ts";
import { applyLines, type Figures, watch } from "./watch.ts";

export interface Servers {
  readonly kafka: KafkaServer;
  readonly database: PostgresServer;
}

const partitions = 4;

const orderSchema = {
  type: "record",
  name: "Order",
  fields: Object.entries({
    id: "long",
    customer: "string",
    email: "string",
    amount: "long",
    created: { type: "long", logicalType: "timestamp-micros" },
    note: ["null", "string"],
  }).map(([name, type]) => ({ name, type })),
};

export async function kafkaJob(
  total: number,
  { kafka, database: { sql, url } }: Servers,
  format: "json" | "avro" = "json",
  name = "orders",
): Promise<Figures> {
  const size = total / partitions;
  await using mock = new MockRegistry();
  const avro = format === "avro"
    ? await mock.avro(name, orderSchema)
    : undefined;
  await kafka.createTopic(name, partitions);
  for (let n = 0; n < partitions; n++) {
    const texts = orders(n * size, (n + 1) * size);
    await kafka.produce(name, avro ? texts.map(avro) : texts, n);
  }
  await sql.unsafe(`create table ${name} (${columns}, cents bigint)`);
  await using router = await HostedRouter.start();
  await applyLines(router, [
    {
      connector: {
        kafka: {
          brokers: [kafka.address],
          topic: name,
          ...avro && { registry: { url: mock.url } },
        },
      },
    },
    addCents,
    {
      connector: { postgres: { url, table: name, on_conflict: "nothing" } },
    },
  ]);
  // Each partition has a range of ids, so the index shows the progress. A count would take a core.
  const progress = `
    select coalesce(sum((select max(id) + 1 - low from ${name}
      where id >= low and id < low + ${size})), 0)::int as done
    from generate_series(0, ${total - 1}, ${size}) low`;
  const figures = await watch(
    router,
    total,
    async () => (await sql.unsafe(progress))[0]!.done,
  );
  const [found] = await sql`select count(*)::int, sum(cents)::float8 from ${
    sql(name)
  }`;
  assertEquals(found, { count: total * 0.9, sum: amountOf(total) * 100 });
  return figures;
}

export async function changesJob(
  total: number,
  transactionRows: number,
  { kafka, database: { sql, url } }: Servers,
): Promise<Figures> {
  const name = `changes_${transactionRows}`;
  await kafka.createTopic(name, 1);
  await sql.unsafe(`create table ${name} (${columns})`);
  await sql.unsafe(`create publication ${name} for table ${name}`);
  await sql`select pg_create_logical_replication_slot(${name}, 'pgoutput')`;
  await sql.unsafe(`do $$ begin
    for low in 0..${total - 1} by ${transactionRows} loop
      insert into ${name} select n, 'customer-' || n % 9973, 'user' || n % 9973 || '@example.com',
        n % 10 * n, '2026-01-31T08:00:00Z', '${note}'
      from generate_series(low, least(low + ${transactionRows}, ${total}) - 1) n;
      commit;
    end loop; end $$`);
  await using router = await HostedRouter.start();
  await applyLines(router, [
    { connector: { postgres: { url, publication: name, slot: name } } },
    { connector: { kafka: { brokers: [kafka.address], topic: name } } },
  ]);
  return await watchTopic(router, kafka, name, total);
}

/** Waits until the topic has the first orders, and checks them. */
export async function watchTopic(
  router: HostedRouter,
  kafka: KafkaServer,
  name: string,
  total: number,
): Promise<Figures> {
  const consumer = new Consumer({
    ...kafka.client,
    groupId: name,
    deserializers: stringDeserializers,
  });
  try {
    const topics = [name];
    const figures = await watch(
      router,
      total,
      async () =>
        Number((await consumer.listOffsets({ topics })).get(name)![0]),
    );
    const values: string[] = [];
    const messages = await consumer.consume({ topics, mode: "earliest" });
    for await (const { value } of messages) {
      if (values.push(value!) === total) break;
    }
    checkNumbers(values, "amount", { count: total, sum: amountOf(total) });
    return figures;
  } finally {
    await consumer.close(true);
  }
}
