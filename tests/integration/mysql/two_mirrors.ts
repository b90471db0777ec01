/** The database `shop` of MySQL or MariaDB, mirrored to PostgreSQL and SQLite by one pipeline. */
import { assertEquals } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { SqliteFile } from "../sqlite/file.ts";

export function testTwoMirrors(
  name: string,
  test: (mirrors: TwoMirrors, t: Deno.TestContext) => Promise<void>,
): void {
  for (const flavor of flavors) {
    const missing = mysqlMissing(flavor) ?? postgresMissing;
    testOrSkip(missing, `${flavor}: ${name}`, async (t) => {
      await using source = await MySqlServer.start(flavor);
      await using postgres = await PostgresServer.start();
      using sqlite = new SqliteFile();
      await using router = await HostedRouter.start();
      await test(new TwoMirrors(source, postgres, sqlite, router), t);
    });
  }
}

export class TwoMirrors {
  constructor(
    readonly source: MySqlServer,
    readonly postgres: PostgresServer,
    readonly sqlite: SqliteFile,
    readonly router: HostedRouter,
  ) {}

  /** `code` is that of a function before both mirrors. */
  pipeline(options: object = {}, code?: string): string {
    const { url } = this.source,
      { path } = this.sqlite,
      last = code ? "f" : "read";
    const mysql = { url, tables: ["shop.*"], existing_rows: true, ...options };
    const postgres = { url: this.postgres.url, mirror: true };
    return JSON.stringify({
      id: "shop",
      enabled: true,
      stages: [
        { id: "read", connector: { mysql } },
        ...code ? [{ id: "f", function: code }] : [],
        { id: "far", connector: { postgres } },
        { id: "near", connector: { sqlite: { path, mirror: true } } },
      ],
      edges: [
        `${last} -> far`,
        `${last} -> near`,
        ...code ? ["read -> f"] : [],
      ],
    });
  }

  async status(): Promise<string> {
    return (await this.router.ctl("status", "shop")).stdout;
  }

  /** The lines of the router's log that match. */
  logged(pattern: RegExp): string[] {
    return this.router.process.lines.filter((line) => pattern.test(line));
  }

  /** The tables whose copies have ended since the router's start. */
  get copies(): string[] {
    return this.logged(/Table copied/).map((it) => /shop\.(\w+)/.exec(it)![1]!);
  }

  /** Waits until each target has the rows of the source. Each text names a table and its columns: `t(a, b)`. */
  async agree(...tables: readonly string[]): Promise<void> {
    const linesOf = (rows: readonly object[]) =>
      rows.map((row) => Object.values(row).map(textOf).join()).sort();
    for (const text of tables) {
      const [, table, columns = "*"] = /^(\w+)(?:\((.*)\))?$/.exec(text)!;
      const rows = await this.source.query(`select ${columns} from ${table}`);
      const wanted = linesOf(rows);
      const names = rows[0] ? Object.keys(rows[0]) : 1;
      const readers = {
        // These reads stay out of the server's statistics.
        postgres: () =>
          this.postgres.sql.begin(async (sql) => {
            await sql`set local track_counts = off`;
            return await sql.unsafe(`select ${names} from shop.${table}`);
          }),
        sqlite: () => this.sqlite.values(`select ${names} from shop_${table}`),
      };
      for (const [target, read] of Object.entries(readers)) {
        let found: string[] = [];
        await until(async () => {
          found = await Promise.try<readonly object[], []>(read).then(
            linesOf,
            (it) => [`${it}`],
          );
          return `${found}` === `${wanted}`;
        }).catch(async () => {
          const [own, other] = [new Set(found), new Set(wanted)];
          assertEquals(
            [
              [...own.difference(other)],
              [...other.difference(own)],
              found.length,
            ],
            [[], [], wanted.length],
            `${table} at ${target}\n${await this.status()}${
              this.logged(/WARN|ERROR/).join("\n")
            }`,
          );
        });
      }
    }
  }

  /** Returns when no copy is due, and both targets are right. */
  async verify(...flags: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.router.ctl(
      "verify",
      "shop",
      ...flags,
    );
    assertEquals(code, 0, stdout + stderr);
    return stdout;
  }
}

function textOf(value: unknown): string {
  return value instanceof Uint8Array ? value.toHex() : `${value}`;
}
