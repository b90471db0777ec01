/** The pipelines of `bench steady`, and the work of their operator and their servers in each round. */
import { assertEquals } from "@std/assert";
import { CheckpointClient } from "../../../clients/checkpoint_client.ts";
import { pause } from "../../../lib/base/pause.ts";
import { requestsKeptMax } from "../../../lib/core/cluster/consensus/request_table.ts";
import { PostgresServer } from "../../fixtures/servers/postgres.ts";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import type { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

const outageMs = 5_000;
const rowsPerRound = 500;
const fillers = 32;

function events(version: number): string {
  return chainOf("events", [
    on("generate", { rate: 300 }),
    { dedupe: { key: "json.n", within: "1m" } },
    {
      function:
        `export default (r) => ({ ...r, json: { ...r.json, version: ${version} } });`,
    },
    on("file", { path: "events.jsonl" }),
  ]);
}

/** The pipelines would need two hours to fill the router's table of requests, and it would look like a leak. */
async function fillRequestTable({ url }: HostedRouter): Promise<void> {
  await using client = await CheckpointClient.connect(url);
  await Promise.all(Array.from({ length: fillers }, async (_, at) => {
    const checkpoint = { serviceId: `filler-${at}`, data: new Uint8Array(1) };
    for (let n = at; n < requestsKeptMax; n += fillers) {
      await client.saveCheckpoint(checkpoint);
    }
  }));
}

export class SteadyWork {
  readonly #router: HostedRouter;
  readonly #postgres: PostgresServer;
  readonly #proxy: TcpProxy;
  readonly #api: LoopbackApi;
  #isDown = false;
  /** The last record that the API has accepted. */
  #posted = "";
  #rounds = 0;

  private constructor(
    router: HostedRouter,
    postgres: PostgresServer,
    stack: AsyncDisposableStack,
  ) {
    this.#router = router;
    this.#postgres = postgres;
    this.#proxy = stack.use(new TcpProxy(postgres.port));
    this.#api = stack.use(
      new LoopbackApi(async (_url, request) => {
        const text = await request.text();
        if (this.#isDown) return new Response(null, { status: 503 });
        this.#posted = text;
        return new Response();
      }),
    );
  }

  /** `stack` disposes of the servers. */
  static async start(
    router: HostedRouter,
    stack: AsyncDisposableStack,
  ): Promise<SteadyWork> {
    const postgres = stack.use(await PostgresServer.start());
    await postgres.sql`create table orders (n serial primary key, note text)`;
    await fillRequestTable(router);
    const work = new SteadyWork(router, postgres, stack);
    for (const text of work.#pipelines()) await router.apply(text);
    return work;
  }

  /** Adds rows, and does one of three things: an outage of their server, an update, or a visit. */
  async round(): Promise<void> {
    await this.#addRows();
    const kind = ++this.#rounds % 3;
    if (kind === 0) await this.#outage();
    else if (kind === 1) await this.#router.apply(events(this.#rounds));
    else await this.#visit();
    await this.#ctl("status");
  }

  /** Fails unless the pipelines still deliver, and no record is missing. */
  async verify(): Promise<void> {
    for (const name of ["orders", "events"]) {
      const path = `${this.#router.folder}/${name}.jsonl`;
      const { size } = Deno.statSync(path);
      await this.#addRows();
      await until(() => Deno.statSync(path).size > size);
      const lines = Deno.readTextFileSync(path).split("\n").slice(0, -1);
      const numbers = new Set(lines.map((line): number => JSON.parse(line).n));
      const last = numbers.values().reduce((a, b) => Math.max(a, b));
      assertEquals(numbers.size, last, `records of ${name}`);
    }
  }

  #pipelines(): string[] {
    const { port, url: direct } = this.#postgres;
    const url = direct.replace(`:${port}/`, `:${this.#proxy.port}/`);
    const query = "select * from orders";
    return [
      events(0),
      chainOf("orders", [
        on("postgres", { url, query, cursor: "n", key: ["n"], every: "1s" }),
        on("file", { path: "orders.jsonl" }),
      ]),
    ];
  }

  async #addRows(): Promise<void> {
    await this.#postgres.sql`insert into orders (note)
      select md5(i::text) from generate_series(1, ${rowsPerRound}) i`;
  }

  async #outage(): Promise<void> {
    this.#proxy.kill();
    await pause(outageMs);
    this.#proxy.restart();
  }

  /** A pipeline comes, waits for its target, delivers and goes. */
  async #visit(): Promise<void> {
    const id = `visit-${this.#rounds}`;
    const { host, url } = this.#api;
    const code = `export default async (record) => {
      await (await fetch("${url}", { method: "POST", body: record.text })).text();
      return record;
    };`;
    this.#isDown = true;
    await this.#router.apply(chainOf(id, [
      on("generate", { count: 1, template: id }),
      { function: { hosts: [host], code } },
      on("file", { path: "visits.jsonl" }),
    ]));
    await pause(outageMs);
    this.#isDown = false;
    await until(() => this.#posted === id);
    await this.#ctl("delete", id, "--force");
  }

  async #ctl(...args: string[]): Promise<void> {
    const { stdout, stderr, code } = await this.#router.ctl(...args);
    assertEquals(code, 0, stdout + stderr);
  }
}
