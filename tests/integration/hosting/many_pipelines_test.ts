/**
 * Many small pipelines without functions on one router: all deliver, also after a restart, within the
 * memory that the manual promises. `-- long` runs 1,000 of them, and prints what each step took.
 */
import { DatabaseSync } from "node:sqlite";
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { pause } from "../../../lib/base/pause.ts";
import { cpuMsOf, openFilesOf, rssMaxOf } from "../../bench/process_usage.ts";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { say } from "../../soak/lines.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { redisMissing, RedisServer } from "../../fixtures/servers/redis.ts";

const isLong = Deno.args.includes("long");
const count = isLong ? 1_000 : 40;
const barMib = isLong ? 1_024 : 640;
const idleMs = 30_000;

/** One end of the pipelines. A record is `{"shop":1,"round":2}`. */
interface Source {
  stage(shop: number): object;
  send(shops: readonly number[], round: number): Promise<unknown>;
}
interface Sink {
  stage(shop: number): object;
  /** The shops whose record of this round has arrived. */
  shops(round: number): Promise<readonly number[]>;
}

const recordOf = (shop: number, round: number) =>
  JSON.stringify({ shop, round });

function shopsIn(texts: readonly string[], round: number): number[] {
  return texts.map((text) => JSON.parse(text))
    .filter((each) => each.round === round).map(({ shop }) => shop);
}

async function startEnds(
  folder: string,
  stack: AsyncDisposableStack,
): Promise<{ sources: readonly Source[]; sinks: readonly Sink[] }> {
  const { url, sql } = stack.use(await PostgresServer.start());
  const redis = stack.use(await RedisServer.start("appendfsync no"));
  const nats = stack.use(await NatsServer.start("", "2m"));
  const posted: string[] = [];
  const api = stack.use(
    new LoopbackApi(async (_url, request) => {
      posted.push(...(await request.text()).split("\n").filter(Boolean));
      return new Response();
    }),
  );
  const sqlite = stack.use(
    new DatabaseSync(`${folder}/out.db`, { timeout: 60_000 }),
  );
  sqlite.exec(
    "pragma journal_mode = wal; create table arrived (shop int, round int)",
  );
  await sql`create table sent (id serial primary key, shop int, round int)`;
  await sql`create table arrived (shop int, round int)`;
  await nats.use(({ manager }) =>
    manager.streams.add({ name: "shops", subjects: ["shops.*"] })
  );
  await Deno.writeTextFile(`${folder}/out.jsonl`, "");
  const columns = { shop: "json.shop", round: "json.round" };
  const sources: Source[] = [{
    stage: (shop) => on("file", { path: `in/${shop}.jsonl`, follow: true }),
    send: (shops, round) =>
      Promise.all(
        shops.map((shop) =>
          Deno.writeTextFile(
            `${folder}/in/${shop}.jsonl`,
            `${recordOf(shop, round)}\n`,
            { append: true },
          )
        ),
      ),
  }, {
    stage: (shop) =>
      on("postgres", {
        url,
        query: `select * from sent where shop = ${shop}`,
        cursor: "id",
        key: ["id"],
        every: "5s",
      }),
    send: (shops, round) =>
      sql`insert into sent ${sql(shops.map((shop) => ({ shop, round })))}`,
  }, {
    stage: (shop) => on("redis", { url: redis.url, stream: `in-${shop}` }),
    send: (shops, round) =>
      redis.use((client) =>
        Promise.all(
          shops.map((shop) =>
            client.xadd(`in-${shop}`, "*", "payload", recordOf(shop, round))
          ),
        )
      ),
  }, {
    stage: (shop) =>
      on("nats", {
        servers: [nats.address],
        stream: "shops",
        subject: `shops.${shop}`,
      }),
    send: (shops, round) =>
      nats.use(({ client }) =>
        Promise.all(
          shops.map((shop) =>
            client.publish(`shops.${shop}`, recordOf(shop, round))
          ),
        )
      ),
  }];
  const sinks: Sink[] = [{
    stage: () => on("file", { path: "out.jsonl" }),
    shops: async (round) =>
      shopsIn(
        (await Deno.readTextFile(`${folder}/out.jsonl`)).split("\n").slice(
          0,
          -1,
        ),
        round,
      ),
  }, {
    stage: () => on("postgres", { url, table: "arrived", columns }),
    shops: async (round) =>
      (await sql`select shop from arrived where round = ${round}`).map((
        { shop },
      ) => shop),
  }, {
    stage: () => on("sqlite", { path: "out.db", table: "arrived", columns }),
    shops: (round) =>
      Promise.resolve(
        sqlite.prepare("select shop from arrived where round = ?").all(round)
          .map(({ shop }) => Number(shop)),
      ),
  }, {
    stage: () => on("redis", { url: redis.url, stream: "out" }),
    shops: async (round) =>
      shopsIn(
        (await redis.entries("out")).map((fields) =>
          fields[fields.indexOf("payload") + 1]!
        ),
        round,
      ),
  }, {
    stage: () => on("http", { url: api.url }),
    shops: (round) => Promise.resolve(shopsIn(posted, round)),
  }];
  return { sources, sinks };
}

async function step(
  name: string,
  router: HostedRouter,
  work: () => Promise<unknown>,
): Promise<void> {
  const { process: before } = router;
  const startMs = performance.now(), cpuMs = cpuMsOf(before.pid);
  await work();
  const { pid } = router.process;
  const mib = rssMaxOf(pid) >> 20;
  if (isLong) {
    const seconds = (ms: number) => `${(ms / 1_000).toFixed(1)} s`;
    const usedMs = cpuMsOf(pid) - (pid === before.pid ? cpuMs : 0);
    say(
      `${name}: ${seconds(performance.now() - startMs)}, ${
        seconds(usedMs)
      } of CPU, peak ${mib} MiB, ${openFilesOf(pid)} open files`,
    );
  }
  assert(mib < barMib, `${name}: ${mib} MiB`);
}

const missing = Deno.build.os === "linux"
  ? postgresMissing ?? redisMissing ?? natsMissing
  : "it reads /proc";

testOrSkip(
  missing,
  `one router runs ${count} small pipelines in ${barMib} MiB`,
  async () => {
    await using stack = new AsyncDisposableStack();
    const args = ["--max-hosted-stages", `${2 * count}`];
    const router = stack.use(await HostedRouter.start({ args }));
    const { folder } = router;
    const { sources, sinks } = await startEnds(folder, stack);
    const shops = Array.from({ length: count }, (_, shop) => shop);
    const fileOf = (shop: number) =>
      chainOf(
        `shop-${shop}`,
        [sources, sinks].map((ends) => ends[shop % ends.length]!.stage(shop)),
      );
    const send = (round: number) =>
      Promise.all(
        sources.map((source, at) =>
          source.send(
            shops.filter((shop) => shop % sources.length === at),
            round,
          )
        ),
      );
    const arrival = (round: number) => {
      const progress = async () => {
        const found = await Promise.all(sinks.map((sink) => sink.shops(round)));
        return new Set(found.flat()).size;
      };
      return until(async () => await progress() === count, { progress });
    };
    const ctl = async (...args: string[]): Promise<string> => {
      const { code, stdout, stderr } = await router.ctl(...args);
      assertEquals(code, 0, stderr + stdout);
      return stdout;
    };
    for (const name of ["in", "pipelines"]) {
      await Deno.mkdir(`${folder}/${name}`);
    }
    for (const shop of shops) {
      await Deno.writeTextFile(
        `${folder}/pipelines/${shop}.yaml`,
        fileOf(shop),
      );
    }

    await send(1);
    await step("apply", router, () => ctl("apply", "-f", "pipelines"));
    await step("first records", router, () => arrival(1));
    await step("one too many", router, async () => {
      const { stderr } = await router.tryApply(fileOf(count));
      assertStringIncludes(stderr, "--max-hosted-stages raises this bound");
    });
    await step("status", router, async () => {
      assertEquals(
        new Set((await ctl("status")).match(/shop-\d+/g)).size,
        count,
      );
    });
    await step("apply again", router, async () => {
      const said = await ctl("apply", "-f", "pipelines");
      assertEquals(said.match(/ unchanged/g)?.length, count);
    });
    if (isLong) await step("idle", router, () => pause(idleMs));
    await step("restart and next records", router, async () => {
      await router.restart("SIGTERM");
      await send(2);
      await arrival(2);
    });
    assertEquals(
      router.process.lines.filter((line) => line.includes(" ERROR ")),
      [],
    );
  },
);
