// Pure: no I/O, no clock, no randomness.
/**
 * What the cluster keeps about one assignment of a source: the lease that holds it, and the doubts about its writes. It is
 * stored as JSON, and later versions must read this form.
 */

/** Lost holders of a partition, and groups of calls without an answer, that the cluster remembers. Older ones are merged. */
export const doubtsMax = 4;

/** A stored cursor of a source. After an operator's reset, the partition has another epoch. */
export interface Position {
  /** Undefined if the source cannot go back. A read without a cursor could start at the end, and skip records. */
  readonly cursor?: string | undefined;
  readonly epoch: number;
}

/** Writes that may arrive after newer ones. */
export interface InDoubtWrite {
  /** A lease that was lost. With a slash, it is no lease, but names calls that got no answer, or a reread. */
  readonly leaseId: string;
  /** Before all records of these writes. */
  readonly from: Position;
  /** The time after which the owner repairs. Undefined if no repair is due, but the router of the lease may still report. */
  readonly waitMs?: number | undefined;
  /** The names of the writers. Undefined for all. */
  readonly stages?: readonly string[] | undefined;
  /** True until a record with a key is settled. A new owner then sees all records that a repair needs. */
  readonly isFresh?: boolean | undefined;
  /** Rises when another call joins the doubt, so that its wait begins again. */
  readonly revision?: number | undefined;
  /** By writer. A router that ends its ownership leaves them if none has changed. The next owner then needs no reread. */
  readonly suspects?: Readonly<Record<string, Suspects>> | undefined;
}

/** The keys that a late write can have. */
export interface Suspects {
  readonly keyParts: readonly string[];
  readonly keys: readonly string[];
}

export interface AssignmentRecord {
  /** The id of a lease. Undefined after its router has released the assignment. */
  readonly holder?: string | undefined;
  /** In the order of their places. No place is after the present cursor, so a reread skips nothing. */
  readonly doubts: readonly InDoubtWrite[];
  /** A stored record can lack it. Its holder has then settled records without clearing `isFresh`. */
  readonly tracksFresh?: true;
}

export const freeAssignment: AssignmentRecord = { doubts: [] };

/** Differs when the wait of a doubt must begin again. */
export function waitKey(
  { leaseId, waitMs, stages, revision }: InDoubtWrite,
): string {
  return JSON.stringify([leaseId, waitMs, stages, revision]);
}

export function doubtIn(
  record: AssignmentRecord | undefined,
  id: string,
): InDoubtWrite | undefined {
  return record?.doubts.find(({ leaseId }) => leaseId === id);
}

/** `lost` describes the writes of the earlier holder, if there still is one. */
export function claimed(
  record: AssignmentRecord,
  leaseId: string,
  lost: Pick<InDoubtWrite, "from" | "waitMs">,
): AssignmentRecord {
  const { holder, tracksFresh } = record, isFresh = lost.waitMs !== undefined;
  const doubts = record.doubts.map((doubt) =>
    tracksFresh ? doubt : { ...doubt, isFresh: false }
  );
  const next: AssignmentRecord = { holder: leaseId, doubts, tracksFresh: true };
  return holder === undefined
    ? next
    : withDoubt(next, { leaseId: holder, ...lost, isFresh });
}

/** Adds a doubt, or replaces the one with its id. */
export function withDoubt(
  record: AssignmentRecord,
  doubt: InDoubtWrite,
): AssignmentRecord {
  const at = record.doubts.findIndex(({ leaseId }) =>
    leaseId === doubt.leaseId
  );
  const doubts = at < 0
    ? bounded([...record.doubts, doubt])
    : record.doubts.with(at, doubt);
  return { ...record, doubts };
}

/** The record after all calls of a lease have ended, and none of them can be late. */
export function withoutLease(
  record: AssignmentRecord,
  leaseId: string,
): AssignmentRecord {
  const { holder, ...free } = record, { doubts } = record;
  if (holder === leaseId) return free;
  const others = doubts.filter((doubt) => doubt.leaseId !== leaseId);
  return others.length === doubts.length
    ? record
    : { ...record, doubts: others };
}

/** The record after a repair. A doubt that has changed meanwhile needs another one. */
export function repaired(
  record: AssignmentRecord,
  done: InDoubtWrite,
): AssignmentRecord {
  const { leaseId, from } = done, stored = doubtIn(record, leaseId);
  if (!stored || waitKey(stored) !== waitKey(done)) return record;
  return isOfLease(done)
    ? withDoubt(record, { leaseId, from })
    : withoutLease(record, leaseId);
}

/** True if the router of a lost lease can still take the doubt back. */
export function isOfLease({ leaseId }: InDoubtWrite): boolean {
  return !leaseId.includes("/");
}

/** The doubt for a reread. That writes old values, so it must end even if no write of the lease was late. */
export function rereadOf(
  { leaseId, from, waitMs, stages }: InDoubtWrite,
): InDoubtWrite {
  return { leaseId: `${leaseId}/reread`, from, waitMs, stages };
}

/** The record before a reread. The doubt for it takes over from that of a lease. */
export function withReread(
  record: AssignmentRecord,
  doubt: InDoubtWrite,
): AssignmentRecord {
  const reread = rereadOf(doubt), { leaseId } = reread;
  const { doubts } = withoutLease(repaired(record, doubt), leaseId);
  const at = doubts.findIndex((it) => it.leaseId === doubt.leaseId);
  return { ...record, doubts: bounded(doubts.toSpliced(at + 1, 0, reread)) };
}

/** At the limit, a doubt without a repair goes. If there is none, one reread covers the two oldest. */
function bounded(doubts: readonly InDoubtWrite[]): readonly InDoubtWrite[] {
  if (doubts.length <= doubtsMax) return doubts;
  const idle = doubts.slice(0, -1).findIndex((it) => it.waitMs === undefined);
  if (idle >= 0) return doubts.toSpliced(idle, 1);
  const [first, second] = doubts as [InDoubtWrite, InDoubtWrite];
  return doubts.toSpliced(0, 2, {
    leaseId: `${second.leaseId}/and earlier`,
    from: first.from,
    waitMs: Math.max(first.waitMs!, second.waitMs!),
  });
}
