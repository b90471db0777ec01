/** An application's database on its way to another one, under a mirror. */
import { assertEquals } from "@std/assert";
import postgres from "postgres";
import type { Ended } from "../../fixtures/process/server_process.ts";
import type { TestRouter } from "../../fixtures/routers/test_router.ts";
import type { PostgresServer } from "../../fixtures/servers/postgres.ts";

/** The output of `cutover -o json`. */
export interface Report {
  readonly phase: string;
  readonly changes?: number;
  readonly copies?: readonly string[];
  readonly rows: number;
  readonly proof?: {
    readonly at: string;
    readonly tables: number;
    readonly busy: number;
  };
  readonly app_roles?: readonly string[];
  readonly since_proof?: {
    readonly changed_rows: number;
    readonly doubted: readonly string[];
  };
  readonly undo_freeze?: string;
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

/** It owns both databases, and has no right that a provider could refuse. */
const createMover = `do $$ begin
  create role mover login replication password 'elephant';
exception when duplicate_object then null; end $$`;

function urlOf(url: string, user: string, database: string): string {
  return url.replace(/\/\/\w+:/, `//${user}:`).replace(/postgres$/, database);
}

export class Moving implements AsyncDisposable {
  /** These four have the role "mover". */
  readonly sourceUrl: string;
  readonly targetUrl: string;
  readonly source: postgres.Sql;
  readonly target: postgres.Sql;
  /** Superusers, for the acts of a provider. */
  readonly sourceAdmin: postgres.Sql;
  readonly targetAdmin: postgres.Sql;
  readonly #adminUrls: readonly [source: string, target: string];
  /** The URLs for the pipeline, under the conditions of the servers. */
  readonly #urls: { readonly read: string; readonly copy: string };

  /** `server` has the target, and its programs can read both. */
  private constructor(
    readonly id: string,
    public router: TestRouter,
    readonly server: PostgresServer,
    from: PostgresServer,
  ) {
    const options = { max: 1, prepare: false, onnotice: () => {} };
    const copy = `${id}_copy`;
    this.sourceUrl = urlOf(from.directUrl, "mover", id);
    this.targetUrl = urlOf(server.directUrl, "mover", copy);
    this.#urls = {
      read: urlOf(from.unpooledUrl, "mover", id),
      copy: urlOf(server.url, "mover", copy),
    };
    this.#adminUrls = [
      urlOf(from.directUrl, "postgres", id),
      urlOf(server.directUrl, "postgres", copy),
    ];
    this.sourceAdmin = postgres(this.#adminUrls[0], options);
    this.targetAdmin = postgres(this.#adminUrls[1], options);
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
    for (const { superuser } of [from, server]) {
      await superuser.unsafe(createMover);
    }
    await from.superuser.unsafe(`create database ${id} owner mover`);
    await server.superuser.unsafe(`create database ${id}_copy owner mover`);
    return new Moving(id, router, server, from);
  }

  /** Runs `every_object.sql`. The reader of a table with forced row security must bypass it. */
  async createEveryObject(): Promise<void> {
    for (const sql of [this.sourceAdmin, this.targetAdmin]) {
      await sql.unsafe(`do $$ begin create role clerk role mover;
        exception when duplicate_object then null; end $$;
        alter role mover bypassrls`);
    }
    await this.source.unsafe(scriptOf("every_object.sql"));
  }

  /** Lets foreign keys and triggers come before the switch, in all databases of the target's server. */
  async allowReplica(): Promise<void> {
    await this
      .targetAdmin`grant set on parameter session_replication_role to mover`;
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

  /** Most tests go on writing to the source, or keep their sessions there. */
  cutover(code: number, ...flags: string[]): Promise<Report & Ended> {
    return this.defaultCutover(code, ...flags, "--no-freeze");
  }

  /** With the defaults of the command. Fails unless it exits with `code`. */
  async defaultCutover(
    code: number,
    ...flags: string[]
  ): Promise<Report & Ended> {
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
      this.#adminUrls.map(async (url) =>
        (await this.server.dump(url, "--schema-only", "-N", "conveyor"))
          .replace(/^(\\(un)?restrict |-- Dumped from ).*/gm, "")
      ),
    );
    assertEquals(target, source);
  }

  /** Compares the rows of all tables and views, and the next number of each sequence. */
  async assertEqualData(): Promise<void> {
    const queries = await this.sourceAdmin`
      select format(case relkind when 'S' then 'select %1$L as name, last_value, is_called from %1$s'
        else 'select %1$L as name, t::text from %1$s t order by t::text collate "C"' end, c.oid::regclass) as text
      from pg_class c join pg_namespace n on n.oid = relnamespace
      where relkind in ('r', 'p', 'm', 'v', 'S') and relispopulated and nspname !~ '^(pg_|information_schema$)'`;
    for (const { text } of queries) await this.assertEqual(text);
  }

  async assertEqual(query: string): Promise<void> {
    assertEquals(
      [...await this.targetAdmin.unsafe(query)],
      [...await this.sourceAdmin.unsafe(query)],
    );
  }

  async hasSlot(): Promise<boolean> {
    const slots = await this
      .source`select from pg_replication_slots where database = current_database()`;
    return slots.length > 0;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { source, target, sourceAdmin, targetAdmin } = this;
    await Promise.all(
      [source, target, sourceAdmin, targetAdmin].map((it) => it.end()),
    );
  }
}
