/** Compares a cursor with the binlog of a server. Both servers would accept some cursors that skip changes. */
import type { Primary } from "../../shared/mirror/backfill/delivered.ts";
import type { ReadGap } from "../../shared/contract/contract.ts";
import { GtidSet, gtidText } from "../binlog/gtid_set.ts";
import type { Cursor } from "./cursor.ts";
import type { ServerLog } from "./server_log.ts";

export interface Resumption {
  readonly cursor: Cursor;
  readonly gap?: ReadGap;
}

/** The end of the binlog. The read begins one transaction earlier, to learn its stamp. */
export function firstCursor({ executed, server }: ServerLog): Cursor {
  const cursor = {
    done: executed,
    from: executed,
    server,
    number: executed.count,
  };
  const [gtid] = executed.lasts;
  if (!gtid) return cursor;
  const last = { gtid: gtidText(gtid), stamp: 0 };
  return { ...cursor, from: executed.before(gtid), last };
}

export function resumption(cursor: Cursor, log: ServerLog): Resumption {
  const { done, from, last, number } = cursor, { purged, server } = log;
  const at = (done: GtidSet): Cursor => ({ done, from: done, server, number });
  const read = last?.rows ? done.union(GtidSet.parse(last.gtid)) : done;
  const { lacking, shared } = compared(read, log);
  if (lacking) {
    if (server === cursor.server) return afterReset(cursor, log);
    const what =
      `Server lacks transactions that were read: ${lacking} came from another primary, and their changes were delivered`;
    const gap = { kind: "gap", id: `lacks ${lacking}`, what } as const;
    return { cursor: at(shared.union(purged)), gap };
  }
  const lost = purged.minus(done);
  if (!lost.isEmpty) {
    const gap = {
      kind: "gap",
      id: `purged ${lost}`,
      what:
        `Binlog was purged: the changes of the transactions ${lost} are lost`,
    } as const;
    return { cursor: at(done.union(purged)), gap };
  }
  if (!from.covers(purged)) {
    const isGone = last && purged.covers(GtidSet.parse(last.gtid));
    return {
      cursor: isGone ? at(done) : { ...cursor, from: from.union(purged) },
    };
  }
  return { cursor };
}

/** The read goes on with the oldest transaction that the server has. */
export function afterReset(
  { done, last, file, number }: Cursor,
  { purged, server }: ServerLog,
): Required<Resumption> {
  return {
    cursor: { done: purged, from: purged, server, number },
    gap: {
      kind: "gap",
      id: `reset after ${done} ${last?.stamp ?? file ?? number}`,
      what:
        `Binlog was reset, or the server was restored: it no longer has the transactions ${done} as they were read, so changes may be lost`,
    },
  };
}

export function primaryOf(log: ServerLog): Primary {
  return {
    id: log.server,
    transactions: `${log.executed}`,
    has: (gtids) => !compared(GtidSet.parse(gtids), log).lacking,
    union: (first, second) =>
      `${GtidSet.parse(first).union(GtidSet.parse(second))}`,
  };
}

/** In MariaDB a number can be that of another server's transaction, so each server counts alone. */
function compared(
  read: GtidSet,
  { executed, lasts }: ServerLog,
): { lacking: string; shared: GtidSet } {
  let shared = GtidSet.parse("");
  const lacking: string[] = [];
  for (const gtid of read.lasts.filter((it) => it.server !== undefined)) {
    const own = lasts.find(({ source, server }) =>
      source === gtid.source && server === gtid.server
    );
    if (own && own.number >= gtid.number) shared = shared.with(gtid);
    else {
      lacking.push(gtidText(gtid));
      if (own) shared = shared.with(own);
    }
  }
  if (lacking.length > 0) return { lacking: lacking.join(), shared };
  const missing = read.minus(executed);
  return { lacking: `${missing}`, shared: read.minus(missing) };
}
