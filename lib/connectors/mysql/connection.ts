/** One connection to MySQL or MariaDB. Its values are exact: numbers that a double could change are texts. */
import type { Duplex } from "node:stream";
import mysql from "mysql2";
import { requireCertificateCheck } from "../../base/certificate_check.ts";
import { abortable } from "../../base/abortable.ts";
import { Code, messageOf } from "../../base/errors.ts";
import {
  PacedSocket,
  type Receiver,
} from "../shared/connection/paced_socket.ts";
import type { Pulse } from "../shared/connection/pulse.ts";
import { isPublicAddress, tlsAdvice } from "../shared/login/public_address.ts";
import { answerOf } from "../shared/connection/session_writer.ts";
import { misfit, serverFault, serverOf } from "./faults.ts";
import { mysqlSetupTimeoutMs } from "./limits.ts";
import { type LoginPlan, loginPlanOf } from "./login_plan.ts";
import type { ServerOptions } from "./server_options.ts";

/** Silence after which TCP probes the server. */
const mysqlKeepAliveMs = 60_000;

/** Variables of the session, each with its value as SQL. */
export type Settings = { readonly [name: string]: string | number };

/** The server's own settings must not change what a statement reads or writes. */
const usualSettings: Settings = {
  character_set_client: "utf8mb4",
  character_set_connection: "utf8mb4",
  character_set_results: "utf8mb4",
  time_zone: "'+00:00'",
  sql_mode: "''",
  autocommit: 1,
  completion_type: 0,
  sql_safe_updates: 0,
  sql_select_limit: "18446744073709551615",
};

/** The parts of the library's connection that its types do not show. */
type Client = mysql.Connection & {
  readonly stream: Duplex;
  readonly serverCapabilityFlags: number;
};

const offersTls = 0x800;

export class Connection {
  readonly socket: PacedSocket = new PacedSocket();
  readonly pulse: Pulse = this.socket.pulse;
  /** Such as `8.4.2` or `10.11.6-MariaDB`. It is known after `ready`. */
  version = "";
  serverId = 0;
  packetBytes = 0;
  readonly #options: ServerOptions;
  readonly #settings: Settings;
  readonly #closed = new AbortController();
  #client: Client | undefined;

  /** With `takesScripts`, a query can have several statements. */
  constructor(
    options: ServerOptions,
    settings: Settings = {},
    readonly takesScripts = false,
  ) {
    this.#options = options;
    this.#settings = { ...usualSettings, ...settings };
  }

  get isMariaDb(): boolean {
    return this.version.includes("MariaDB");
  }

  /** The library's connection, for a result that is read row by row. */
  get client(): mysql.Connection {
    return this.#client!;
  }

  /** Logs in. The caller closes the connection, also after an error. */
  async ready(): Promise<void> {
    const plan = loginPlanOf(this.#options.url, this.#options.tls);
    const loggedIn = this.#logIn(plan);
    await answerOf(serverOf(this.#options), plan.timeoutMs, loggedIn);
  }

  /** A failover or a load balancer can give the connections of one read different servers. */
  requireServer(id: number): void {
    if (this.serverId === id) return;
    throw new Error(
      `its address has led to the server_id ${id} and then to ${this.serverId}, and a source needs one server`,
    );
  }

  /** The rows of a statement, by the names of their columns. Each `?` stands for one of `values`. */
  query<Row>(sql: string, values?: readonly unknown[]): Promise<Row[]> {
    return this.call((done) => this.client.query(sql, values as [], done));
  }

  /** The same with each row as a list. */
  lists<Row>(sql: string, values?: readonly unknown[]): Promise<Row[]> {
    return this.call((done) =>
      this.client.query({ sql, rowsAsArray: true }, values as [], done)
    );
  }

  /** Waits for a callback of the library. A closed connection ends the wait. */
  call<T>(
    start: (done: (error: Error | null, result?: unknown) => void) => void,
  ): Promise<T> {
    const result = new Promise<T>((resolve, reject) =>
      start((error, result) => error ? reject(error) : resolve(result as T))
    );
    return abortable(result, this.#closed.signal);
  }

  /** Removes what another stage has left in the session. */
  async reset(): Promise<void> {
    await this.call((done) => this.client.reset(done));
    await this.#setUp();
  }

  /** Takes the bytes from the library, which must have no open query. Commands then go to `socket.write`. */
  takeOver(receiver: Receiver): void {
    this.socket.takeOver(receiver);
  }

  /** Does not wait for a running statement. */
  close(reason = "the connection was closed"): void {
    this.#closed.abort(new Error(reason));
    this.socket.close(this.#closed.signal.reason);
  }

  async #logIn(plan: LoginPlan): Promise<void> {
    const { host, user, password } = plan;
    const database = this.#options.usesDatabase !== false && plan.database;
    const keepAlive = { keepAliveMs: mysqlKeepAliveMs };
    const { signal } = this.#closed;
    signal.throwIfAborted();
    const plain = await this.socket.open(plan, keepAlive, signal);
    const isPublic = isPublicAddress(plain.remoteAddress);
    const mode = isPublic ? plan.publicMode : plan.mode;
    const ssl = mode !== "disabled" &&
      await tlsOf({ ...plan, mode }, this.#options);
    signal.throwIfAborted();
    const client = this.#client = mysql.createConnection({
      // TLS takes an IP address to verify only from here.
      stream: Object.assign(plain, { _host: host }),
      ...{ host, user, password, ...database && { database } },
      ...plan.path && { socketPath: plan.path },
      ...ssl && { ssl },
      allowPublicKeyRetrieval: plan.asksForKey,
      // Tokens of clouds are sent as passwords.
      enableCleartextPlugin: Boolean(ssl) && mode !== "preferred",
      flags: ["-LOCAL_FILES", "-IGNORE_SPACE"],
      multipleStatements: this.takesScripts,
      connectTimeout: 0,
      connectAttributes: { program_name: "conveyor" },
      trace: false,
      timezone: "Z",
      ...{ dateStrings: true, jsonStrings: true },
      ...{ supportBigNumbers: true, bigNumberStrings: true },
    }) as Client;
    // An error between two statements fails the next one.
    client.on("error", () => {});
    if (mode === "preferred") {
      // The library has no such mode. It reads this after the server's greeting.
      Object.defineProperty(client.config, "ssl", {
        get: () => client.serverCapabilityFlags & offersTls ? ssl : false,
      });
    }
    await this.call((done) => client.connect(done)).catch((error) => {
      if (mode !== plan.mode && /^HANDSHAKE_(NO_)?SSL/.test(error.code)) {
        error.message += `. ${
          tlsAdvice("ssl-ca", "ssl-mode=REQUIRED", "ssl-mode=DISABLED")
        }`;
      }
      throw error;
    });
    if (client.stream !== plain) this.socket.secured(client.stream);
    await this.#setUp();
    const [row] = await this.lists<[string, string, string]>(
      "select version(), @@server_id, @@max_allowed_packet",
    );
    this.version = row![0];
    this.serverId = Number(row![1]);
    this.packetBytes = Number(row![2]);
  }

  async #setUp(): Promise<void> {
    const settings = Object.entries(this.#settings)
      .map(([name, value]) => `${name} = ${value}`);
    await this.query(`set session ${settings.join()}`);
  }
}

/** Runs a few statements on a connection of their own, with a timeout. */
export async function withConnection<T>(
  options: ServerOptions,
  work: (connection: Connection) => Promise<T>,
  settings?: Settings,
  takesScripts?: boolean,
): Promise<T> {
  const connection = new Connection(options, settings, takesScripts);
  try {
    await connection.ready();
    const server = serverOf(options);
    return await answerOf(
      server,
      mysqlSetupTimeoutMs,
      work(connection),
      Code.Unavailable,
      connection.pulse,
    );
  } catch (error) {
    throw serverFault(options, error);
  } finally {
    connection.close();
  }
}

/** A name in SQL. Several parts are joined: a database and a table. */
export function quoted(...parts: readonly string[]): string {
  return parts.map((part) => `\`${part.replaceAll("`", "``")}\``).join(".");
}

/** The option `tls` wins over the files of the URL. They are read at each login, so a renewed one is used. */
async function tlsOf(
  { mode, files }: LoginPlan,
  { tls }: ServerOptions,
): Promise<mysql.SslOptions> {
  const verifies = mode.startsWith("verify");
  if (verifies) requireCertificateCheck();
  const pems: { ca?: string; cert?: string; key?: string } = {};
  for (const name of ["ca", "cert", "key"] as const) {
    const pem = tls?.[name] ?? (files[name] &&
      await Deno.readTextFile(files[name]).catch((error) => {
        throw misfit(
          `Cannot use "ssl-${name}" of the URL: ${messageOf(error)}`,
        );
      }));
    if (pem) pems[name] = pem;
  }
  return {
    ...pems,
    rejectUnauthorized: verifies,
    verifyIdentity: mode === "verify_identity",
  };
}
