/** The source of the random test: a primary of MySQL or MariaDB, behind an address that follows each failover. */
import { Connection } from "../../../../lib/connectors/mysql/connection.ts";
import { isServerError } from "../../../../lib/connectors/mysql/faults.ts";
import { Link } from "../../../fixtures/net/link.ts";
import { TcpProxy } from "../../../fixtures/net/tcp_proxy.ts";
import { until } from "../../../fixtures/time/until.ts";
import {
  type Flavor,
  type MySqlOptions,
  MySqlServer,
} from "../../../fixtures/servers/mysql.ts";
import type { Source } from "../running_mirror.ts";
import type { Target } from "../targets.ts";
import { difference } from "./difference.ts";

/** Deadlocks, and a table that has changed during a transaction. */
const conflicts = [1205, 1213, 1412, 1614];
/** A write can meet a taken key, or its table before or after a migration. */
const misses = [
  1048,
  1054,
  1062,
  1146,
  1264,
  1265,
  1292,
  1364,
  1366,
  1406,
  3140,
  3141,
  3144,
  3146,
  4025,
];

export class Primary implements Source, AsyncDisposable {
  commits = 0;
  #server: MySqlServer;
  readonly #address: TcpProxy;
  #idle: Connection[] = [];
  #running = 0;

  private constructor(server: MySqlServer, readonly link: Link) {
    this.#server = server;
    this.#address = new TcpProxy(server.port, link);
    this.#address.route = () => this.#server.port;
  }

  /** The pipeline never reads as a superuser. */
  static async start(
    flavor: Flavor,
    { roundTripMs }: Pick<MySqlOptions, "roundTripMs"> = {},
  ): Promise<Primary> {
    const primary = new Primary(
      await MySqlServer.start(flavor),
      new Link(roundTripMs),
    );
    await primary.insist(`create user reader identified by 'dolphin';
      grant select, replication slave, replication client on *.* to reader`);
    return primary;
  }

  get connector(): object {
    const url = `mysql://reader:dolphin@127.0.0.1:${this.#address.port}/shop`;
    return { mysql: { url, tables: ["shop.*"], existing_rows: true } };
  }

  async isReadBy(): Promise<boolean> {
    return await this.#server.count(
      "information_schema.processlist where user = 'reader' and command like 'Binlog Dump%'",
    ) > 0;
  }

  difference(target: Target): Promise<string | undefined> {
    return difference(this.#server, target);
  }

  /** Runs statements. False if the server has died, or has refused one with one of the `errors`. */
  async run(
    script: string,
    errors = [...conflicts, ...misses],
  ): Promise<boolean> {
    const idle = this.#idle, { url, socket } = this.#server;
    const db = idle.pop() ??
      new Connection(
        { url: `${url}?socket=${socket}&connect_timeout=60` },
        {
          sql_mode: "default",
          // The server finds no deadlock between locks of rows and of tables.
          innodb_lock_wait_timeout: 1,
        },
        true,
      );
    this.#running++;
    try {
      if (!db.version) await db.ready();
      await db.query(script);
      idle.push(db);
      this.commits++;
      return true;
    } catch (error) {
      db.close();
      if (!isServerError(error) || errors.includes(error.errno)) return false;
      throw new Error(`Cannot run ${script}`, { cause: error });
    } finally {
      this.#running--;
    }
  }

  /** Repeats the statements until they succeed. */
  insist(script: string): Promise<void> {
    return until(() => this.run(script, conflicts));
  }

  async crash(): Promise<void> {
    await this.#server.restart();
    this.#disconnect();
  }

  /** Kills the primary, and promotes a replica that has all transactions except `lost`. */
  async failOver(lost: readonly string[]): Promise<void> {
    const replica = await this.#server.startReplica();
    await using old = this.#server;
    try {
      await until(() => this.#running === 0);
      await replica.catchUp(old);
      await replica.promote();
      for (const script of lost) await this.run(script);
      await old.kill();
    } finally {
      this.#server = replica;
      this.#disconnect();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#disconnect();
    await this.#address[Symbol.asyncDispose]();
    await this.#server[Symbol.asyncDispose]();
  }

  #disconnect(): void {
    for (const db of this.#idle) db.close();
    this.#idle = [];
  }
}
