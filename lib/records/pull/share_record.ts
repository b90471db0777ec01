// Pure: no I/O, no clock, no randomness.
/**
 * What the cluster keeps about one share of a source: the lease that holds it, and the places from which it may have
 * to be read again. It is stored as JSON, and later versions must read this form.
 */
import { rereadsMax } from "../limits.ts";

/** A stored cursor of a source. After an operator's reset, the partition has another epoch. */
export interface Place {
  readonly cursor?: string | undefined;
  readonly epoch: number;
}

/** A holder whose writes may arrive after those of the next one. */
export interface Doubt {
  readonly leaseId: string;
  /** Before all records that the holder had in flight. */
  readonly from: Place;
  /** The time after which the owner reads again. Undefined while there is no reason to. */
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

/**
 * The record after the calls of a holder have ended. `waitMs` is undefined if none of them can be late, and `from`
 * is the present place. Returns undefined if a call can be late, and the record no longer says from where to read.
 */
export function released(
  record: ShareRecord,
  { leaseId, from, waitMs }: Doubt,
): ShareRecord | undefined {
  const { holder, doubts } = record;
  if (holder === leaseId) {
    return {
      doubts: waitMs === undefined
        ? doubts
        : added(doubts, { leaseId, from, waitMs }),
    };
  }
  const own = doubts.find((doubt) => doubt.leaseId === leaseId);
  if (own === undefined) return waitMs === undefined ? record : undefined;
  return {
    holder,
    doubts: waitMs === undefined
      ? doubts.filter((doubt) => doubt !== own)
      : doubts.map((doubt) => doubt === own ? { ...own, waitMs } : doubt),
  };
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
      return n > at ? { ...doubt, from } : doubt;
    }),
  };
}

/** At the limit, a doubt without a reason goes first. The oldest of the others covers the second oldest. */
function added(doubts: readonly Doubt[], doubt: Doubt): readonly Doubt[] {
  const all = [...doubts, doubt];
  if (all.length <= rereadsMax) return all;
  const idle = doubts.findIndex(({ waitMs }) => waitMs === undefined);
  return all.toSpliced(idle < 0 ? 1 : idle, 1);
}
