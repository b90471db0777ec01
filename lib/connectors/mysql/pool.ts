/** The connections that the sinks and lookups of a Worker share, for each server and login. */
import {
  type Connections,
  joinPool,
  type Pool,
} from "../shared/connection/pool.ts";
import { Shared } from "../shared/connection/shared.ts";
import { Connection, type Settings } from "./connection.ts";
import { serverFault, serverOf } from "./faults.ts";
import { mysqlLockTimeoutMs } from "./limits.ts";
import { loginPlanOf } from "./login_plan.ts";
import type { ServerOptions } from "./server_options.ts";

const pools = new Shared<Pool<Connection>>();

/** The server refuses a value that it would cut or clamp. */
export const strictSettings: Settings = {
  sql_mode:
    "'STRICT_ALL_TABLES,NO_ZERO_DATE,NO_ZERO_IN_DATE,ERROR_FOR_DIVISION_BY_ZERO,NO_AUTO_VALUE_ON_ZERO,NO_ENGINE_SUBSTITUTION'",
  lock_wait_timeout: mysqlLockTimeoutMs / 1_000,
};

export function joinDatabase(options: ServerOptions): Connections<Connection> {
  const { url, tls } = options;
  const max = options.max_connections ?? loginPlanOf(url).poolSize;
  const connections = joinPool(pools, [url, tls, max], {
    server: serverOf(options),
    open: () => new Connection(options, strictSettings, true),
    max,
  });
  return {
    ...connections,
    use: (work, call) =>
      connections.use(work, call)
        .catch((error) => Promise.reject(serverFault(options, error))),
  };
}
