// Pure: no I/O, no clock, no randomness.
/**
 * What the cluster keeps about one share of a source: the lease that holds it, and the places from which it may have
 * to be read again. It is stored as JSON, and later versions must read this form.
 */
import { rereadsMax } from "../limits.ts";

/** A stored cursor of a source. After an operator's reset, the partition has another epoch. */
export interface Place {
  /** Undefined if the source cannot go back. A read without a cursor could start at the end, and skip records. */
  readonly cursor?: string | undefined;
  readonly epoch: number;
}

/** A holder whose writes may arrive after later ones. */
export interface Doubt {
  /** If a holder doubts its own calls, this is the id of no lease. */
  readonly leaseId: string;
  /** Before all records that the holder had in flight. */
  readonly from: Place;
  /** The time after which the owner reads again, or reports that it cannot. Undefined while there is no reason to. */
  readonly waitMs?: number | undefined;
}

export interface ShareRecord {
  /** The id of a lease. Undefined after its router has released the share. */
  readonly holder?: string | undefined;
  /** In the order of their places. No place is after the present cursor, so a reread skips nothing. */
  readonly doubts: readonly Doubt[];
}

export const freeShare: ShareRecord = { doubts: [] };

/** `lost` describes the earlier holder, if there still is one. */
export function claimed(
  record: ShareRecord,
  leaseId: string,
  lost: Omit<Doubt, "leaseId">,
): ShareRecord {
  const { holder, doubts } = record;
  return {
    holder: leaseId,
    doubts: holder === undefined || holder === leaseId
      ? doubts
      : added(doubts, { ...lost, leaseId: holder }),
  };
}

/** The record after a call of its holder has overtaken a call without an answer. */
export function withDoubt(record: ShareRecord, doubt: Doubt): ShareRecord {
  return { ...record, doubts: added(record.doubts, doubt) };
}

/** The record after all calls of a lease have ended, and none of them can be late. */
export function withoutLease(
  record: ShareRecord,
  leaseId: string,
): ShareRecord {
  const { holder, doubts } = record;
  if (holder === leaseId) return { doubts };
  const others = doubts.filter((doubt) => doubt.leaseId !== leaseId);
  return others.length === doubts.length ? record : { holder, doubts: others };
}

/**
 * The record after all calls of a lease have ended, and one of them can be late. `from` is the present place. It
 * counts only if no other holder has followed. Returns undefined if there is no cursor to read from.
 */
export function withLateWrite(
  { holder, doubts }: ShareRecord,
  { leaseId, from, waitMs }: Doubt,
): ShareRecord | undefined {
  if (holder === leaseId) {
    if (from.cursor === undefined) return undefined;
    return { doubts: added(doubts, { leaseId, from, waitMs }) };
  }
  const at = doubts.findIndex((doubt) => doubt.leaseId === leaseId);
  if (doubts[at]?.from.cursor === undefined) return undefined;
  return { holder, doubts: doubts.with(at, { ...doubts[at]!, waitMs }) };
}

/** The record after the cursor has gone back for a doubt. The doubt stays, because its router may still report. */
export function reread(record: ShareRecord, done: Doubt): ShareRecord {
  const at = record.doubts.findIndex(({ leaseId }) => leaseId === done.leaseId);
  const { from } = done;
  return {
    ...record,
    doubts: record.doubts.map((doubt, n) => {
      if (n === at && doubt.waitMs === done.waitMs) {
        return { leaseId: doubt.leaseId, from };
      }
      // After a reset by an operator, the cursor has not gone back.
      const isLater = n > at && doubt.from.epoch === from.epoch;
      return isLater ? { ...doubt, from } : doubt;
    }),
  };
}

/** At the limit, a doubt without a reason goes first. The oldest of the others covers the second oldest. */
function added(doubts: readonly Doubt[], doubt: Doubt): readonly Doubt[] {
  const at = doubts.findIndex(({ leaseId }) => leaseId === doubt.leaseId);
  // A lease can hold a share several times. A doubt of its earlier tenure may still wait.
  const waitMs = doubts[at]?.waitMs;
  if (waitMs !== undefined) {
    return doubts.with(at, {
      ...doubts[at]!,
      waitMs: Math.max(waitMs, doubt.waitMs ?? 0),
    });
  }
  const all = [...doubts.filter((_, n) => n !== at), doubt];
  if (all.length <= rereadsMax) return all;
  const idle = all.slice(0, -1).findIndex((each) => each.waitMs === undefined);
  return all.toSpliced(idle < 0 ? 1 : idle, 1);
}
