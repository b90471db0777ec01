/** Finds the lines of the routers' log after which records in flight may come again. */

export interface LogEvent {
  /** A takeover also follows a kill. A move is planned. */
  readonly kind: "lost lease" | "takeover" | "move" | "lost connection";
  /** The name of the line. Undefined if the event concerns all lines. */
  readonly line: string | undefined;
  /** The time of the site at the event. */
  readonly atMs: number;
  /** The same moment by `performance.now()`. */
  readonly realMs: number;
  /** A router can have stored nothing for so long before it has lost its lease. */
  readonly leaseMs: number;
}

const kinds = new Map<string, LogEvent["kind"]>([
  ["Lease ended", "lost lease"],
  ["Lease given up", "lost lease"],
  // The cluster has not answered a router that stops or hands over.
  ["Records behind a waiting one will be repeated", "lost lease"],
  ["Partition taken over from a router that lost its lease", "takeover"],
  ["Records withdrawn", "move"],
]);

/** A router logs this for some of the connections that one stall of the machine has cost. */
const lostConnection =
  /Stage waiting .*(connection was lost|no longer answers|no answer within|Deadline exceeded)/;

export function eventIn(
  text: string,
  time: Pick<LogEvent, "atMs" | "realMs">,
  usualLeaseMs: number,
): LogEvent | undefined {
  const kind = lostConnection.test(text)
    ? "lost connection"
    : kinds.entries().find(([it]) => text.includes(it))?.[1];
  return kind && {
    kind,
    line: text.match(/ source=(line\d+)/)?.[1],
    ...time,
    leaseMs: Number(text.match(/ leaseMs=(\d+)/)?.[1] ?? usualLeaseMs),
  };
}
