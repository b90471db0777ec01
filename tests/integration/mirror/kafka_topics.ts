/** Which topics a Kafka mirror takes, and at which it stops. */
import {
  assert,
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { driver } from "../../../lib/connectors/kafka/mirror/sink.ts";
import { openSink } from "../../fixtures/drivers/direct_stage.ts";
import { MockRegistry } from "../../fixtures/mocks/mock_registry.ts";
import { assertTrips, Link } from "../../fixtures/net/link.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { until } from "../../fixtures/time/until.ts";
import { Tables } from "./changes.ts";
import { compacted, messagesOf } from "./kafka.ts";
import { compact, ids, type Situations, Trial } from "./kafka_trial.ts";
import { Memory } from "./memory.ts";
import { MigratingTable } from "./migrating_table.ts";

export const topicSituations: Situations = {
  "stops at a refused message, and goes on when the topic takes it": async (
    server,
  ) => {
    const trial = new Trial(server, "refused"), { changes } = trial;
    await server.createTopic(trial.topic, 1, {
      ...compact,
      "max.message.bytes": "1000",
    });
    const records = [
      ...changes.start(),
      ...ids(30).map((id) =>
        changes.copied({ id, big: "x".repeat(id === 20 ? 2_000 : 1) })
      ),
    ];
    const { message } = await assertRejects(() => trial.write(records), Error);
    assertMatch(
      message,
      /table "public.refused" with the key \{"id":20\}: .*MESSAGE_TOO_LARGE.*"max.message.bytes"/,
    );
    assertEquals((await trial.rows()).length, 20);
    await server.admin.alterConfigs({
      resources: [{
        resourceType: 2,
        resourceName: trial.topic,
        configs: [{ name: "cleanup.policy", value: "compact" }],
      }],
    });
    await until(() => trial.write(records).then(() => true, () => false));
    assertEquals((await trial.rows()).length, 30);
  },

  "names the one table among many whose topic is refused": async (server) => {
    const trial = new Trial(server, "group"), tables = new Tables("group", 6);
    const { table } = tables.all[3]!, names = tables.all.map((it) => it.table);
    // Kafka refuses a name that differs from another one only in "." and "_".
    await server.createTopic("group_t3");
    const records = tables.copy([1, 2]);
    for (
      const work of [() => trial.check(...names), () => trial.write(records)]
    ) {
      await assertRejects(
        work,
        Error,
        `Cannot create the topic "group.t3" for table "group.${table.name}"`,
      );
    }
    trial.given = { topic: "other.{{table}}" };
    await server.createTopic("other.t3", 3, {
      ...compact,
      "max.message.bytes": "1000",
    });
    await trial.write(records);
    const large = tables.each((
      it,
    ) => [it.put({ id: 3, big: "x".repeat(2e3) })]);
    await assertRejects(
      () => trial.write(large),
      Error,
      'table "group.t3" with the key {"id":3}',
    );
    for (const { name } of names) {
      const { length } = compacted(await messagesOf(server, `other.${name}`));
      assertEquals(length, name === table.name ? 2 : 3);
    }
  },

  "reads back more topics than one answer holds": async (server) => {
    const trial = new Trial(server, "full"), tables = new Tables("full", 8);
    const big = "x".repeat(700_000);
    await trial.write(tables.copy([1]));
    const old = tables.each((it) => [it.put({ id: 2, big })]);
    await trial.write(old);
    await trial.write([
      ...tables.each((it) => [it.put({}, { op: "truncate" })]),
      ...tables.each((it) => [it.put({ id: 1 })]),
    ]);
    await trial.write(old);
    for (const { table: { name } } of tables.all) {
      const rows = compacted(await messagesOf(server, `full.${name}`));
      assertEquals(rows.map(({ key }) => key), ['{"id":1}']);
    }
  },

  "registers the schemas of several tables at the same time": async (
    server,
  ) => {
    await using mock = new MockRegistry();
    await using proxy = new TcpProxy(
      Number(new URL(mock.url).port),
      new Link(20),
    );
    const trial = new Trial(server, "subjects", {
      registry: { url: proxy.url },
    });
    const tables = new Tables("subjects", 20);
    const trips = await proxy.link.tripsOf(() => trial.write(tables.copy([1])));
    const logins = trips.filter((trip) => trip === "connect").length;
    assert(logins > 1, "The requests have taken turns on one connection");
    assertTrips(trips, logins + 2 * tables.all.length);
    assertEquals(mock.schemas.length, tables.all.length);
  },

  "writes the deletes of a truncate as Avro if the next row has a new field":
    async (server) => {
      await using mock = new MockRegistry();
      const trial = new Trial(server, "grown", {
        registry: { url: mock.url },
        envelope: "debezium",
      });
      const { changes } = trial;
      await trial.write([...changes.start(), changes.put({ id: 1 })]);
      await trial.write([
        changes.put({}, { op: "truncate" }),
        changes.put({ id: 2, added: "by a function" }),
      ]);
      const messages = await messagesOf(
        server,
        trial.topic,
        (it) => `${it[0]}`,
      );
      assertEquals(messages.map(({ value }) => value), [
        "0",
        "0",
        undefined,
        "0",
      ]);
    },

  "takes only its own topics": async (server) => {
    const trial = new Trial(server, "taken"), { changes } = trial;
    await server.createTopic(trial.topic);
    await server.produce(trial.topic, ["foreign"]);
    await assertRejects(
      () => trial.check({ name: "a b" }, { name: "a_b" }),
      Error,
      'both have the topic "public.a_b"',
    );
    trial.given = { replace_rows: true };
    assertStringIncludes(
      `${await trial.check({ name: "taken" })}`,
      '"cleanup.policy"',
    );
    await trial.write([
      ...changes.start(),
      changes.copied({ id: 1 }),
      changes.end(),
    ]);
    trial.given = { replace_rows: true, envelope: "debezium" };
    await assertRejects(
      () => trial.check({ name: "taken" }),
      Error,
      "another envelope",
    );
  },

  "tells of a topic that has missed the copy": async (server) => {
    const trial = new Trial(server, "missed"),
      records = [trial.changes.announce({ hasCopy: true })];
    await assertRejects(
      () => trial.write(records),
      Error,
      '"public.missed" is missing',
    );
    await server.createTopic(trial.topic, 1, compact);
    await trial.write(records);
    assertStringIncludes(trial.stage.logged[0]!, "conveyor recopy");
    trial.hasRun = true;
    assertStringIncludes(
      `${await trial.check({ name: "missed" })}`,
      "none of the tables",
    );
  },

  "knows that the copy of an empty table leaves no message": async (server) => {
    const trial = new Trial(server, "origin"), { changes } = trial;
    const stage = { ...trial.stage, memory: new Memory() };
    await trial.write([
      ...changes.start(),
      changes.put({ id: 1 }),
      changes.remove(1),
    ]);
    changes.table = { ...changes.table, origin: "second" };
    for (
      const records of [
        [...changes.start(), changes.end()],
        [changes.announce({ hasCopy: true }), changes.put({ id: 2 })],
      ]
    ) {
      await using sink = await openSink(driver, trial.options, stage);
      await sink.write(records);
    }
    assertEquals(await trial.rows(), [[2, null, null]]);
  },

  "follows an empty column and old partitions without a copy": async (
    server,
  ) => {
    for (const envelope of ["none", "debezium_with_schema"]) {
      const trial = new Trial(server, `days_${envelope}`, { envelope });
      const table = new MigratingTable(
        `days_${envelope}`,
        (stage) => openSink(driver, trial.options, stage),
      );
      await table.startMonths();
      await table.migrate({
        columns: { ...table.columns, 9: ["note", "text"] },
      });
      assertEquals((await trial.messages()).length, 3);
      await table.endMonths(async (ids) =>
        assertEquals((await trial.rows()).map(([id]) => `${id}`), ids)
      );
    }
  },

  "sends all rows for a constant column, unless it may omit them": async (
    server,
  ) => {
    for (const constant_columns of ["copy", "omit"]) {
      const trial = new Trial(server, constant_columns, { constant_columns });
      const table = new MigratingTable(
        constant_columns,
        (stage) => openSink(driver, trial.options, stage),
      );
      await table.copy([{ id: 1, email: "a" }]);
      await table.migrate(
        { columns: { ...table.columns, 9: ["role", "text"] }, fill: "user" },
        { id: 2, email: "b", role: "user" },
      );
      assertEquals(await trial.rows(), [[1, "a"], [2, "b", "user"]]);
      assertEquals(
        [
          table.requests,
          /lack a new column.*user/s.test(`${table.stage.logged}`),
        ],
        constant_columns === "copy" ? [1, false] : [0, true],
      );
    }
  },

  "names the old topic after a rename, and advises no copy": async (server) => {
    const trial = new Trial(server, "later"), memory = new Memory();
    // With this memory no router dies, so the first notice reaches the new topic.
    const table = new MigratingTable(
      "earlier",
      (stage) => openSink(driver, trial.options, { ...stage, memory }),
    );
    await table.copy([]);
    await table.migrate({});
    await table.migrate({ name: "later" });
    assertEquals(table.requests, 1);
    await table.copy([{ id: 1, email: "a" }]);
    assertEquals(await trial.rows(), [[1, "a"]]);
    const { logged } = table.stage;
    assertMatch(`${logged}`, /old topic gets no more.*public.earlier/s);
    assertEquals(logged.filter((line) => line.includes("recopy")), []);
  },

  "stops at a topic that was created again, unless a copy starts": async (
    server,
  ) => {
    const trial = new Trial(server, "again"), { changes, topic } = trial;
    const replace = async (): Promise<void> => {
      await server.admin.deleteTopics({ topics: [topic] });
      await until(() =>
        server.createTopic(topic, 1, compact).then(() => true, () => false)
      );
    };
    const memory = new Memory();
    const stage = { ...trial.stage, memory, gaps: memory };
    await using sink = await openSink(driver, trial.options, stage);
    const copy = async (id: number): Promise<void> => {
      await sink.write(changes.start());
      await sink.write([changes.copied({ id }), changes.end()]);
      assertEquals(await trial.rows(), [[id, null, null]]);
    };
    await copy(1);
    await copy(2);
    await replace();
    await copy(3);
    await replace();
    const records = [changes.put({ id: 4 })];
    for (const words of ["no longer lists", "created again", "created again"]) {
      await assertRejects(() => sink.write(records), Error, words);
    }
    await sink[Symbol.asyncDispose]();

    await using restarted = await openSink(driver, trial.options, stage);
    await assertRejects(
      () => restarted.write(records),
      Error,
      "Run: conveyor recopy test",
    );
    assertEquals(await trial.rows(), []);
    stage.memory.accept();
    await restarted.write([
      ...records,
      ...changes.start(),
      changes.copied({ id: 5 }),
    ]);
    assertEquals(await trial.rows(), [[5, null, null]]);
  },
};
