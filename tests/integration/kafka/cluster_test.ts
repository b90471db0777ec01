/**
 * Three brokers under a sink, a source and a mirror, with faults that the seed chooses. PostgreSQL's changes go
 * to the topic "changes", from there to "copies", and to the mirror's topics. Another client reads them all.
 */
import { Buffer } from "node:buffer";
import { assertEquals, assertMatch } from "@std/assert";
import { pause } from "../../../lib/base/pause.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { testSeed } from "../../fixtures/test_seed.ts";
import { until } from "../../fixtures/time/until.ts";
import { messagesOf } from "../mirror/kafka.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

const isLong = Deno.args.includes("long");
const partitions = 3, keys = 24;
const topics = ["changes", "copies", "public.items"];
const random = seededRandom(testSeed);
const below = (count: number) => Math.floor(random() * count);
const shuffled = <T>(items: readonly T[]): T[] =>
  items.map((item) => ({ item, at: random() }))
    .sort((a, b) => a.at - b.at).map(({ item }) => item);

/** The versions of each row, in their order. */
type Versions = number[][];

/** Each fault ends with three running brokers. */
const faults: Record<string, (server: KafkaServer) => Promise<unknown>> = {
  async "kills a leader"(server) {
    const leader = await server.leaderOf(topics[below(3)]!, below(partitions));
    await leader.kill();
    await allLed(server);
    await leader.restart();
  },
  "moves leaders": (server) => reassign(server, 3),
  "reassigns partitions": (server) => reassign(server, 2),
  ...isLong && {
    async "restarts a broker before the cluster misses it"(server) {
      await server.brokers[below(3)]!.restart();
    },
    async "freezes a leader"(server) {
      const leader = await server.leaderOf(
        topics[below(3)]!,
        below(partitions),
      );
      await leader.whileFrozen(() => allLed(server));
    },
    async "kills two brokers"(server) {
      const two = shuffled(server.brokers).slice(1);
      await Promise.all(two.map((broker) => broker.restart()));
    },
  },
};

async function allLed(server: KafkaServer): Promise<void> {
  for (const topic of topics) {
    for (let at = 0; at < partitions; at++) await server.leaderOf(topic, at);
  }
}

async function reassign(server: KafkaServer, count: number): Promise<void> {
  const moves = topics.flatMap((topic) =>
    Array.from({ length: partitions }, (_, partition) => {
      const replicas = shuffled(server.brokers).slice(0, count);
      return server.moveLeader(topic, partition, replicas[0]!, replicas);
    })
  );
  await Promise.all(moves);
}

/** Undefined while a partition has no leader. */
async function versionsIn(
  server: KafkaServer,
  topic: string,
): Promise<Versions | undefined> {
  const messages = await messagesOf(server, topic).catch(() => undefined);
  const versions: Versions = Array.from({ length: keys }, () => []);
  for (const { value } of messages ?? []) {
    const json = JSON.parse(value!), { id, version } = json.after ?? json;
    versions[id]!.push(version);
  }
  return messages && versions;
}

function pipeline(id: string, from: object, to: { kafka: object }): string {
  // After a long outage, a stage that may replace by key writes the newest record of each key once more.
  const appends = !("mirror" in to.kafka) && { replaces_by: "nothing" };
  const stages = [
    { id: "read", connector: from },
    { id: "write", connector: to, ...appends },
  ];
  return JSON.stringify({
    id,
    enabled: true,
    stages,
    edges: ["read -> write"],
  });
}

testOrSkip(
  kafkaMissing ?? postgresMissing,
  `kafka on three brokers, seed ${testSeed}`,
  async (t) => {
    await using server = await KafkaServer.start({ brokers: 3 });
    await using database = await PostgresServer.start();
    await using router = await EmbeddedRouter.start();
    const { sql, url } = database, brokers = server.addresses;
    const kafka = (options: object) => ({ kafka: { brokers, ...options } });
    const gaps = async () => (await router.ctl("gaps")).stdout;
    const noGaps = await gaps();

    await t.step("loses, repeats and reorders nothing", async (t) => {
      for (const topic of topics) await server.createTopic(topic, partitions);
      await sql`create table items (id int primary key, version int)`;
      const table = { url, tables: ["items"] };
      await router.apply(
        pipeline("sink", { postgres: table }, kafka({ topic: "changes" })),
      );
      await router.apply(
        pipeline(
          "source",
          kafka({ topic: "changes", group: "copier" }),
          kafka({ topic: "copies" }),
        ),
      );

      let version = 0;
      const write =
        () => sql`insert into items select id, ${++version} from generate_series(0, ${
          keys - 1
        }) id
        on conflict (id) do update set version = excluded.version`;
      const arrives = async (wanted: number) => {
        for (const topic of topics) {
          await until(
            async () =>
              (await versionsIn(server, topic))?.every((each) =>
                each.includes(wanted)
              ) ?? false,
            250,
          );
        }
      };
      // A row that is written during the mirror's copy comes from PostgreSQL more than once.
      await write();
      await router.apply(
        pipeline(
          "mirror",
          { postgres: { ...table, existing_rows: true } },
          kafka({ mirror: true }),
        ),
      );
      await arrives(1);
      const ending = new AbortController();
      const load = (async () => {
        for (; !ending.signal.aborted; await pause(25)) await write();
      })();
      try {
        for (const [name, fault] of shuffled(Object.entries(faults))) {
          await t.step(name, async () => {
            await fault(server);
            await arrives(version);
          });
        }
      } finally {
        ending.abort();
        await load;
      }
      await arrives(version);
      for (const topic of topics) {
        let versions: Versions | undefined;
        await until(async () =>
          Boolean(versions = await versionsIn(server, topic))
        );
        const breaks = versions!.flatMap((all, id) =>
          all.flatMap((each, at) =>
            each === (all[at - 1] ?? 0) + 1
              ? []
              : `row ${id}: ${each} after ${all[at - 1]}`
          )
        );
        assertEquals(breaks, [], topic);
      }
      assertEquals(await gaps(), noGaps);
    });

    await t.step(
      "reads a damaged batch from another replica, as the gap advises",
      async () => {
        await server.createTopic("payments");
        await server.createTopic("paid");
        await server.produce("payments", ["100"]);
        const leader = await server.leaderOf("payments");
        const path = `${leader.logFolder("payments")}/${"0".repeat(20)}.log`;
        const other = server.brokers.find((broker) => broker !== leader)!;
        const bytes = Buffer.from(await Deno.readFile(path));
        bytes.write("9", bytes.lastIndexOf("100"));
        await Deno.writeFile(path, bytes);
        await router.apply(
          pipeline(
            "pay",
            kafka({ topic: "payments" }),
            kafka({ topic: "paid" }),
          ),
        );
        await until(async () => await gaps() !== noGaps);
        assertMatch(await gaps(), /offsets 0 to 0 .* damaged/);
        await server.moveLeader("payments", 0, other);
        assertEquals((await router.ctl("gaps", "accept", "pay")).code, 0);
        const paid = async () =>
          (await messagesOf(server, "paid")).map(({ value }) => value);
        await until(async () => (await paid()).length > 0);
        assertEquals(await paid(), ["100"]);
      },
    );
  },
);
