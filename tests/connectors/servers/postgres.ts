/** A PostgreSQL server for one test. `.ci/servers/postgres` and `postgres18` install it. */
import { existsSync, globSync } from "node:fs";
import { basename } from "node:path";
import postgres from "postgres";
import { Link } from "../../fixtures/net/link.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { signalled } from "../../fixtures/process/signalled.ts";
import { until } from "../../fixtures/time/until.ts";
import type { Conditions } from "./conditions.ts";
import { Pooler } from "./pooler.ts";
import { renewSystemIdentifier } from "./postgres_identifier.ts";
import {
  ordinaryUser as user,
  output,
  serversFolder,
  tlsFolder,
} from "./server_program.ts";
import { copyFolder, template } from "./template.ts";

const programs = globSync("/usr/lib/postgresql/*/bin").sort()
  .findLast((folder) => existsSync(`${folder}/initdb`));

/** The reason why the server cannot run, or undefined. */
export const postgresMissing: string | undefined = programs
  ? undefined
  : "PostgreSQL is not installed; run .ci/servers/postgres";

export const home18 = `${serversFolder}/postgres18`;

const initdbArgs = [
  ...["--username=postgres", "--pwfile=password", "--auth=scram-sha-256"],
  ...["--encoding=UTF8", "--locale=C", "--no-sync"],
];

/** Nobody has granted it a parameter, such as `session_replication_role`. */
const createOwner =
  `create role owner login createdb createrole replication password 'elephant';
  alter database postgres owner to owner`;

export interface PostgresOptions extends Omit<Conditions, "brokers"> {
  /** @default Debian's version */
  readonly version?: 18 | undefined;
}

/** Asks for a password, and offers TLS for "localhost" with `tests/fixtures/net/tls/ca.pem`. */
export class PostgresServer implements AsyncDisposable {
  readonly port: number = freePort();
  /** For pipelines, under all conditions. */
  readonly url: string;
  /** The same without PgBouncer. A source of changes needs it. */
  readonly unpooledUrl: string;
  /** For the test: the same role, without PgBouncer and the link. */
  readonly directUrl: string;
  /** A client of `directUrl`. It reconnects after a restart. */
  readonly sql: postgres.Sql;
  /** The same as the superuser, for the acts of a provider. */
  readonly superuser: postgres.Sql;
  readonly link: Link;
  readonly folder: string = Deno.makeTempDirSync({
    prefix: "conveyor-postgres-",
  });
  #process: Deno.ChildProcess | undefined;
  readonly #options: PostgresOptions;
  readonly #programs: string;
  readonly #pooler: Pooler | undefined;
  readonly #owned = new AsyncDisposableStack();

  private constructor(options: PostgresOptions) {
    const { version, roundTripMs, superuser = true, pgbouncer } = options;
    this.#options = options;
    this.#programs = version ? Deno.realPathSync(`${home18}/bin`) : programs!;
    this.#pooler = pgbouncer &&
      this.#owned.use(new Pooler(freePort(), this.port, pgbouncer.poolSize));
    this.link = new Link(roundTripMs);
    const linked = (port: number) =>
      roundTripMs === undefined
        ? port
        : this.#owned.use(new TcpProxy(port, this.link)).port;
    const urlAt = (port: number, role = superuser ? "postgres" : "owner") =>
      `postgres://${role}:elephant@127.0.0.1:${port}/postgres`;
    this.directUrl = urlAt(this.port);
    this.unpooledUrl = urlAt(linked(this.port));
    this.url = this.#pooler
      ? urlAt(linked(this.#pooler.port))
      : this.unpooledUrl;
    const connect = (url: string) =>
      this.#owned.adopt(
        postgres(url, { onnotice: () => {}, backoff: () => 0.02 }),
        (sql) => sql.end({ timeout: 0 }),
      );
    this.sql = connect(this.directUrl);
    this.superuser = superuser
      ? this.sql
      : connect(urlAt(this.port, "postgres"));
  }

  /** 18 is short for `{ version: 18 }`. */
  static async start(
    given: 18 | PostgresOptions = {},
  ): Promise<PostgresServer> {
    const options = given === 18 ? { version: given } : given;
    await using unlessStarted = new AsyncDisposableStack();
    const server = unlessStarted.use(new PostgresServer(options));
    await server.#create();
    await server.restart();
    if (options.superuser === false) await server.superuser.unsafe(createOwner);
    await server.#pooler?.restart();
    unlessStarted.move();
    return server;
  }

  /** Starts a standby that reads the physical slot "standby", under the same conditions. */
  async startStandby(): Promise<PostgresServer> {
    await using unlessStarted = new AsyncDisposableStack();
    const standby = unlessStarted.use(new PostgresServer(this.#options));
    await standby.#writeSecrets();
    await standby.#makeData("pg_basebackup", [
      ...[`--dbname=${this.directUrl}`, "--write-recovery-conf", "--no-sync"],
      ...["--create-slot", "--slot=standby", "--checkpoint=fast"],
    ]);
    await standby.restart("hot_standby_feedback=on");
    await standby.#pooler?.restart();
    unlessStarted.move();
    return standby;
  }

  /** A client for another database. The caller ends it. */
  clientOf(database: string): postgres.Sql {
    return postgres(this.directUrl.replace(/postgres$/, database));
  }

  /** The answer of the real psql. Undefined if it fails. */
  psql(url: string, query: string): Promise<string | undefined> {
    return this.#client("psql", "-XAtwc", query, url)
      .then((text) => text.trim(), () => undefined);
  }

  /** The script of `pg_dump --schema-only`. */
  dumpSchema(url = this.directUrl): Promise<string> {
    return this.dump(url, "--schema-only", "--no-publications");
  }

  dump(url: string, ...flags: string[]): Promise<string> {
    return this.#client("pg_dump", ...flags, url);
  }

  /** Runs a script of `pg_dump`. */
  async restore(script: string, url = this.directUrl): Promise<void> {
    const path = `${this.folder}/dump.sql`;
    await Deno.writeTextFile(path, script);
    await this.#client("psql", "-Xq", "-vON_ERROR_STOP=1", "-f", path, url);
  }

  /** Copies a file to where the server may read it, and returns that path. */
  async copy(path: string): Promise<string> {
    const copy = `${this.folder}/${basename(path)}`;
    await Deno.writeFile(copy, await Deno.readFile(path), { mode: 0o644 });
    return copy;
  }

  async count(table: string): Promise<number> {
    const [row] = await this.sql`select count(*)::int from ${this.sql(table)}`;
    return row!.count;
  }

  /** A smart shutdown waits for all sessions, so this ends those of `sql` and `superuser` first. */
  async shutDown(mode: "fast" | "smart"): Promise<void> {
    await this.superuser`select pg_terminate_backend(pid) from pg_stat_activity
      where application_name = current_setting('application_name') order by pid = pg_backend_pid()`
      .catch(() => {});
    this.#process!.kill(mode === "fast" ? "SIGINT" : "SIGTERM");
    await this.#process!.status;
  }

  /** Ends all processes of the server without a checkpoint. The next start is a crash recovery. */
  async kill(): Promise<void> {
    if (this.#process) signalled(this.#process, "SIGQUIT");
    await this.#process?.status;
    this.#process = undefined;
  }

  /** Ends all processes of the server with SIGKILL, and starts it again. It needs Linux. */
  async crash(): Promise<void> {
    const server = this.#process!, { pid } = server;
    const stateOf = (pid: number) =>
      Deno.readTextFile(`/proc/${pid}/stat`)
        .then((text) => text.split(") ")[1]![0], () => "Z");
    // A stopped server neither starts nor reaps a child, so the ids stay those of its children.
    server.kill("SIGSTOP");
    await until(async () => await stateOf(pid) === "T");
    const list = await Deno.readTextFile(`/proc/${pid}/task/${pid}/children`);
    const children = list.split(" ").filter(Boolean).map(Number);
    for (const child of children) Deno.kill(child, "SIGKILL");
    for (const child of children) {
      await until(async () => await stateOf(child) === "Z");
    }
    server.kill("SIGKILL");
    await this.restart();
  }

  /** Kills the server if it runs, and starts it with the same data and port. */
  async restart(...settings: readonly string[]): Promise<void> {
    await this.kill();
    const flags = [
      `port=${this.port}`,
      "listen_addresses=127.0.0.1",
      "unix_socket_directories=",
      "wal_level=logical",
      "fsync=off",
      "ssl=on",
      "ssl_cert_file=../server.pem",
      "ssl_key_file=../server.key",
      ...settings,
    ].map((setting) => `--${setting}`);
    this.#process = new Deno.Command(`${this.#programs}/postgres`, {
      args: ["-D", "data", ...flags],
      cwd: this.folder,
      stdin: "null",
      stdout: "null",
      stderr: "null",
      ...user,
    }).spawn();
    await until(() => this.superuser`select`.then(() => true, () => false));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#owned.disposeAsync();
    await this.kill();
    await Deno.remove(this.folder, { recursive: true });
  }

  async #create(): Promise<void> {
    const data = `${this.folder}/data`, initdb = `${this.#programs}/initdb`;
    await this.#writeSecrets();
    const empty = await template(initdb, initdbArgs, async (folder) => {
      await this.#makeData("initdb", initdbArgs);
      await copyFolder(data, folder);
    });
    await copyFolder(empty, data);
    renewSystemIdentifier(data);
    // Without a limit, `apply` warns for each source.
    await Deno.writeTextFile(
      `${data}/postgresql.conf`,
      "max_slot_wal_keep_size = 100GB\n",
      { append: true },
    );
  }

  async #writeSecrets(): Promise<void> {
    const files = {
      "password": "elephant",
      "server.pem": await Deno.readTextFile(`${tlsFolder}/server.pem`),
      "server.key": await Deno.readTextFile(`${tlsFolder}/server.key`),
    };
    if (user) await Deno.chown(this.folder, user.uid, user.gid);
    for (const [name, text] of Object.entries(files)) {
      const path = `${this.folder}/${name}`;
      await Deno.writeTextFile(path, text, { mode: 0o600 });
      if (user) await Deno.chown(path, user.uid, user.gid);
    }
  }

  async #makeData(program: string, args: readonly string[]): Promise<void> {
    await output(`${this.#programs}/${program}`, {
      args: ["-D", "data", ...args],
      cwd: this.folder,
      ...user,
    });
  }

  #client(program: string, ...args: string[]): Promise<string> {
    const env = { HOME: this.folder };
    return output(`${this.#programs}/${program}`, {
      args,
      clearEnv: true,
      env,
    });
  }
}
