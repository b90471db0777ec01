/**
 * A MySQL or MariaDB server for one test. `.ci/servers/mysql` and `mariadb` install them. With
 * CONVEYOR_TEST_MYSQL, MySQL comes from that folder of the servers.
 */
import { existsSync } from "node:fs";
import { withConnection } from "../../../lib/connectors/mysql/connection.ts";
import { Link } from "../../fixtures/net/link.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { signalled } from "../../fixtures/process/signalled.ts";
import { until } from "../../fixtures/time/until.ts";
import type { Conditions } from "./conditions.ts";
import { output, serversFolder, tlsFolder } from "./server_program.ts";
import { copyFolder, template } from "./template.ts";

export const flavors = ["mysql", "mariadb"] as const;
export type Flavor = typeof flavors[number];

const home = `${serversFolder}/${
  Deno.env.get("CONVEYOR_TEST_MYSQL") ?? "mysql"
}`;
const sharedFlags = [
  ...["--no-defaults", "--skip-name-resolve"],
  ...["--innodb-buffer-pool-size=32M", "--innodb-use-native-aio=0"],
  ...Deno.uid() === 0 ? ["--user=root"] : [],
];

const kinds = {
  mysql: {
    missing: "MySQL is not installed; run .ci/servers/mysql",
    server: `${home}/bin/mysqld`,
    client: `${home}/bin/mysql`,
    install: [`${home}/bin/mysqld`, "--initialize-insecure", "--skip-log-bin"],
    sizes: ["--innodb-redo-log-capacity=16M", "--performance-schema=OFF"],
    flags: [
      ...["--mysqlx=OFF", "--gtid-mode=ON", "--enforce-gtid-consistency=ON"],
      ...["--innodb-flush-method=nosync", "--character-set-server=utf8mb4"],
      "--collation-server=utf8mb4_0900_ai_ci",
    ],
  },
  mariadb: {
    missing: "MariaDB is not installed; run .ci/servers/mariadb",
    server: "/usr/sbin/mariadbd",
    client: "/usr/bin/mariadb",
    install: ["/usr/bin/mariadb-install-db", "--skip-test-db"],
    sizes: ["--innodb-log-file-size=16M"],
    flags: [
      ...["--binlog-format=ROW", "--log-slave-updates", "--debug-no-sync"],
      ...["--max-allowed-packet=64M", "--character-set-server=utf8mb4"],
    ],
  },
};

/** The reason why the server cannot run, or undefined. */
export function mysqlMissing(flavor: Flavor): string | undefined {
  return existsSync(kinds[flavor].server) ? undefined : kinds[flavor].missing;
}

/** A table for `from`, whose column `n` has the numbers from 0 to `end - 1`. */
export function numbersBelow(end: number): string {
  const list = Array.from({ length: end }, (_, n) => n);
  return `json_table('[${list}]', '$[*]' columns (n int path '$')) numbers`;
}

/** None of this is in the binlog, so a new server has no transactions. */
const firstStatements = `set sql_log_bin = 0;
create user if not exists admin identified by 'dolphin';
grant all on *.* to admin with grant option;
create database if not exists shop character set utf8mb4;
`;

/** The administrator that a provider gives out can neither set a global variable nor purge the binlog. */
const createOwner = `create user owner identified by 'dolphin';
grant all on shop.* to owner with grant option;
grant select, reload, process, show databases, create user, replication slave, replication client
  on *.* to owner with grant option;
`;

export interface MySqlOptions
  extends Pick<Conditions, "roundTripMs" | "superuser"> {
  readonly flavor: Flavor;
}

/**
 * Has the user "admin" and the database "shop", and writes a binlog with GTIDs. It offers TLS for
 * "localhost" with `tests/fixtures/net/tls/ca.pem`.
 */
export class MySqlServer implements AsyncDisposable {
  readonly port: number = freePort();
  readonly flavor: Flavor;
  /** For pipelines, under all conditions. */
  readonly url: string;
  readonly link: Link;
  /** The methods of this class act as "admin", without the link. */
  readonly #adminUrl = `mysql://admin:dolphin@127.0.0.1:${this.port}/shop`;
  readonly folder: string = Deno.makeTempDirSync({ prefix: "conveyor-mysql-" });
  readonly socket: string = `${this.folder}/socket`;
  #process: Deno.ChildProcess | undefined;
  readonly #options: MySqlOptions;
  readonly #proxy: TcpProxy | undefined;

  private constructor(options: MySqlOptions) {
    const { flavor, roundTripMs, superuser = true } = this.#options = options;
    this.flavor = flavor;
    this.link = new Link(roundTripMs);
    if (roundTripMs !== undefined) {
      this.#proxy = new TcpProxy(this.port, this.link);
    }
    const user = superuser ? "admin" : "owner", { port } = this.#proxy ?? this;
    this.url = `mysql://${user}:dolphin@127.0.0.1:${port}/shop`;
  }

  /** `flags` are those of the server, such as `--binlog-row-metadata=MINIMAL`. */
  static async start(
    given: Flavor | MySqlOptions,
    ...flags: readonly string[]
  ): Promise<MySqlServer> {
    await using unlessStarted = new AsyncDisposableStack();
    const options = typeof given === "string" ? { flavor: given } : given;
    const server = unlessStarted.use(new MySqlServer(options));
    const { flavor, folder } = server;
    await copyFolder(await templateOf(flavor), `${folder}/data`);
    await Deno.writeTextFile(
      `${folder}/first.sql`,
      firstStatements + (options.superuser === false ? createOwner : ""),
    );
    await server.restart(`--init-file=${folder}/first.sql`, ...flags);
    unlessStarted.move();
    return server;
  }

  /** Starts a server that replicates this one from its first transaction, under the same conditions. */
  async startReplica(...flags: readonly string[]): Promise<MySqlServer> {
    await using unlessStarted = new AsyncDisposableStack();
    const replica = unlessStarted.use(
      await MySqlServer.start(this.#options, ...flags),
    );
    await replica.follow(this);
    unlessStarted.move();
    return replica;
  }

  async follow({ port }: MySqlServer): Promise<void> {
    const login = `source_host = '127.0.0.1', source_port = ${port},
      source_user = 'admin', source_password = 'dolphin', source_connect_retry = 1`;
    await this.query(
      "stop replica",
      this.flavor === "mysql"
        ? `change replication source to ${login}, source_auto_position = 1, get_source_public_key = 1`
        : `change master to ${
          login.replaceAll("source_", "master_")
        }, master_use_gtid = current_pos`,
      "start replica",
    );
  }

  /** Waits until this replica has all that `primary` has now. */
  async catchUp(primary: MySqlServer): Promise<void> {
    const [executed, wait] = this.flavor === "mysql"
      ? ["gtid_executed", "wait_for_executed_gtid_set"]
      : ["gtid_binlog_pos", "master_gtid_wait"];
    const gtids = await primary.value(`select @@global.${executed}`);
    await until(async () =>
      await this.value(`select ${wait}('${gtids}', 1)`) === "0"
    );
  }

  /** Removes all transactions from the binlog. A file stays while the server sends it. */
  async purge(): Promise<void> {
    await this.query("flush binary logs");
    await until(async () => {
      const files = await this.query<{ Log_name: string }>("show binary logs");
      await this.query(`purge binary logs to '${files.at(-1)!.Log_name}'`);
      return files.length === 1;
    });
  }

  /** True since MySQL 9.6. */
  async logsCascades(): Promise<boolean> {
    return (await this.query(
      "show variables like 'innodb_native_foreign_keys'",
    )).length > 0;
  }

  /** Makes this replica a primary. */
  async promote(): Promise<void> {
    await this.query("stop replica", "reset replica all");
  }

  /** Runs the statements in one new session, with the server's `sql_mode`. Returns the rows of the last. */
  query<Row = Record<string, unknown>>(
    ...statements: readonly string[]
  ): Promise<Row[]> {
    const url = `${this.#adminUrl}?socket=${this.socket}&connect_timeout=60`;
    return withConnection({ url }, async (connection) => {
      let rows: Row[] = [];
      for (const each of statements) rows = await connection.query(each);
      return rows;
    }, { sql_mode: "default" });
  }

  /** The first value of a query, as text. */
  async value(query: string): Promise<string> {
    return `${Object.values((await this.query(query))[0] ?? {})[0]}`;
  }

  async count(table: string): Promise<number> {
    return Number(await this.value(`select count(*) from ${table}`));
  }

  /** The words that start the server's own client in batch mode, without an address. */
  get clientCommand(): string[] {
    return [
      ...[kinds[this.flavor].client, "--no-defaults", "-uadmin", "-pdolphin"],
      ...["--default-character-set=utf8mb4", "-BN", "shop"],
    ];
  }

  /** The output of the server's own client for a script, with tabs and without names of columns. */
  async client(script: string): Promise<string> {
    const path = `${this.folder}/${crypto.randomUUID()}.sql`;
    await Deno.writeTextFile(path, script);
    return await output("sh", {
      args: [
        ...["-c", `exec "$@" <${path}`, "sh", ...this.clientCommand],
        `--socket=${this.socket}`,
      ],
    });
  }

  async shutDown(): Promise<void> {
    this.#process!.kill("SIGTERM");
    await this.#process!.status;
  }

  async kill(): Promise<void> {
    if (this.#process) signalled(this.#process, "SIGKILL");
    await this.#process?.status;
    this.#process = undefined;
  }

  /** Kills the server with SIGKILL if it runs, and starts it with the same data and port. */
  async restart(...flags: readonly string[]): Promise<void> {
    await this.kill();
    const { folder, port } = this, kind = kinds[this.flavor];
    const started = this.#process = new Deno.Command(kind.server, {
      args: [
        ...[...sharedFlags, ...kind.sizes, ...kind.flags],
        `--datadir=${folder}/data`,
        ...[`--tmpdir=${folder}`, `--log-error=${folder}/error.log`],
        ...["--bind-address=127.0.0.1", `--port=${port}`],
        ...[`--socket=${this.socket}`, `--server-id=${port}`],
        ...["--log-bin=binlog", "--relay-log=relay", "--sync-binlog=0"],
        "--binlog-row-metadata=FULL",
        `--ssl-ca=${tlsFolder}/ca.pem`,
        `--ssl-cert=${tlsFolder}/server.pem`,
        ...[`--ssl-key=${tlsFolder}/server.key`, ...flags],
      ],
      stdin: "null",
      stdout: "null",
      stderr: "null",
    }).spawn();
    let hasEnded = false;
    started.status.then(() => hasEnded = true);
    await until(() => {
      if (hasEnded) {
        throw startError(Deno.readTextFileSync(`${folder}/error.log`));
      }
      return this.query("select 1").then(() => true, () => false);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    await this.#proxy?.[Symbol.asyncDispose]();
    await Deno.remove(this.folder, { recursive: true });
  }
}

/** Reports of failures are cut, so the lines with the cause stand both first and last. */
function startError(log: string): Error {
  const cause = log.match(/^.*(\[ERROR\]|Assertion|mariadbd\().*$/gim)?.join(
    " | ",
  ) ?? "its log names no error";
  return new Error(`The server ended at its start: ${cause}\n${log}${cause}`);
}

function templateOf(flavor: Flavor): Promise<string> {
  const { server, install: [program, ...flags], sizes } = kinds[flavor];
  const args = [...sharedFlags, ...sizes, ...flags];
  return template(server, args, async (data) => {
    await output(program!, { args: [...args, `--datadir=${data}`] });
    // Each server makes its own UUID.
    if (flavor === "mysql") await Deno.remove(`${data}/auto.cnf`);
  });
}
