// Pure: no I/O, no clock, no randomness.
/**
 * Remembers the answers of GetSourceOffset, to recognize a producer that numbers its records from such an answer and
 * does not say so. The question has no producer id. So the connection decides, or else the first number.
 *
 * For example, 10.0.0.7:4000 asks and gets 11. A stream of that connection that begins at 11 or above follows the
 * offer. A stream that begins at 1 replays. Behind a proxy, each call can have another connection. There, a stream
 * follows the offer if it begins exactly at 11.
 */
import { offersMax, offersOfPeerMax } from "../../limits.ts";

/** The first record that a stream pushes for a source. */
export interface StreamStart {
  /** The name of the source's progress. */
  readonly name: string;
  readonly peer: string;
  /** Empty if the producer gave none. */
  readonly producerId: string;
  readonly partition: number;
  readonly first: bigint;
}

/** How a stream was recognized. "earlier": an earlier stream of its producer has followed the offer. */
export type OfferMatch = "connection" | "number" | "earlier";

interface Offer {
  readonly name: string;
  readonly peer: string;
  readonly positions: ReadonlyMap<number, bigint>;
  /** True if the same connection has asked again, as a monitor does. */
  isOutdated: boolean;
  /** The producers that have followed the offer. A match by number is a guess, so it leaves the other match open. */
  readonly takers: { connection?: string; number?: string };
}

export class Offers {
  /** Oldest first. */
  readonly #offers: Offer[] = [];

  /** Notes an answer. `peer` is empty if the connection is not known. */
  add(name: string, peer: string, positions: Offer["positions"]): void {
    const earlier = this.#of(name, peer);
    for (const offer of earlier) offer.isOutdated = peer !== "";
    if (earlier.length >= offersOfPeerMax) this.#remove(earlier[0]!);
    if (this.#offers.length >= offersMax) this.#offers.shift();
    this.#offers.push({ name, peer, positions, isOutdated: false, takers: {} });
  }

  has(name: string, peer: string): boolean {
    return this.#of(name, peer).length > 0;
  }

  /** Forgets the last answer to a connection, whose client finds free numbers by itself. */
  withdraw(name: string, peer: string): void {
    const last = this.#of(name, peer).at(-1);
    if (last && !last.takers.connection) this.#remove(last);
  }

  /** Finds the offer that a stream follows. Each offer is for one producer. */
  take(start: StreamStart): OfferMatch | undefined {
    const taker = start.producerId || start.peer;
    const all = this.#offers.filter(({ name }) => name === start.name);
    const hasTaken = all.some(({ takers }) =>
      takers.connection === taker || takers.number === taker
    );
    // Several producers without an id can share a connection.
    if (hasTaken && start.producerId !== "") return "earlier";
    const open = all.filter(({ takers }) => takers.connection === undefined);
    const own = open.findLast((offer) => isOwn(offer, start));
    if (own) {
      own.takers.connection = taker;
      return "connection";
    }
    if (hasTaken) return "earlier";
    const other = open.findLast(({ isOutdated, takers, positions }) =>
      !isOutdated && takers.number === undefined && beginsAt(positions, start)
    );
    if (other === undefined) return undefined;
    other.takers.number = taker;
    return "number";
  }

  #of(name: string, peer: string): Offer[] {
    return this.#offers.filter((it) => it.peer === peer && it.name === name);
  }

  #remove(offer: Offer): void {
    this.#offers.splice(this.#offers.indexOf(offer), 1);
  }
}

function isOwn(offer: Offer, start: StreamStart): boolean {
  if (offer.peer !== start.peer) return false;
  return offer.isOutdated
    ? beginsAt(offer.positions, start)
    : start.first >= (offer.positions.get(start.partition) ?? 0n);
}

/** True if the number is the offered one. In a partition without an offset, producers begin at 0 or 1. */
export function beginsAt(
  positions: Offer["positions"],
  { partition, first }: Pick<StreamStart, "partition" | "first">,
): boolean {
  const next = positions.get(partition);
  return next === undefined ? first <= 1n : first === next;
}

/** The warning that clients, sidecars and routers give if offered numbers may have been used. */
export function usedNumbersWarning(source: string): string {
  return `The sequence numbers offered to source "${source}" may have been used before, so a sink that drops repeats ` +
    "can lose new records. Push fresh events without numbers. If the producer reads a log, set replays: true";
}

/** The same for a producer that reads a log. */
export function skippedNumbersWarning(source: string): string {
  return `Fresh events have used sequence numbers of source "${source}", so the records of a log with these numbers ` +
    "are skipped. Give the producer that reads the log its own source, and run it again";
}

/** Why numbers may have been used. */
export const doubts = {
  used: (partition: number, first: bigint): string =>
    `the producer is at ${first} in partition ${partition}, and earlier records have reached that number`,
  open: (partition: number): string =>
    `the last producer of partition ${partition} still pushes, or its last offset was not stored`,
  restored: (partition: number): string =>
    `the offset of partition ${partition} may be from before a recovery or a restore`,
  fresh: (partition: number): string =>
    `the offset of partition ${partition} counts fresh events`,
  keyless: (partition: number): string =>
    `the records of fresh_partition ${partition} have no idempotency_key`,
} as const;
