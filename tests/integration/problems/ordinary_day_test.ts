/**
 * Goal: an ordinary day opens no problem. Method: three routers work through its events, and each record must
 * arrive. Their logs then show each problem that was ever open. The tests of the finders cover whole nights.
 */
import { assert, assertEquals } from "@std/assert";
import { Code, ConveyorError } from "@conveyor/grpc";
import { serveSink, serveSource } from "@conveyor/grpc/connector";
import { hangingMs } from "../../../lib/router/problems/stage_finder.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { until } from "../../fixtures/time/until.ts";

const options = { deno: onLoopback };
const recordsPerSecond = 20;

class Day extends AsyncDisposableStack {
  readonly folder = this.adopt(
    Deno.makeTempDirSync(),
    (path) => Deno.remove(path, { recursive: true }),
  );
  readonly log = `${this.folder}/app.log`;
  readonly arrived = new Set<string>();
  cluster!: RouterCluster;
  refusals = 0;
  #lines = 0;
  #rotations = 0;
  #quota = { second: 0, used: 0 };

  async start(): Promise<void> {
    const flags = ["--connector-dirs", this.folder];
    this.cluster = this.use(await RouterCluster.start(3, options, flags));
    this.use(
      await serveSink(
        ({ text }) => void this.arrived.add(text),
        this.#as("store"),
      ),
    );
    this.use(
      await serveSink(({ text }) => this.#meter(text), this.#as("metered")),
    );
  }

  apply(id: string, source: object, sink = "store"): Promise<void> {
    return this.cluster.apply(chainOf(id, [source, { sink }]));
  }

  gets(text: string): Promise<void> {
    return until(() => this.arrived.has(text), {
      progress: () => this.arrived.size,
      stallMs: 3 * hangingMs,
    });
  }

  writeLine(): Promise<void> {
    const line = `line ${++this.#lines}`;
    Deno.writeTextFileSync(this.log, `${line}\n`, { append: true });
    return this.gets(line);
  }

  rotate(): void {
    for (let age = this.#rotations++; age > 0; age--) {
      Deno.renameSync(`${this.log}.${age}`, `${this.log}.${age + 1}`);
    }
    Deno.renameSync(this.log, `${this.log}.1`);
  }

  async serveTick(sequenceNumber: bigint): Promise<AsyncDisposable> {
    const text = `tick ${sequenceNumber}`;
    const server = this.use(
      await serveSource(async function* ({ sourceId }) {
        yield { id: { sourceId, sequenceNumber }, text };
      }, this.#as("ticks")),
    );
    await this.gets(text);
    return server;
  }

  /** With the default lease, as in production. */
  #as(name: string) {
    const router = this.cluster.urls;
    const service = { serviceId: `${name}-1`, name };
    return { ...registered(router, name), register: { router, service } };
  }

  #meter(text: string): void {
    const second = Math.floor(performance.now() / 1_000);
    if (second !== this.#quota.second) this.#quota = { second, used: 0 };
    if (++this.#quota.used > recordsPerSecond) {
      this.refusals++;
      throw new ConveyorError(Code.ResourceExhausted, "429: quota exceeded");
    }
    this.arrived.add(text);
  }
}

testOrSkip(postgresMissing, "an ordinary day opens no problem", async (t) => {
  await using postgres = await PostgresServer.start();
  await using day = new Day();
  await day.start();
  const { nodes } = day.cluster;
  const processes = nodes.map(({ process }) => process);
  const query = (query: string, more = {}) =>
    on("postgres", { url: postgres.url, query, ...more });
  const step = (name: string, work: () => Promise<void>) =>
    t.step(name, async () => {
      await work();
      const lines = processes.flatMap(({ lines }) => lines);
      assertEquals(lines.filter((line) => line.includes(" severity=")), []);
    });

  await step("a log rotates", async () => {
    Deno.writeTextFileSync(day.log, "");
    await day.apply(
      "log",
      on("file", { path: day.log, format: "text", follow: true }),
    );
    for (let round = 0; round < 3; round++) {
      await day.writeLine();
      day.rotate();
    }
    await day.writeLine();
  });

  await step("a pulled source is updated", async () => {
    await day.apply("ticks", { source: "ticks" });
    await (await day.serveTick(1n))[Symbol.asyncDispose]();
    await day.serveTick(2n);
  });

  await step(
    "a quota and a long query, while the others are idle",
    async () => {
      const count = 15 * recordsPerSecond;
      const sleep = `select 0 as n from pg_sleep(${hangingMs / 1_000 + 5})`;
      await day.apply(
        "idle",
        query("select 1 as n where false", { every: "2s" }),
      );
      await day.apply("long", query(sleep, { every: "24h" }));
      await day.apply(
        "quota",
        query(`select generate_series(1, ${count}) as n`),
        "metered",
      );
      for (let n = 0; n <= count; n++) await day.gets(`{"n":${n}}`);
      assert(day.refusals > 0);
    },
  );

  await step("a rolling restart", async () => {
    for (const node of nodes) {
      assertEquals(await node.stop(), 0);
      const written = day.writeLine();
      processes.push(node.start(options));
      await Promise.all([node.ready(), written]);
    }
    const { code, stdout } = await day.cluster.ctl("status", "--check");
    assertEquals(code, 0, stdout);
  });
});
