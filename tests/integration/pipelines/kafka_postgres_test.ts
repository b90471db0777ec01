/** Runs the files of the manual with a router, `ctl`, Kafka and PostgreSQL. */
import {
  assertEquals,
  assertNotEquals,
  assertStringIncludes,
} from "@std/assert";
import { kafkaSource } from "../../../lib/connectors/kafka/definition.ts";
import { driver } from "../../../lib/connectors/kafka/source.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import {
  optionsOf,
  Reading,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { example, order } from "./kafka_postgres.ts";

testOrSkip(kafkaMissing ?? postgresMissing, "kafka and postgres", async (t) => {
  await using kafka = await KafkaServer.start();
  await using database = await PostgresServer.start();
  const { sql, url } = database;
  await using router = await HostedRouter.start({ env: { PG_URL: url } });
  const orders = example("kafka", "orders", kafka.address);
  const customers = example("postgres", "customers", kafka.address);
  const hasRows = (table: string, count: number) =>
    until(async () => await database.count(table) === count);
  const shows = (text: string, ...command: string[]) =>
    until(async () => (await router.ctl(...command)).stdout.includes(text));
  const slotIsRead = () =>
    until(async () =>
      (await sql`select from pg_stat_replication where state = 'streaming'`)
        .length > 0
    );

  await t.step(
    "apply names a missing topic, table and unique key",
    async () => {
      const { code, stderr } = await router.tryApply(orders.yaml);
      assertNotEquals(code, 0);
      assertStringIncludes(stderr, 'topic "orders": it does not exist');
      assertStringIncludes(stderr, 'table "orders": it does not exist');
      await kafka.createTopic("orders");
      await sql`create table orders (id int)`;
      assertStringIncludes(
        await router.apply(orders.yaml),
        "no unique key for on_conflict",
      );
      await sql`drop table orders`;
    },
  );

  await t.step(
    "orders become rows, and a refused one a dead letter",
    async () => {
      await sql.unsafe(orders.sql);
      assertEquals(await router.apply(orders.yaml), "");
      await kafka.produce("orders", [
        '{"id":0,"total":0}',
        '{"id":"x","total":1}',
        order(1),
      ]);
      await hasRows("orders", 1);
      assertEquals(
        [...await sql`table orders`],
        [{
          id: "1",
          customer: "customer 1",
          total: "1.5",
        }],
      );
      await shows("invalid input syntax for type bigint", "letters", "list");
    },
  );

  await t.step(
    "new partitions, a recreated topic and an edited one are read",
    async () => {
      await kafka.admin.createPartitions({
        topics: [{ name: "orders", count: 2, assignments: null }],
      });
      await kafka.leads("orders", 2);
      await kafka.produce("orders", [order(2)], 1);
      await hasRows("orders", 2);
      await kafka.admin.deleteTopics({ topics: ["orders"] });
      await kafka.createTopic("orders");
      await kafka.produce("orders", [order(3)]);
      await hasRows("orders", 3);
      await kafka.createTopic("other");
      await kafka.produce("other", [order(4)]);
      await router.apply(orders.yaml.replace("topic: orders", "topic: other"));
      await hasRows("orders", 4);
    },
  );

  await t.step("a record waits for a missing table", async () => {
    await sql`alter table orders rename to away`;
    await kafka.produce("other", [order(5)]);
    await shows('table "orders": it does not exist', "status");
    await sql`alter table away rename to orders`;
    await hasRows("orders", 5);
  });

  await t.step("columns get parts of the record", async () => {
    const ticks = example("postgres", "ticks", kafka.address);
    await sql.unsafe(ticks.sql);
    await router.apply(ticks.yaml);
    await hasRows("ticks", 10);
    const whole =
      await sql`select from ticks where body->'n' = to_jsonb(n) and at <= now()`;
    assertEquals(whole.length, 10);
  });

  await t.step(
    "changes become messages, and delete drops the slot",
    async () => {
      await sql.unsafe(customers.sql);
      await kafka.createTopic("customers");
      await router.apply(customers.yaml);
      await slotIsRead();
      await router.ctl("disable", "customers");
      assertStringIncludes(
        await router.process.line("Disabled pipeline"),
        "conveyor_customers_changes",
      );
      await sql`insert into customers values (1, 'Ada')`;
      await router.ctl("enable", "customers");
      const options = optionsOf(kafkaSource, {
        brokers: [kafka.address],
        topic: "customers",
      });
      const reader = driver.open(options, stageOf()) as Reader;
      using _reader = { [Symbol.dispose]: () => reader.close!() };
      await using reading = new Reading(
        reader,
      );
      const [message] = await reading.take(1);
      assertEquals(textOf(message!.key), '{"id":1}');
      assertEquals(JSON.parse(textOf(message!.payload)).after, {
        id: 1,
        name: "Ada",
      });
      const { code, stderr } = await router.ctl(
        "delete",
        "customers",
        "--force",
      );
      assertEquals([code, stderr], [0, ""]);
      assertEquals(await database.count("pg_replication_slots"), 0);
      assertEquals(await database.count("pg_publication"), 0);
    },
  );

  await t.step("an advertised broker needs a grant", async () => {
    const bootstrap = kafka.address.replace("127.0.0.1", "localhost");
    await using strict = await HostedRouter.start({
      env: { PG_URL: url },
      args: [`--connector-hosts=${bootstrap},127.0.0.1:${database.port}`],
    });
    const { stderr } = await strict.tryApply(
      orders.yaml.replace(kafka.address, bootstrap),
    );
    assertStringIncludes(
      stderr,
      `"${kafka.address}", which Kafka advertises: add it to --connector-hosts`,
    );
  });

  await t.step("status and delete name the servers that are down", async () => {
    await router.apply(customers.yaml);
    await slotIsRead();
    await Promise.all([kafka.kill(), database.kill()]);
    await shows(`ECONNREFUSED ${kafka.address}`, "status", "orders");
    await shows("Cannot use PostgreSQL", "status", "customers");
    const { stderr } = await router.ctl("delete", "customers", "--force");
    assertStringIncludes(
      stderr,
      'Cannot remove replication slot "conveyor_customers',
    );
    assertEquals(
      router.process.lines.filter((line) => /elephant|crashed/.test(line)),
      [],
    );
  });
});
