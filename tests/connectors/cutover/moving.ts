/** An application's database on its way to another one, under a mirror. */
import { assertEquals } from "@std/assert";
import postgres from "postgres";
import type { Ended } from "../../fixtures/process/server_process.ts";
import type { TestRouter } from "../../fixtures/routers/test_router.ts";
import type { PostgresServer } from "../servers/postgres.ts";

/** The output of `cutover -o json`. */
export interface Report {
  readonly phase: string;
  readonly changes?: number;
  readonly copies?: readonly string[];
  readonly warnings: readonly string[];
  readonly differences: readonly {
    readonly object: string;
    readonly state: string;
    readonly statement: string;
    readonly reason: string;
    readonly at_switch: boolean;
  }[];
}

export function scriptOf(name: string): string {
  return Deno.readTextFileSync(new URL(name, import.meta.url));
}

export class Moving implements AsyncDisposable {
  readonly sourceUrl: string;
  readonly targetUrl: string;
  readonly source: postgres.Sql;
  readonly target: postgres.Sql;
  /** The URLs for the pipeline, under the conditions of the servers. */
  readonly #urls: { readonly read: string; readonly copy: string };

  /** `server` has the target, and its programs can read both. */
  private constructor(
    readonly id: string,
    readonly router: TestRouter,
    readonly server: PostgresServer,
    from: PostgresServer,
  ) {
    const options = { max: 1, prepare: false, onnotice: () => {} };
    this.sourceUrl = from.directUrl.replace(/postgres$/, id);
    this.targetUrl = server.directUrl.replace(/postgres$/, `${id}_copy`);
    this.#urls = {
      read: from.unpooledUrl.replace(/postgres$/, id),
      copy: server.url.replace(/postgres$/, `${id}_copy`),
    };
    this.source = postgres(this.sourceUrl, options);
    this.target = postgres(this.targetUrl, options);
  }

  /** Creates both databases. `id` names the source and the pipeline. */
  static async create(
    id: string,
    router: TestRouter,
    server: PostgresServer,
    from = server,
  ): Promise<Moving> {
    await from.sql.unsafe(`create database ${id}`);
    await server.sql.unsafe(`create database ${id}_copy`);
    return new Moving(id, router, server, from);
  }

  /** `source` and `target` have more options of the two stages. `other` is another connector for the mirror. */
  async mirror(
    source: object = {},
    target: object = {},
    other?: object,
  ): Promise<void> {
    const read = { url: this.#urls.read, tables: ["*.*"], existing_rows: true };
    const copy = { url: this.#urls.copy, mirror: true, ...target };
    await this.router.apply(JSON.stringify({
      id: this.id,
      enabled: true,
      stages: [
        { id: "read", connector: { postgres: { ...read, ...source } } },
        { id: "copy", connector: other ?? { postgres: copy } },
      ],
      edges: ["read -> copy"],
    }));
  }

  /** Fails unless the command exits with `code`. */
  async cutover(code: number, ...flags: string[]): Promise<Report & Ended> {
    const ended = await this.router
      .ctl("cutover", this.id, "-o", "json", ...flags);
    if (ended.code !== code) {
      const status = await this.router.ctl("status", this.id);
      assertEquals(
        ended.code,
        code,
        ended.stderr + ended.stdout + status.stdout,
      );
    }
    return { ...ended, ...JSON.parse(ended.stdout) };
  }

  async assertEqualDumps(): Promise<void> {
    const [source, target] = await Promise.all(
      [this.sourceUrl, this.targetUrl].map(async (url) =>
        (await this.server.dump(url, "--schema-only", "-N", "conveyor"))
          .replace(/^(\\(un)?restrict |-- Dumped from ).*/gm, "")
      ),
    );
    assertEquals(target, source);
  }

  /** Compares the rows of all tables and views, and the next number of each sequence. */
  async assertEqualData(): Promise<void> {
    const queries = await this.source`
      select format(case relkind when 'S' then 'select %1$L as name, last_value, is_called from %1$s'
        else 'select %1$L as name, t::text from %1$s t order by t::text collate "C"' end, c.oid::regclass) as text
      from pg_class c join pg_namespace n on n.oid = relnamespace
      where relkind in ('r', 'p', 'm', 'v', 'S') and relispopulated and nspname !~ '^(pg_|information_schema$)'`;
    for (const { text } of queries) await this.assertEqual(text);
  }

  async assertEqual(query: string): Promise<void> {
    assertEquals(
      [...await this.target.unsafe(query)],
      [...await this.source.unsafe(query)],
    );
  }

  async hasSlot(): Promise<boolean> {
    const slots = await this
      .source`select from pg_replication_slots where database = current_database()`;
    return slots.length > 0;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.source.end(), this.target.end()]);
  }
}
