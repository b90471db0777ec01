/** What a release adds to the program in connectors_update.ts. */
import type { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import type { PostgresServer } from "../../connectors/servers/postgres.ts";

export interface Update {
  readonly routers: RouterCluster;
  /** The load inserts into its table `numbers`, from `n` = 0 on. */
  readonly database: PostgresServer;
  readonly folder: string;
  /** The port in the variable `KEYS` of each router. */
  readonly keyPorts: readonly number[];
  /** Its servers are stopped at the end. */
  readonly stack: AsyncDisposableStack;
  /** Applies a chain of stages through these routers, by default through any. */
  applyLine(
    id: string,
    line: readonly object[],
    buffer?: object,
    urls?: string[],
  ): Promise<void>;
}

export interface UpdateChecks {
  /** The numbers that must pass after each restart. The load waits while a table is this far behind. */
  readonly stepNumbers: number;
  /** The pause after each round of the load. Without it, the load takes all free CPU time. */
  readonly pauseMs?: number;
  /** All routers run the release, and the load has not begun. */
  atStart?(): Promise<void>;
  /** Adds a round of the load to a further source. */
  load?(rows: readonly { n: number; note: string }[]): Promise<unknown>;
  /** All routers run, under load: before the first restart, and after each. */
  atEachStep?(): Promise<void>;
  /** Only routers of this version run. With this check, they go back to the release once. */
  whileAway?(): Promise<void>;
  /** Only the last router still runs the release. */
  beforeLast?(): Promise<void>;
  /** All routers run this version, and the load has ended after `sent` numbers. */
  atEnd(sent: number): Promise<void>;
}
