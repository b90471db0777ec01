/** What a release adds to the program in main.ts. */
import type { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import type { PostgresServer } from "../../fixtures/servers/postgres.ts";

export interface Update {
  /** The commit from which the routers are updated. */
  readonly release: string;
  readonly routers: RouterCluster;
  /** The load inserts into its table `numbers`, from `n` = 0 on. */
  readonly database: PostgresServer;
  readonly folder: string;
  /** The port in the variable `KEYS` of each router. */
  readonly keyPorts: readonly number[];
  /** Its servers are stopped at the end. */
  readonly stack: AsyncDisposableStack;
  /** Applies a chain of stages. */
  applyLine(
    id: string,
    line: readonly object[],
    buffer?: object,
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
  /** Routers of the release have stopped, and this version has not started in their place. */
  whileStopped?(): Promise<void>;
  /** All routers run this version, and the load has ended after `sent` numbers. */
  atEnd(sent: number): Promise<void>;
}
