/** Each kind of source says how much an edit skips, and a buffer keeps its records over a rename. */
import { assertEquals, assertMatch } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import { redisMissing, RedisServer } from "../../fixtures/servers/redis.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";

testOrSkip(
  natsMissing ?? redisMissing,
  "edits of sources",
  async ({ step }) => {
    await using nats = await NatsServer.start();
    await using redis = await RedisServer.start();
    await using router = await HostedRouter.start();
    using db = new DatabaseSync(`${router.folder}/a.db`, { timeout: 30_000 });
    db.exec(
      "pragma journal_mode = wal; create table a (n integer primary key)",
    );
    await nats.use(({ manager }) =>
      manager.streams.add({ name: "a", subjects: ["a"] })
    );
    const sources: Record<string, [options: string, add: () => unknown]> = {
      file: [
        "path: a.jsonl, follow: true",
        () =>
          Deno.writeTextFile(`${router.folder}/a.jsonl`, "{}\n", {
            append: true,
          }),
      ],
      sqlite: [
        'path: a.db, query: "select n from a", cursor: n, key: [n]',
        () => db.exec("insert into a default values"),
      ],
      nats: [
        `servers: ["${nats.address}"], stream: a`,
        () => nats.use(({ client }) => client.publish("a", "x")),
      ],
      redis: [
        `url: "${redis.url}", stream: a`,
        () => redis.use((client) => client.xadd("a", "*", "n", "1")),
      ],
    };
    for (const [id, [options, add]] of Object.entries(sources)) {
      await step(`${id} has a gap only if something is unread`, async () => {
        const file = (
          connector: string,
          enabled = false,
        ) => `{ id: ${id}, enabled: ${enabled}, edges: [in -> out], stages: [
          { id: in, connector: ${connector} }, { id: out, connector: log }] }`;
        await Deno.writeTextFile(
          `${router.folder}/edit.yaml`,
          file("generate"),
        );
        const diff = async () =>
          (await router.ctl("apply", "-f", "edit.yaml", "--diff")).stderr;
        await add();
        await router.apply(file(`{ ${id}: { ${options} } }`, true));
        await until(async () =>
          /position in .* is left behind\n/.test(await diff())
        );
        await router.ctl("pause", id, "--drain");
        await add();
        assertMatch(
          await router.apply(file("generate")),
          /never read \([13]\)/,
        );
        assertMatch(
          (await router.ctl("gaps", id)).stdout,
          /An edit has changed/,
        );
      });
    }

    await step("a buffer keeps its records over a rename", async () => {
      const file = (
        id: string,
        source: string,
        sink: string,
      ) => `{ id: ${id}, enabled: true, edges: [${source[0]} -> out],
        buffer: { jetstream: { servers: ["${nats.address}"], stream: kept, partitions: 1 } },
        stages: [{ id: ${source}, connector: { generate: { count: 2, rate: 99, template: "kept{{n}}" } } },
          { id: out, ${sink} }] }`;
      await router.apply(file("p", "a", "sink: absent"));
      await until(async () =>
        /after record 2/.test((await router.ctl("offsets", "p/a")).stdout)
      );
      assertMatch(
        (await router.tryApply(file("p", "b", "connector: log"))).stderr,
        /renames the stage with "was" keeps them/,
      );
      await router.apply(file("q, was: p", "b, was: a", "connector: log"));
      const kept = () => router.logged.filter((it) => it.startsWith("kept"));
      await until(() => kept().length >= 2);
      assertEquals(kept(), ["kept1", "kept2"]);
    });
  },
);

/** `source` has the id of the source, and any `was`. */
function chain(source: string, connector: string): string {
  return `{ id: p, enabled: true, edges: [${source[0]} -> out], stages: [
    { id: ${source}, connector: { ${connector} } }, { id: out, connector: log }] }`;
}

testOrSkip(
  kafkaMissing,
  "the advice for since moves a renamed source, and a dropped topic is a gap",
  async () => {
    await using kafka = await KafkaServer.start();
    await using router = await HostedRouter.start();
    const apply = (source: string, options: string) =>
      router.apply(
        chain(source, `kafka: { brokers: ["${kafka.address}"], ${options} }`),
      );
    const isAt = (source: string) =>
      until(async () =>
        /1 of x/.test((await router.ctl("offsets", source)).stdout)
      );
    for (const topic of "xy") await kafka.createTopic(topic, 1);
    await kafka.produce("x", ["one"]);
    await apply("a", "topics: [x, y]");
    await isAt("p/a");
    const since = 'since: "2020-01-01T00:00:00Z"';
    const said = await apply("b, was: a", `topics: [x, y], ${since}`);
    await router.ctl(...said.match(/offsets reset p\/b .*/)![0].split(" "));
    await until(() => router.logged.length === 2);
    await isAt("p/b");
    await router.ctl("pause", "p", "--drain");
    for (const topic of "xy") await kafka.produce(topic, ["two", "three"]);
    assertMatch(
      await apply("b", `topics: [x], ${since}`),
      /topic "y" are never read \(2\)/,
    );
  },
);

testOrSkip(
  mysqlMissing("mariadb"),
  "only its own tables count as skipped in a binlog, and a rename needs was",
  async () => {
    await using server = await MySqlServer.start({ flavor: "mariadb" });
    await using router = await HostedRouter.start();
    const apply = (source: string, tables = "t") =>
      router.apply(
        chain(source, `mysql: { url: "${server.url}", tables: [${tables}] }`),
      );
    await server.client("create table shop.t (n int primary key)");
    await server.client("create table shop.u (n int primary key)");
    await apply("a", "t, u");
    await router.ctl("pause", "p", "--drain");
    await server.client("insert into shop.t values (1)");
    assertMatch(await apply("a"), /further data there is never read\n/);
    await until(() => router.logged.length === 1);
    await router.ctl("pause", "p", "--drain");
    await server.client("insert into shop.u values (1)");
    await server.client("insert into shop.t values (4711)");
    const renamed = chain("b", `mysql: { url: "${server.url}", tables: [t] }`);
    assertMatch((await router.tryApply(renamed)).stderr, /was must be "a"/);
    await apply("b, was: a");
    await until(() => router.logged.some((it) => it.includes("4711")));
    assertEquals(
      JSON.parse((await router.ctl("gaps", "-o", "json")).stdout),
      [],
    );
  },
);
