/** The connections that the stages of a Worker share, for each server and login. */
import { poolConnectionsMax } from "../shared/connection/limits.ts";
import {
  type Connections,
  joinPool,
  type Pool,
} from "../shared/connection/pool.ts";
import { Pulse } from "../shared/connection/pulse.ts";
import { Shared } from "../shared/connection/shared.ts";
import {
  connect,
  disconnect,
  serverFault,
  serverOf,
  type Settings,
  type Sql,
  textParameter,
} from "./database.ts";
import type { ServerOptions } from "./definition.ts";
import { postgresConnections } from "./limits.ts";
import { loginPlanOf } from "./login/login_plan.ts";

const pools = new Shared<Pool<PooledClient>>();

/** A pool whose size is not set has at least `sizeMin` connections. */
export function joinDatabase(
  options: ServerOptions,
  settings: Settings = {},
  sizeMin = 0,
): Connections<PooledClient> {
  const { url, tls } = options, { idleMs } = loginPlanOf(url, tls);
  const max = poolSizeOf(options, Math.max(sizeMin, poolConnectionsMax));
  const connections = joinPool(pools, [url, tls, settings, max], {
    server: serverOf(options),
    open: () => new PooledClient(options, settings),
    max,
    idleMs,
  });
  return {
    ...connections,
    use: (work, call) =>
      connections.use(work, call)
        .catch((error) => Promise.reject(serverFault(options, error))),
  };
}

export function poolSizeOf(
  { url, max_connections }: ServerOptions,
  unset = poolConnectionsMax,
): number {
  return max_connections ??
    Number(loginPlanOf(url).known.connection_limit ?? unset);
}

/** The most connections that a stage uses for a large table. The default size of a pool does not bound the option. */
export function connectionsOf(options: ServerOptions): number {
  const { url, max_connections, connections = postgresConnections } = options;
  const max = max_connections ?? loginPlanOf(url).known.connection_limit;
  return Math.min(connections, Number(max ?? Infinity));
}

/** As DISCARD ALL, which cannot share a transaction, and so a server of a pooler, with another statement. */
const resets = [
  "close all",
  "set session authorization default",
  "reset role",
  "reset all",
  "unlisten *",
  "select pg_catalog.pg_advisory_unlock_all()",
  "discard temp",
  "discard sequences",
];

/** A pooler sets these after the login, so RESET ALL would lose them. */
const setByPoolers = [
  ...["client_encoding", "application_name", "standard_conforming_strings"],
  ...["DateStyle", "IntervalStyle", "TimeZone"],
  ...["search_path", "default_transaction_read_only"],
];

export class PooledClient {
  readonly pulse: Pulse = new Pulse();
  readonly sql: Sql;
  #atLogin: readonly (readonly [string, unknown])[] = [];

  constructor(options: ServerOptions, settings: Settings) {
    this.sql = connect(options, settings, { pulse: this.pulse });
  }

  async ready(): Promise<void> {
    (await this.sql.reserve()).release();
    this.#atLogin = Object.entries(this.sql.parameters)
      .filter(([name]) => setByPoolers.includes(name));
  }

  /** A trigger or a lookup's query can change the session, for example its role or its `search_path`. */
  reset(): Promise<unknown> {
    const { sql } = this;
    return sql.batch([
      ...resets.map((text) => sql.unsafe(text, [], { simple: false })),
      sql`select pg_catalog.set_config(key, value, false)
        from pg_catalog.json_each_text(${
          textParameter(sql, JSON.stringify(Object.fromEntries(this.#atLogin)))
        }::json)
        where pg_catalog.current_setting(key) <> value`,
    ]);
  }

  close(): Promise<void> {
    return disconnect(this.sql);
  }
}
