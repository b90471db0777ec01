/**
 * The connections that a mirror uses for a large table, besides its own. No work waits for them: they open in the
 * background, and count when they have answered. So a server that refuses them, or a pooler that lets them wait,
 * costs only speed.
 */
import { systemClock } from "../../base/clock.ts";
import { systemScheduler } from "../../base/scheduler.ts";
import { connectionIdleMs } from "../shared/connection/limits.ts";

/** Pause after a server has refused a further connection of a mirror. Then the mirror asks again. */
const postgresRedialMs = 60_000;
/** Connections that a snapshot or a mirror leaves free below each limit of the server. It opens fewer of its own. */
const postgresSpareConnections = 3;

/** The number of further connections that leave room for others. */
export const roomSql = `(select least(
    current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int - count(datname),
    (select nullif(rolconnlimit, -1) from pg_roles where rolname = session_user)
      - count(*) filter (where usename = session_user),
    (select nullif(datconnlimit, -1) from pg_database where datname = current_database())
      - count(*) filter (where datname = current_database())
  ) - ${postgresSpareConnections} from pg_stat_activity)`;

/** Has a row if the connection that asks may stay. */
export const leavesRoomSql = `select where ${roomSql} >= 0`;

export interface Further {
  /** Runs `leavesRoomSql`. */
  leavesRoom(): Promise<boolean>;
  close(): Promise<void>;
}

export class FurtherConnections<Connection extends Further> {
  readonly max: number;
  readonly #open: () => Connection;
  /** The value is true once the connection has answered. */
  readonly #all = new Map<Connection, boolean>();
  #redialMs = 0;
  #cancelClose: (() => void) | undefined;

  constructor(max: number, open: () => Connection) {
    this.max = max;
    this.#open = open;
  }

  /** Gives `work` at most `count` connections, and opens the missing ones for later work. One call runs at a time. */
  async use<T>(
    count: number,
    work: (connections: readonly Connection[]) => Promise<T>,
  ): Promise<T> {
    const all = this.#all;
    this.#cancelClose?.();
    while (
      all.size < Math.min(count, this.max) &&
      systemClock.monotonicMs() >= this.#redialMs
    ) this.#dial();
    try {
      const ready = [...all.keys()].filter((it) => all.get(it));
      return await work(ready.slice(0, count));
    } finally {
      this.#cancelClose = all.size === 0
        ? undefined
        : systemScheduler.after(connectionIdleMs, () => void this.close());
    }
  }

  /** Closes a connection whose work has failed. A later call replaces it. */
  drop(connection: Connection): void {
    if (this.#all.delete(connection)) connection.close().catch(() => {});
  }

  async close(): Promise<void> {
    const all = [...this.#all.keys()];
    this.#all.clear();
    this.#cancelClose?.();
    await Promise.allSettled(all.map((it) => it.close()));
  }

  #dial(): void {
    const all = this.#all, connection = this.#open();
    all.set(connection, false);
    connection.leavesRoom().catch(() => false).then((mayStay) => {
      if (!all.has(connection)) return;
      if (mayStay) return void all.set(connection, true);
      this.#redialMs = systemClock.monotonicMs() + postgresRedialMs;
      this.drop(connection);
    });
  }
}
