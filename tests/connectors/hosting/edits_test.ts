/** Each kind of source says how much an edit skips, and a buffer keeps its records over a rename. */
import { assertEquals, assertMatch } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { natsMissing, NatsServer } from "../servers/nats.ts";
import { redisMissing, RedisServer } from "../servers/redis.ts";

testOrSkip(
  natsMissing ?? redisMissing,
  "edits of sources",
  async ({ step }) => {
    await using nats = await NatsServer.start();
    await using redis = await RedisServer.start();
    await using router = await HostedRouter.start();
    using db = new DatabaseSync(`${router.folder}/a.db`);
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
        const file = (connector: string, enabled = false) =>
          `{ id: ${id}, enabled: ${enabled}, edges: [in -> out], stages: [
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
      const file = (id: string, source: string, sink: string) =>
        `{ id: ${id}, enabled: true, edges: [${source[0]} -> out],
        buffer: { jetstream: { servers: ["${nats.address}"], stream: kept, partitions: 1 } },
        stages: [{ id: ${source}, connector: { generate: { count: 2, rate: 99, template: "kept{{n}}" } } },
          { id: out, ${sink} }] }`;
      await router.apply(file("p", "a", "sink: absent"));
      await until(async () =>
        /after record 2/.test((await router.ctl("offsets", "p/a")).stdout)
      );
      assertMatch(
        (await router.tryApply(file("p", "b", "connector: log"))).stderr,
        /A rename with "was" keeps them/,
      );
      await router.apply(file("q, was: p", "b, was: a", "connector: log"));
      const kept = () => router.logged.filter((it) => it.startsWith("kept"));
      await until(() => kept().length >= 2);
      assertEquals(kept(), ["kept1", "kept2"]);
    });
  },
);
