/** Three pipelines under steady load, and the count of what arrives at their targets. */
import { request } from "node:http";
import { setTimeout as delay } from "node:timers/promises";
import type postgres from "postgres";
import { stringify } from "yaml";
import { PostgresServer } from "../../fixtures/servers/postgres.ts";
import { until } from "../../fixtures/time/until.ts";
import { type Network, outside } from "./cluster.ts";

export const hooksPort = 8080;
export const ticksPerSecond = 20;
const beatMs = 100;

/** What has happened since the last count. */
export interface Count {
  readonly webhooks: number;
  /** The status or the error of each webhook that did not get 200. */
  readonly failed: readonly string[];
  readonly missing: number;
  readonly repeated: number;
  /** The longest time without a new row, for each pipeline. */
  readonly pauseMs: Readonly<Record<string, number>>;
}

/** Sends one request on a new connection. Resolves with the status or the error. */
export function post(
  host: string,
  port: number,
  body: string,
  timeoutMs: number,
): Promise<string> {
  const signal = AbortSignal.timeout(timeoutMs);
  return new Promise((resolve) =>
    request(
      { host, port, method: "POST", agent: false, signal },
      (response) => resolve(`${response.resume().statusCode}`),
    ).on("error", ({ message }) => resolve(message)).end(body)
  );
}

/** A file with one pipeline, whose stages follow each other. */
export function chain(id: string, stages: Record<string, object>): string {
  return stringify({
    id,
    enabled: true,
    stages: Object.entries(stages).map(([id, stage]) => ({ id, ...stage })),
    edges: [Object.keys(stages).join(" -> ")],
  });
}

export class Traffic implements AsyncDisposable {
  readonly #copy: postgres.Sql;
  readonly #underWay = new Set<Promise<unknown>>();
  readonly #accepted: number[] = [];
  #answers: string[] = [];
  #sent = 0;
  #repeated = 0;
  #since = new Date();
  #timer: ReturnType<typeof setInterval> | undefined;

  private constructor(readonly server: PostgresServer) {
    this.#copy = server.clientOf("copy");
  }

  static async create({ node, pods }: Network): Promise<Traffic> {
    const server = await PostgresServer.start(18);
    await Deno.writeTextFile(
      `${server.folder}/data/pg_hba.conf`,
      `host all all ${pods} scram-sha-256\n`,
      { append: true },
    );
    await server.restart(`listen_addresses=127.0.0.1,${node}`);
    await server.sql`create database copy`;
    await server.sql.unsafe(`create role app login superuser password 'first';
      create table ticks (n int, at timestamptz default clock_timestamp());
      create table hooks (like ticks including defaults);
      create table orders (n int primary key, edits int default 0)`);
    return new Traffic(server);
  }

  get host(): string {
    return `${outside}:${this.server.port}`;
  }

  /** The keys of the Secret "db". Only the password of `url` ever changes. */
  secret(password = "first"): { url: string; copy: string } {
    return {
      url: `postgres://app:${password}@${this.host}/postgres`,
      copy: `postgres://postgres:elephant@${this.host}/copy`,
    };
  }

  /** The files of the pipelines. They need the variable COPY_URL. */
  static files(url: string): Record<string, string> {
    const into = (table: string) => ({
      connector: { postgres: { url, table, columns: { n: "json.n" } } },
    });
    const tables = ["public.orders"];
    return {
      "ticks.yaml": chain("ticks", {
        clock: { connector: { generate: { rate: ticksPerSecond } } },
        store: into("ticks"),
      }),
      "hooks.yaml": chain("hooks", {
        receive: { connector: { http: { listen: `0.0.0.0:${hooksPort}` } } },
        store: into("hooks"),
      }),
      "orders.yaml": chain("orders", {
        read: { connector: { postgres: { url, tables, existing_rows: true } } },
        copy: {
          connector: { postgres: { url: "${env:COPY_URL}", mirror: true } },
        },
      }),
    };
  }

  /** Runs `work` under load, and counts when all has arrived. No webhook is sent twice. */
  async during(address: string, work: () => Promise<void>): Promise<Count> {
    const { sql } = this.server;
    this.#since = new Date();
    this.#answers = [];
    this.#timer = setInterval(() => {
      const n = ++this.#sent;
      const sending = Promise.all([
        post(address, hooksPort, `{"n":${n}}`, 60_000).then((answer) => {
          this.#answers.push(answer);
          if (answer === "200") this.#accepted.push(n);
        }),
        sql`with added as (insert into orders values (${n}))
          update orders set edits = edits + 1 where n = ${n >> 1}`,
      ]).finally(() => this.#underWay.delete(sending));
      this.#underWay.add(sending);
    }, beatMs);
    await work();
    // The routers must work after the step too.
    const [ticks, hooks] = [await this.#lastTick(), this.#accepted.length];
    await until(
      async () =>
        await this.#lastTick() > ticks + 2 * ticksPerSecond &&
        this.#accepted.length > hooks + 20,
      500,
    );
    clearInterval(this.#timer);
    await Promise.all(this.#underWay);
    return await this.#count();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await Promise.allSettled(this.#underWay);
    await this.#copy.end({ timeout: 0 });
    await this.server[Symbol.asyncDispose]();
  }

  async #lastTick(): Promise<number> {
    return (await this.server.sql`select max(n) from ticks`)[0]!.max ?? 0;
  }

  async #count(): Promise<Count> {
    const { sql } = this.server;
    const rowsOf = async (of: postgres.Sql) =>
      JSON.stringify(await of`select * from orders order by n`.catch(() => 0));
    const source = await rowsOf(sql);
    await until(async () => await rowsOf(this.#copy) === source, 500);
    const [row] = await sql`select
      (select max(n) - count(distinct n) from ticks) +
        (select count(*) from (select unnest(${this.#accepted}::int[]) except select n from hooks)) as missing,
      (select count(*) - count(distinct n) from ticks) +
        (select count(*) - count(distinct n) from hooks) as repeated`;
    const pauseIn = async (table: string): Promise<number> =>
      (await sql`select max(extract(epoch from pause) * 1000)::int from
        (select at - lag(at, 1, ${this.#since}) over (order by at) as pause from ${
          sql(table)
        }
          where at > ${this.#since})`)[0]!.max;
    const repeated = Number(row!.repeated) - this.#repeated;
    this.#repeated += repeated;
    return {
      webhooks: this.#answers.length,
      failed: this.#answers.filter((answer) => answer !== "200"),
      missing: Number(row!.missing),
      repeated,
      pauseMs: { ticks: await pauseIn("ticks"), hooks: await pauseIn("hooks") },
    };
  }
}

/** Checks again and again for `ms`, because no event shows that something never happens. */
export async function throughout(
  ms: number,
  check: () => Promise<void>,
): Promise<void> {
  for (const endMs = performance.now() + ms; performance.now() < endMs;) {
    await check();
    await delay(1_000);
  }
}
