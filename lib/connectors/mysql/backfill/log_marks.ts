/** Two reads take the place of a marker, because the source never writes. Both connect queries with the binlog. */
import { pause } from "../../../base/pause.ts";
import { hasReached, type LogPlace, placeOf } from "../binlog/events.ts";
import { GtidSet } from "../binlog/gtid_set.ts";
import { binlogEndOf, executedOf } from "../changes/server_log.ts";
import type { Connection } from "../connection.ts";

/** Time of one wait for a commit that queries do not see yet, and the pause between two looks in MariaDB. Then the status says so. */
const mysqlCommitWaitSeconds = 1;
const mysqlSnapshotPollMs = 5;

/**
 * Covers each commit that a query has seen until now. With `committing`, it also covers the commits in the
 * binlog that queries do not see yet.
 */
export async function logEnd(
  db: Connection,
  committing = false,
): Promise<GtidSet> {
  if (db.isMariaDb) return await executedOf(db);
  // MySQL shows a commit to queries just before it lists it as executed.
  const owned = (await valueOf(db, "@@global.gtid_owned")).replace(/#\d+/g, "")
    .toLowerCase();
  const open = GtidSet.parse(
    owned.match(/[\da-f-]{36}(:\w+(-\d+)?)+/g)?.join() ?? "",
  );
  if (!committing && !open.isEmpty) await awaitExecuted(db, open);
  const executed = await executedOf(db);
  return committing ? executed.union(open) : executed;
}

/** A commit is in the binlog before queries see it. With a replica that must confirm it, it is there long before. */
export class Visibility {
  readonly #db: Connection;
  #seen: string | undefined;
  /** A place in MariaDB's binlog behind these transactions. */
  #awaited: { readonly gtids: string; readonly place: LogPlace } | undefined;

  constructor(db: Connection) {
    this.#db = db;
  }

  /** True if queries see these transactions of the binlog. It waits a short time for that. */
  async sees(gtids: GtidSet): Promise<boolean> {
    const text = `${gtids}`, db = this.#db;
    if (text === this.#seen) return true;
    const sees = db.isMariaDb
      ? await this.#awaitSnapshot(gtids)
      : await awaitExecuted(db, gtids);
    if (sees) this.#seen = text;
    return sees;
  }

  async #awaitSnapshot(gtids: GtidSet): Promise<boolean> {
    const db = this.#db;
    if (this.#awaited?.gtids !== `${gtids}`) {
      this.#awaited = { gtids: `${gtids}`, place: await binlogEndOf(db) };
    }
    for (
      let ms = 0;
      ms < 1_000 * mysqlCommitWaitSeconds;
      ms += mysqlSnapshotPollMs
    ) {
      const [, , [file, offset]] = await Promise.all([
        db.query("set transaction isolation level repeatable read"),
        db.query("start transaction with consistent snapshot"),
        db.lists<[string, string]>("show status like 'binlog_snapshot_%'"),
        db.query("commit"),
      ]);
      if (hasReached(placeOf(file![1], offset![1]), this.#awaited.place)) {
        return true;
      }
      await pause(mysqlSnapshotPollMs);
    }
    return false;
  }
}

async function awaitExecuted(db: Connection, gtids: GtidSet): Promise<boolean> {
  return await valueOf(
    db,
    `wait_for_executed_gtid_set('${gtids}', ${mysqlCommitWaitSeconds})`,
  ) === "0";
}

async function valueOf(db: Connection, sql: string): Promise<string> {
  return `${(await db.lists<[unknown]>(`select ${sql}`))[0]![0]}`;
}
