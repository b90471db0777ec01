/** `kafka` with `mirror: true` against a real broker: first the driver alone, then behind a source. */
import {
  assert,
  assertEquals,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { FencedProducer } from "../../../lib/connectors/kafka/mirror/fenced_producer.ts";
import { MirrorClient } from "../../../lib/connectors/kafka/mirror/mirror_client.ts";
import {
  KafkaTarget,
  type Reports,
} from "../../../lib/connectors/kafka/mirror/target.ts";
import {
  openTopic,
  withTemplate,
} from "../../../lib/connectors/kafka/mirror/topics.ts";
import { ByteWriter } from "../../../lib/core/records/byte_writer.ts";
import { ChangeCursor } from "../../../lib/connectors/shared/mirror/cursor.ts";
import { MirrorSession } from "../../../lib/connectors/shared/mirror/session.ts";
import { batchOf } from "../../fixtures/drivers/batches.ts";
import { codecOf, schemaOf } from "../../fixtures/formats/schema_samples.ts";
import { MockRegistry } from "../../fixtures/mocks/mock_registry.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { createEveryType, insertEveryValue } from "./all_types.ts";
import { compacted, messagesOf } from "./kafka.ts";
import { topicSituations } from "./kafka_topics.ts";
import { compact, ids, type Situations, Trial } from "./kafka_trial.ts";
import { Memory } from "./memory.ts";

const situations: Situations = {
  "creates a compacted topic, with tombstones for deletes and old keys": async (
    server,
  ) => {
    const trial = new Trial(server, "plain"), { changes } = trial;
    await trial.write([
      ...changes.start(),
      changes.copied({ email: "a", id: 1 }),
      changes.end(),
      changes.put({ id: 2, email: "a", more: [1] }, { before: { id: 1 } }),
      changes.put({ id: 2 }, { op: "delete" }),
    ]);
    assertEquals(
      (await trial.messages()).map(({ key, value }) => [key, value]),
      [
        ['{"id":1}', '{"id":1,"email":"a","big":null}'],
        ['{"id":1}', undefined],
        ['{"id":2}', '{"id":2,"email":"a","big":null,"more":[1]}'],
        ['{"id":2}', undefined],
      ],
    );
    assertEquals(await trial.check({ name: "plain" }), []);
  },

  "skips a repeat, and keeps each key in its partition when the topic grows":
    async (server) => {
      const trial = new Trial(server, "repeats"), { changes } = trial;
      await server.createTopic(trial.topic, 3, compact);
      const version = (email: string) =>
        ids(20).map((id) => changes.put({ id, email }));
      const old = [...changes.start(), ...version("old")];
      await trial.write([...old, ...version("new"), ...old]);
      await trial.write(old);
      assertEquals(await trial.rows(), ids(20).map((id) => [id, "new", null]));
      await server.admin.createPartitions({
        topics: [{ name: trial.topic, count: 5, assignments: null }],
      });
      await server.leads(trial.topic, 5);
      await trial.write(version("last"));
      assertEquals(await trial.rows(), ids(20).map((id) => [id, "last", null]));
    },

  "writes Avro, across a new column, an omitted value and a second copy":
    async (server) => {
      await using mock = new MockRegistry();
      const registry = { url: mock.url };
      for (const envelope of ["none", "debezium"]) {
        const trial = new Trial(server, `avro_${envelope}`, {
          registry,
          key_schema: {},
          envelope,
        });
        const { changes } = trial, big = { id: 1, email: "a", big: "é" };
        assertEquals(await trial.check({ name: changes.table.name }), []);
        await trial.write([
          ...changes.start(),
          changes.copied({ id: 9 }),
          changes.end(),
        ]);
        const added = [
          ["net €", "numeric(5,2)"],
          ["at", "timestamp with time zone"],
        ] as const;
        const later = [...changes.start(), changes.copied(big)];
        changes.table = {
          ...changes.table,
          columns: [...changes.table.columns, ...added],
        };
        const at = "2026-01-01T00:00:00.123456Z";
        later.push(
          changes.announce(),
          changes.put(
            { id: 1, email: "b", "net €": -1.5, at },
            { unchanged: ["big"] },
          ),
          changes.put({ id: 2, "net €": "NaN" }),
          changes.end(),
        );
        mock.intercept = () => new Response("", { status: 503 });
        await assertRejects(() => trial.write(later), Error, "schema registry");
        mock.intercept = () => undefined;
        await trial.write(later);
        const codecs = await Promise.all(
          mock.schemas.map(({ schema }) => codecOf(schemaOf("avro", schema))),
        );
        const messages = compacted(
          await messagesOf(
            server,
            trial.topic,
            (bytes) => codecs[bytes[4]! - 1]!.decode(bytes.subarray(5)),
          ),
        );
        assertEquals(
          messages.map((
            { key, value, headers },
          ) => [
            key,
            JSON.parse(value!).after ?? JSON.parse(value!),
            headers["conveyor.exact"],
          ]),
          [
            ['{"id":1}', { ...big, email: "b", net__: -1.5, at }, undefined],
            ['{"id":2}', {
              id: 2,
              email: null,
              big: null,
              net__: null,
              at: null,
            }, '{"net €":"NaN"}'],
          ],
        );
        trial.given = { envelope };
        await assertRejects(
          () => trial.write([changes.put(big)]),
          Error,
          "or format",
        );
      }
    },

  "refuses a late request of an earlier producer": async (server) => {
    const trial = new Trial(server, "fenced"), { changes, stage } = trial;
    await trial.write(changes.start());
    const { options } = trial, session = new MirrorSession(options, stage);
    const mirror = new KafkaTarget(session, options, {} as Reports);
    using closing = new DisposableStack();
    closing.defer(() => mirror.close());
    const earlier = await FencedProducer.start(mirror);
    earlier.changes = new ChangeCursor(batchOf([]), 60_000);
    const { place } =
      (await openTopic(mirror, changes.table))!.partitions[0]!.log;
    earlier.add(place, 0, new ByteWriter().text('{"id":1}'), undefined, "");
    await trial.write([changes.put({ id: 1 })]);
    await assertRejects(() => earlier.flush(), Error, "INVALID_PRODUCER_EPOCH");
    assertEquals(await trial.rows(), [[1, null, null]]);
  },

  "deletes old keys at a truncate and at the end of a copy": async (server) => {
    for (const envelope of ["none", "debezium", "debezium_with_schema"]) {
      const trial = new Trial(server, `swept_${envelope}`, { envelope }),
        { changes } = trial;
      await server.createTopic(trial.topic, 2, compact);
      const first = [
        ...changes.start(),
        ...ids(50).map((id) => changes.copied({ id })),
        changes.end(),
      ];
      await trial.write([
        ...first,
        ...changes.start(),
        changes.copied({ id: 7 }),
      ]);
      await trial.write([changes.put({ id: 8 }), changes.end()]);
      assertEquals(await trial.rows(), [[7, null, null], [8, null, null]]);
      const last = [
        changes.put({}, { op: "truncate" }),
        changes.put({ id: 8, email: "new" }),
      ];
      await trial.write(last);
      await trial.write(last.slice(0, 1));
      assertEquals(await trial.rows(), [[8, "new", null]]);
      if (envelope === "none") continue;
      const json = JSON.parse(
        (await trial.messages()).findLast(({ key, value }) =>
          value && key.includes('"id":7')
        )!.value!,
      );
      const { op, before, after } = json.payload ?? json;
      assertEquals([op, before, after], ["d", { id: 7 }, null]);
    }
  },

  "finds old keys in several passes if they need too much memory": async (
    server,
  ) => {
    const trial = new Trial(server, "passes"), { changes, stage } = trial;
    await trial.write([
      ...changes.start(),
      ...ids(300).map((id) => changes.copied({ id })),
    ]);
    const options = withTemplate(trial.options),
      client = new MirrorClient(options);
    using closing = new DisposableStack();
    closing.defer(() => client.close());
    const { log } =
      (await openTopic({ options, stage, client }, changes.table))!
        .partitions[0]!;
    const passes = await Array.fromAsync(
      log.oldKeys(() => true, 5_000),
      (keys) => [...keys],
    );
    assert(passes.every(({ length }) => length < 70));
    assertEquals(
      passes.flat().sort(),
      ids(300).map((id) => `{"id":${id}}`).sort(),
    );
  },

  "takes omitted values from the topic, also in a repeat": async (server) => {
    for (const envelope of ["none", "debezium_with_schema"]) {
      const trial = new Trial(server, `large_${envelope}`, { envelope }),
        { changes } = trial;
      await server.createTopic(trial.topic, 3, compact);
      const unchanged = ["big"];
      await trial.write([
        ...changes.start(),
        ...ids(5_000).map((id) => changes.copied({ id, big: `big ${id}` })),
      ]);
      const updates = [
        changes.put({ id: 0, email: "a" }, { unchanged }),
        changes.put({ id: 1, big: "new" }),
        changes.put({ id: 1, email: "b" }, { unchanged }),
        ...[2, 3, 4].flatMap((id) => [
          changes.put({ id: -id }, { unchanged, before: { id } }),
          changes.put({ id, big: "other" }),
        ]),
        changes.put({ id: -9 }, { unchanged }),
      ];
      for (const from of [0, 3, 5, 7]) {
        await trial.write(updates.slice(from));
        assertEquals((await trial.rows()).slice(0, 6), [
          ...[4, 3, 2].map((id) => [-id, null, `big ${id}`]),
          [0, "a", "big 0"],
          [1, "b", "new"],
          [2, null, "other"],
        ]);
      }
      assertStringIncludes(trial.stage.logged[0]!, "replica identity full");
    }
  },

  "keeps a computed field, but no unknown column, if an update omits a value":
    async (server) => {
      const trial = new Trial(server, "computed");
      const { changes } = trial;
      Object.assign(trial.stage, { memory: new Memory() });
      await trial.write([
        ...changes.start(),
        changes.copied({ id: 2, email: "secret", big: "" }),
        changes.copied({ id: 1, email: "secret", big: "a b", words: 2 }),
      ]);
      const columns = changes.table.columns.filter(([it]) => it !== "email");
      changes.table = { ...changes.table, columns };
      await trial.write([changes.move(1, 3), changes.move(2, 4)]);
      assertEquals(await trial.rows(), [[3, "a b", 2], [4, "", null]]);
    },

  ...topicSituations,

  "mirrors every type from PostgreSQL in Debezium's envelope, and as Avro":
    async (
      server,
    ) => {
      await using source = await PostgresServer.start();
      await using router = await HostedRouter.start();
      await using mock = new MockRegistry();
      const envelopes = ["none", "debezium"];
      const { sql } = source;
      await createEveryType(sql);
      await insertEveryValue(sql);
      await sql.unsafe(`
      create table orders (id int primary key, price numeric(6,2), big text);
      alter table orders alter big set storage external;
      insert into orders values (1, 'NaN', repeat('x', 9000))`);
      const { stdout, stderr } = await router.tryApply(JSON.stringify({
        id: "shop",
        enabled: true,
        stages: [
          {
            id: "read",
            connector: {
              postgres: {
                url: source.url,
                tables: ["public.*"],
                existing_rows: true,
              },
            },
          },
          {
            id: "copy",
            connector: {
              kafka: {
                brokers: [server.address],
                mirror: true,
                topic: "shop.{{table}}",
                envelope: "debezium",
              },
            },
          },
          ...envelopes.map((envelope) => ({
            id: envelope,
            connector: {
              kafka: {
                brokers: [server.address],
                mirror: true,
                topic: `${envelope}.{{table}}`,
                envelope,
                registry: { url: mock.url },
                key_schema: {},
              },
            },
          })),
        ],
        edges: ["copy", ...envelopes].map((id) => `read -> ${id}`),
      }));
      assertStringIncludes(
        stdout + stderr,
        'alter table "public"."orders" replica identity full',
      );
      const has = async (topic: string, count: number) => {
        await until(() =>
          messagesOf(server, topic).then(
            ({ length }) => length >= count,
            () => false,
          )
        );
        return await messagesOf(server, topic);
      };
      const types = await has(
        "shop.every_type",
        (await sql`select from every_type`).length,
      );
      for (const { value } of types) assertEquals(JSON.parse(value!).op, "r");
      await has("shop.orders", 1);
      await sql`update orders set price = 1.28`;
      await sql`alter table orders replica identity full`;
      await sql`update orders set price = null`;
      await sql`update orders set id = 2`;
      const messages = await has("shop.orders", 6), big = "x".repeat(9_000);
      const row = (id: number, price: string | null = null) => ({
        id,
        price,
        big,
      });
      assertEquals(
        messages.map(({ key, value = "{}", headers }) => {
          const { op, before, after } = JSON.parse(value);
          return [key, op, before, after, headers["conveyor.exact"]];
        }),
        [
          ['{"id":1}', "r", null, row(1), '{"price":"NaN"}'],
          ['{"id":1}', "u", null, row(1, "AIA="), undefined],
          ['{"id":1}', "u", row(1, "AIA="), row(1), undefined],
          ['{"id":1}', "d", row(1), null, undefined],
          ['{"id":1}', undefined, undefined, undefined, undefined],
          ['{"id":2}', "c", null, row(2), undefined],
        ],
      );
      const { name, db, schema, table, snapshot } =
        JSON.parse(messages[0]!.value!).source;
      assertEquals(
        [name, db, schema, table, snapshot],
        ["shop", "postgres", "public", "orders", "true"],
      );
      for (const envelope of envelopes) {
        await has(`${envelope}.every_type`, types.length);
        await has(`${envelope}.orders`, envelope === "none" ? 5 : 6);
      }
      assertStringIncludes(
        router.process.lines.join("\n"),
        "cannot hold a value exactly",
      );
    },
};

testOrSkip(kafkaMissing ?? postgresMissing, "a Kafka mirror", async (test) => {
  await using server = await KafkaServer.start();
  for (const [name, run] of Object.entries(situations)) {
    await test.step(name, () => run(server));
  }
});

testOrSkip(
  kafkaMissing,
  "a mirror asks for each topic alone if together they have too many partitions",
  async () => {
    await using server = await KafkaServer.start();
    // One request can have 10,000.
    await server.restartWith("num.partitions=4000");
    const tables = ["a", "b", "c"].map((name) => ({ name }));
    assertEquals(await new Trial(server, "a").check(...tables), []);
  },
);
