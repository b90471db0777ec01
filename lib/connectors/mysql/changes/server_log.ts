/** Asks a server what its binlog has. */
import type { Distance } from "../../shared/contract/lag.ts";
import { type LogPlace, placeOf } from "../binlog/events.ts";
import { type Gtid, GtidSet } from "../binlog/gtid_set.ts";
import type { Connection } from "../connection.ts";
import { isServerError } from "../faults.ts";
import { cursorIn } from "./cursor.ts";

export interface ServerLog {
  readonly server: number;
  readonly executed: GtidSet;
  /** A place behind these transactions. */
  readonly end: LogPlace;
  /** The transactions before the oldest file. */
  readonly purged: GtidSet;
  /** Only in MariaDB: the last transaction of each server in each domain. */
  readonly lasts: readonly Gtid[];
}

/** Others commit between these queries. Each answer must cover the one before it, or the source would find a gap. */
export async function serverLogOf(db: Connection): Promise<ServerLog> {
  const files = db.isMariaDb
    ? await db.lists<[string]>("show binary logs")
    : [];
  const [row] = await db.lists<[string | null]>(
    db.isMariaDb
      ? "select binlog_gtid_pos(?, 4)"
      : "select @@global.gtid_purged",
    files[0]?.slice(0, 1),
  );
  const [purged] = row!;
  if (purged === null) throw new Error("the oldest binlog was just purged");
  return {
    server: db.serverId,
    executed: await executedOf(db),
    end: await binlogEndOf(db),
    purged: GtidSet.parse(purged),
    lasts: db.isMariaDb ? await lastsOf(db) : [],
  };
}

async function lastsOf(db: Connection): Promise<Gtid[]> {
  const [row] = await db.lists<[string]>("select @@gtid_binlog_state");
  return row![0].split(",").flatMap((each) => GtidSet.parse(each).lasts);
}

const syntaxError = 1064;

/** The lists of databases are empty without such a filter. */
type BinlogStatus = [
  file: string,
  offset: string,
  only: string,
  ignored: string,
];

export async function binlogStatusOf(db: Connection): Promise<BinlogStatus> {
  const [row] = await db.lists<BinlogStatus>("show master status")
    .catch((error) => {
      // MySQL 8.4 knows only the new name.
      if (!isServerError(error) || error.errno !== syntaxError) throw error;
      return db.lists<BinlogStatus>("show binary log status");
    });
  return row!;
}

export async function binlogEndOf(db: Connection): Promise<LogPlace> {
  const [file, offset] = await binlogStatusOf(db);
  return placeOf(file, offset);
}

export async function executedOf(db: Connection): Promise<GtidSet> {
  const name = db.isMariaDb ? "gtid_binlog_pos" : "gtid_executed";
  const [row] = await db.lists<[string]>(`select @@global.${name}`);
  return GtidSet.parse(row![0]);
}

/** The transactions after a cursor. A source without a cursor starts at the end. */
export async function binlogDistance(
  db: Connection,
  cursor: string | undefined,
): Promise<Distance> {
  const executed = await executedOf(db);
  const amount = executed.minus(cursorIn(cursor)?.done ?? executed).count;
  return { amount, end: executed.count };
}
