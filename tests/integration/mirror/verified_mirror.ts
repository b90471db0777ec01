/** A running mirror of the tables `orders` and `Tags`, for the tests of `verify`. */
import { assertEquals } from "@std/assert";
import type postgres from "postgres";
import { pause } from "../../../lib/base/pause.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import {
  type PostgresOptions,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

/** Runs only with the argument `long`, which `.ci/run long` passes. */
export async function longStep(
  t: Deno.TestContext,
  name: string,
  run: () => Promise<void>,
): Promise<void> {
  if (Deno.args.includes("long")) await t.step(name, run);
}

export interface Report {
  readonly code: number;
  readonly wrong: number;
  readonly repaired: number;
  readonly tables: readonly { table: string; rows: number }[];
  /** The wrong rows, sorted: table, key, verdict and columns. */
  readonly named: readonly string[];
  readonly busy: readonly string[];
}

export class VerifiedMirror implements AsyncDisposable {
  readonly source: PostgresServer;
  readonly router: HostedRouter;

  private constructor(source: PostgresServer, router: HostedRouter) {
    this.source = source;
    this.router = router;
  }

  static async start(options?: PostgresOptions): Promise<VerifiedMirror> {
    await using unlessStarted = new AsyncDisposableStack();
    const source = unlessStarted.use(await PostgresServer.start(options));
    await source.sql.unsafe(`
      create table orders (
        id int primary key, total numeric(20, 2), email text, at timestamptz, share real, doc jsonb);
      create table "Tags" (name varchar(8) collate "und-x-icu", day date, used boolean, primary key (day, name));
      insert into orders select i, 123456789012345678.90, 'é"' || i, '2026-01-01 10:00:00.25Z', 0.1,
        (array['null', null, '{"a": 1.0}'])[1 + i % 3]::jsonb from generate_series(1, 2500) i;
      insert into "Tags" select (array['a', 'B', 'ü'])[1 + i % 3] || i, date '2026-01-01' + i % 2, i % 5 = 0
        from generate_series(1, 1200) i`);
    const router = await HostedRouter.start();
    unlessStarted.move();
    return new VerifiedMirror(source, router);
  }

  /** `code` is that of a function before the mirror, and `source` has further options. */
  async apply(
    connector: object,
    { code, buffer, source }: {
      readonly code?: string;
      readonly buffer?: object;
      readonly source?: object;
    } = {},
  ): Promise<void> {
    const url = this.source.unpooledUrl;
    const postgres = {
      url,
      tables: ["public.*"],
      existing_rows: true,
      ...source,
    };
    await this.router.apply(JSON.stringify({
      id: "shop",
      enabled: true,
      buffer,
      stages: [
        { id: "read", connector: { postgres } },
        ...code ? [{ id: "mask", function: code }] : [],
        { id: "copy", connector },
      ],
      edges: [code ? "read -> mask -> copy" : "read -> copy"],
    }));
  }

  async verify(...flags: readonly string[]): Promise<Report> {
    const { code, stdout, stderr } = await this.router
      .ctl("verify", "shop", "-o", "json", ...flags);
    if (stdout === "") throw new Error(`Exit code ${code}: ${stderr}`);
    const { rows, ...report } = JSON.parse(stdout);
    const lines: string[] = rows.map((row: Record<string, string>) =>
      `${row.table} ${row.key} ${row.verdict} ${row.columns}`.trim()
    ).sort();
    const busy = lines.filter((line) => line.endsWith(" busy"));
    const named = lines.filter((line) => !busy.includes(line));
    return { ...report, code, named, busy };
  }

  async assertSound(): Promise<Report> {
    const report = await this.verify();
    assertEquals([report.code, report.named], [0, []]);
    return report;
  }

  /** `verify` must name exactly these rows, and `--repair` must mend them. */
  async assertMends(named: readonly string[]): Promise<void> {
    const found = await this.verify();
    assertEquals([found.code, found.named], [1, named]);
    const { code, wrong, repaired } = await this.verify("--repair");
    assertEquals([code, wrong, repaired], [0, 0, named.length]);
    await this.assertSound();
  }

  /** Runs `verify` 20 times, four at once, while rows from id 100 on are written. */
  async assertSoundUnderWrites(): Promise<void> {
    await using _ = this.writes();
    for (let runs = 0; runs < 20; runs += 4) {
      const ended = await Promise.allSettled(
        Array.from({ length: 4 }, () => this.assertSound()),
      );
      for (const each of ended) {
        if (each.status === "rejected") throw each.reason;
      }
    }
  }

  /** Row 100 changes all the time, and a few keys come and go. */
  writes(): AsyncDisposable {
    const ended = new AbortController();
    const writing = write(this.source.sql, ended.signal);
    return {
      [Symbol.asyncDispose]: () => {
        ended.abort();
        return writing;
      },
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.router[Symbol.asyncDispose]();
    await this.source[Symbol.asyncDispose]();
  }
}

async function write(sql: postgres.Sql, signal: AbortSignal): Promise<void> {
  for (let n = 0; !signal.aborted; n++) {
    const id = 101 + n * 7919 % 2400, passing = 3000 + n % 3;
    await sql.unsafe(`
      update orders set total = ${n}, at = now() where id in (100, ${id});
      with gone as (delete from orders where id = ${passing} returning id)
        insert into orders (id) select ${passing} where not exists(select from gone);
      update orders set id = -id where abs(id) = ${101 + n * 31 % 2400}`);
    await pause(10, signal);
  }
}
