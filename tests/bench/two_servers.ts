/** Two servers of PostgreSQL 18 behind links, for the benches that time whole runs beside the server's own tools. */
import { assert, assertEquals } from "@std/assert";
import postgres from "postgres";
import { home18, PostgresServer } from "../fixtures/servers/postgres.ts";
import { OnceFolder } from "../fixtures/process/once_folder.ts";
import { until } from "../fixtures/time/until.ts";

export interface Database extends AsyncDisposable {
  /** Through the link. */
  readonly url: string;
  readonly directUrl: string;
  readonly sql: postgres.Sql;
}

export interface Run {
  readonly source: Database;
  readonly target: Database;
  readonly folder: OnceFolder;
}

export class Servers implements AsyncDisposable {
  private constructor(
    readonly both: readonly [PostgresServer, PostgresServer],
  ) {}

  static async start(): Promise<Servers> {
    const start = async () => {
      const server = await PostgresServer.start({
        version: 18,
        roundTripMs: 0,
      });
      await server.restart("fsync=on", "ssl=off", "max_wal_size=8GB");
      return server;
    };
    return new Servers([await start(), await start()]);
  }

  /** Runs one side in new databases, and then compares the rows of each table at the source with its copy. */
  async timeOf(
    prepare: (run: Run) => Promise<unknown>,
    side: (run: Run) => Promise<number>,
  ): Promise<number> {
    await using run = await this.newRun();
    const { source, target } = run;
    await prepare(run);
    for (const { sql } of [source, target]) await sql`checkpoint`;
    const seconds = await side(run);
    const tables = await source
      .sql`select tablename from pg_tables where schemaname = 'public'`;
    for (const { tablename } of tables) {
      const sum = `select count(*), sum(hashtext(t::text)) from ${tablename} t`;
      assertEquals(
        [...await target.sql.unsafe(sum)],
        [...await source.sql.unsafe(sum)],
        tablename,
      );
    }
    return seconds;
  }

  async newRun(): Promise<Run & AsyncDisposable> {
    const owned = new AsyncDisposableStack();
    return {
      source: owned.use(await database(this.both[0])),
      target: owned.use(await database(this.both[1])),
      folder: owned.use(new OnceFolder()),
      [Symbol.asyncDispose]: () => owned.disposeAsync(),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.both) await server[Symbol.asyncDispose]();
  }
}

async function database(server: PostgresServer): Promise<Database> {
  await server.sql`create database far`;
  const [url, directUrl] = [server.url, server.directUrl]
    .map((each) => each.replace(/postgres$/, "far")) as [string, string];
  const sql = postgres(directUrl, { max: 1, onnotice: () => {} });
  const drop = async (): Promise<void> => {
    await sql.end();
    // Behind the link, the end of a replication connection takes a moment.
    await until(async () =>
      (await server.sql`select from pg_replication_slots where active`)
        .length === 0
    );
    await server.sql`drop database far with (force)`;
  };
  return { url, directUrl, sql, [Symbol.asyncDispose]: drop };
}

export function mirror(
  { source, target, folder }: Run,
  more = "",
): Promise<number> {
  const read = { url: source.url, tables: ["public.*"], existing_rows: true };
  return once(
    folder,
    { postgres: read },
    { url: target.url, mirror: true },
    more,
  );
}

export function once(
  folder: OnceFolder,
  source: object,
  sink: object,
  more = "",
): Promise<number> {
  folder.pipeline({
    read: { connector: source },
    write: { connector: { postgres: sink } },
  });
  return secondsOf(
    folder.run(`once p.yaml ${more}`.trim()).then(({ code, stderr }) =>
      assertEquals(code, 0, stderr)
    ),
  );
}

export function dumpOf(sourceUrl: string, targetUrl: string): string {
  return `pg_dump --no-owner ${sourceUrl} | psql -Xq -v ON_ERROR_STOP=1 ${targetUrl}`;
}

export function shell({ path }: OnceFolder, line: string): Promise<number> {
  const command = new Deno.Command("bash", {
    args: ["-o", "pipefail", "-c", line],
    cwd: path,
    env: { PATH: `${home18}/bin:${Deno.env.get("PATH")}` },
  });
  return secondsOf(
    command.output().then(({ success, stderr }) =>
      assert(success, new TextDecoder().decode(stderr))
    ),
  );
}

/** `work` must have just begun. */
export async function secondsOf(work: Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work;
  return (performance.now() - startMs) / 1_000;
}
