/** The records of a line, and how often each sink must and may get each of their parts. */
import { type Features, isSplit } from "./plan.ts";

/** The JSON of a record. */
export interface Row {
  readonly n: number;
  /** The key of `dedupe`. A duplicate has the `n` of its first record here. */
  readonly id: number;
  /** The number in the idempotency key. A duplicate and an amendment have that of their first record. */
  readonly ticket: number;
  readonly key: string;
  /** Until it is mended, the condition keeps such a record from the first sink. */
  readonly isLocal: boolean;
  /** The lookup before the first sink misses at its first call for such a record, and hits from then on. */
  readonly isUnknown: boolean;
  /** Each split gives so many parts. A split that varies can add one. */
  readonly parts: number;
  /** Set by the split. */
  readonly part?: number;
}

export interface Order {
  readonly row: Row;
  readonly tallies: readonly Tally[];
  /** Set for a duplicate. */
  readonly first: Order | undefined;
  /** How often the producer has sent it on purpose. */
  sends: number;
  isAcked: boolean;
  /** Since then, all sinks have this order and all earlier ones. */
  settledAtMs?: number | undefined;
  /** True if a crash or a restore may have cost its key. */
  isDoubted?: boolean;
  /** True if a replay or a producer's retry can bring it behind newer orders, for good. */
  hasNoPlace?: boolean;
}

/** One part of an order at one sink. */
export interface Tally {
  readonly sink: string;
  readonly part: number;
  /**
   * What a pass of the order through the pipeline does. A `wanted` part arrives, and a `barred` one does not. With
   * `open`, that depends on the moment of the pass.
   */
  fate: "wanted" | "open" | "barred";
  got: number;
  least: number;
  /** The passes that are allowed. A barred part counts them for the time when its condition is mended. */
  most: number;
  /** True if its first arrival can be behind newer orders. */
  mayBeLate?: boolean;
}

/** The way to this sink has the condition and the lookup. */
export const firstSink = "a";

export function talliesOf(
  row: Row,
  sink: string,
  features: Features,
  isFilterMended: boolean,
): Tally[] {
  const has = (way: "condition" | "lookup") =>
    sink === firstSink && features.ways.includes(way);
  const isBarred = row.id !== row.n ||
    row.isLocal && has("condition") && !isFilterMended;
  const misses = row.isUnknown && has("lookup");
  const extra = features.ways.includes("vary") ? 1 : 0;
  const length = isSplit(features) ? row.parts + extra : 1;
  return Array.from({ length }, (_, part) => {
    const isOpen = misses || part === row.parts;
    const fate = isBarred ? "barred" : isOpen ? "open" : "wanted";
    const least = fate === "wanted" ? 1 : 0;
    const most = misses ? 0 : 1;
    return { sink, part, fate, got: 0, least, most, mayBeLate: misses };
  });
}

export function isOwed({ got, least }: Tally): boolean {
  return got < least;
}

/** Each send of the order can make one more pass to these sinks. */
export function allowRepeat(order: Order, sinks?: readonly string[]): void {
  for (const tally of order.tallies) {
    if (sinks?.includes(tally.sink) ?? true) tally.most += order.sends;
  }
}

/** These tallies must rise from now on, whatever their sinks have got so far. */
export function requireAgain(tallies: readonly Tally[]): void {
  for (const tally of tallies) {
    if (tally.fate === "wanted") tally.least = tally.got + 1;
  }
}

export function describe({ n }: Row, tally: Tally): string {
  const { sink, part, fate, got, least } = tally;
  const most = fate === "barred" ? 0 : tally.most;
  return `${n}.${part} at ${sink} ${got} times, not ${least} to ${most}`;
}
