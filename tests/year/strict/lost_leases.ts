/** Finds in the routers' log the faults of a busy machine, after which records in flight may come again. */

export interface LostLease {
  /** Undefined if it concerns all sources. */
  readonly source: string | undefined;
  /** The time of the site from which the router may have stored nothing. */
  readonly sinceMs: number;
  readonly leaseMs: number;
  /** True for the line of the next holder, which also follows a kill. */
  readonly isTakeover: boolean;
}

const takeover = "Partition taken over from a router that lost its lease";
const events = [
  "Lease ended",
  "Lease given up",
  "Records behind a waiting one will be repeated",
  takeover,
];

/** A lease ends `usualMs` after its last renewal, unless the line names another length. */
export function lostLeaseIn(
  line: string,
  nowMs: number,
  usualMs: number,
): LostLease | undefined {
  const event = events.find((it) => line.includes(it));
  if (event === undefined) return undefined;
  const field = (name: string) => line.match(` ${name}=(\\S+)`)?.[1];
  const leaseMs = Number(field("leaseMs") ?? usualMs);
  return {
    source: field("source"),
    sinceMs: nowMs - leaseMs,
    leaseMs,
    isTakeover: event === takeover,
  };
}
