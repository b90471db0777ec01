/**
 * Counts how often each sink of a line has got each record, and how often it must and may.
 *
 * Order 7 is sent, so each sink must get it once, and may get it once. The router is killed while the order is in
 * flight, so each sink may get it twice. Later, a reset names the sink `a`, which has got it once. That sink must
 * then have it twice. A pause or an edit changes no number, so each repeat that it causes is a fault.
 */
import { Diary } from "./diary.ts";
import { type Features, isRead } from "./plan.ts";

/** A router stores its cursors and the keys of `dedupe` within a second. A kill repeats nothing older than this. */
export const storedAfterMs = 4_000;
const keysOfWave = 3;

/** The JSON of a record. */
export interface Row {
  readonly n: number;
  /** The key of `dedupe`. A duplicate has the `n` of its first record here. */
  readonly id: number;
  readonly key: string;
  /** The condition keeps such a record from the first sink. */
  readonly isLocal: boolean;
  /** Set by the split. */
  readonly part?: number;
}

export interface Order {
  readonly row: Row;
  readonly tallies: readonly Tally[];
  /** Set for a duplicate. */
  readonly first: Order | undefined;
  isAcked: boolean;
  /** Since then, all sinks have this order and all earlier ones. */
  settledAtMs?: number | undefined;
  /** True if a crash may have cost its key. */
  isDoubted?: boolean;
}

/** One part of an order at one sink. */
interface Tally {
  readonly sink: string;
  readonly part: number;
  got: number;
  least: number;
  most: number;
  mayBeLate?: boolean;
}

export class Ledger {
  /** The last of the line's own sinks, which has the trouble. */
  readonly lastSink: string;
  /** The sinks of the first pipeline. */
  readonly ownSinks: readonly string[];
  /** With the sink of the second reader of a shared source. */
  readonly sinks: readonly string[];
  readonly orders: Order[] = [];
  /** The number of rows that the sinks have got. */
  arrivals = 0;
  readonly diary = new Diary();
  readonly #features: Features;
  readonly #disorders: string[] = [];
  /** The latest row of each key at each sink. */
  readonly #latest = new Map<string, Row>();
  #keySet = 0;
  /** True from a reset until all orders are settled. Its progress is stored only behind the records in flight. */
  #isRewinding = false;

  constructor(features: Features) {
    this.#features = features;
    this.ownSinks = ["a", "b", "c"].slice(0, features.sinks);
    this.lastSink = this.ownSinks.at(-1)!;
    this.sinks = features.ways.includes("shared")
      ? [...this.ownSinks, "other"]
      : this.ownSinks;
  }

  /** New orders. With `dedupe`, duplicates of the oldest and the newest settled order follow them. */
  wave(count: number): Order[] {
    // Two pushes that are open at once have no order, so they share no key.
    if (this.orders.some((it) => !it.isAcked)) this.#keySet++;
    const firsts = this.orders.filter((it) =>
      it.settledAtMs !== undefined && !it.first && !it.isDoubted &&
      !it.row.isLocal && !it.tallies.some((tally) => tally.mayBeLate)
    );
    const repeated = this.#features.ways.includes("dedupe")
      ? new Set([...firsts.slice(0, 1), ...firsts.slice(-1)])
      : [];
    const fresh = Array.from({ length: count }, () => this.#add());
    const wave = [...fresh, ...[...repeated].map((it) => this.#add(it))];
    const rows = wave.map(({ row }) => row);
    this.diary.note(
      "sent",
      ...rows.map(({ n, id, key }) => `${n}(${id} ${key})`),
    );
    return wave;
  }

  arrived(sink: string, row: Row): void {
    this.arrivals++;
    this.diary.note(`${sink} got`, `${row.n}.${row.part ?? 0}`);
    const tally = this.#tallyOf(sink, row);
    if (++tally.got > 1 || tally.mayBeLate || row.id !== row.n) return;
    const lane = `${row.key} at ${sink}`;
    const latest = this.#latest.get(lane);
    if (latest && (latest.n - row.n || latest.part! - row.part!) > 0) {
      this.#disorders.push(`${row.n} came after ${latest.n}, key ${lane}`);
    }
    this.#latest.set(lane, row);
  }

  /** Notes the orders that have become settled. */
  look(nowMs: number): void {
    this.#isRewinding &&= this.orders.some(isOpen);
    for (const order of this.orders) {
      if (this.#isRewinding || isOpen(order)) return;
      order.settledAtMs ??= nowMs;
    }
  }

  /** What these sinks still lack. */
  owed(sinks: readonly string[]): string[] {
    return this.orders.flatMap(({ row, tallies }) =>
      tallies.filter((it) => sinks.includes(it.sink) && isOwed(it))
        .map((it) => describe(row, it))
    );
  }

  /** The orders that these sinks lack, in whole or in part. */
  owedOrders(sinks: readonly string[]): Order[] {
    return this.orders.filter(({ tallies }) =>
      tallies.some((it) => sinks.includes(it.sink) && isOwed(it))
    );
  }

  /** The broken rules, except those about waiting. */
  faults(): string[] {
    const excess = (orders: readonly Order[]) =>
      orders.flatMap(({ row, tallies }) =>
        tallies.filter((it) => it.got > it.most).map((it) => describe(row, it))
      );
    const { orders } = this;
    const duplicates = orders.filter(({ first }) => first && !first.isDoubted);
    return [
      ...listed("Records came again", excess(orders.filter((it) => !it.first))),
      ...listed("Duplicates passed dedupe", excess(duplicates)),
      ...listed("A key is out of order", this.#disorders),
    ];
  }

  /** A process has stopped cleanly. Of a source service, it stores only the oldest position. */
  stopped(): void {
    this.diary.note("stopped");
    if (this.#readsService) {
      this.orders.filter((it) => it.settledAtMs === undefined)
        .forEach(allowRepeat);
    }
    this.cutPushes();
  }

  /** A router has handed over its partition with records in flight. For a source service, that is as a stop. */
  moved(nowMs: number): void {
    this.diary.note("moved");
    if (!this.#readsService) return;
    this.orders.filter((it) => !isStored(it, nowMs)).forEach(allowRepeat);
  }

  get #readsService(): boolean {
    const { source, ways } = this.#features;
    return source === "pulled" && !ways.includes("buffer");
  }

  /** A producer does not know the outcome of the pushes that were open at the end of a process or a connection. */
  cutPushes(): void {
    for (const order of this.orders) {
      if (order.isAcked) continue;
      allowRepeat(order);
      for (const tally of order.tallies) tally.mayBeLate = true;
    }
  }

  /** A process was killed, or has lost its lease. What it had stored before `nowMs` stays. */
  crashed(nowMs: number): void {
    this.diary.note("crashed");
    const features = this.#features;
    const isReadAgain = isRead(features) || features.ways.includes("buffer");
    for (const order of this.orders) {
      if (isStored(order, nowMs)) continue;
      order.isDoubted = true;
      order.settledAtMs = undefined;
      if (isReadAgain) allowRepeat(order);
    }
    this.cutPushes();
  }

  /** A process has ended during the call with this row. */
  unanswered(sink: string, row: Row): void {
    this.#tallyOf(sink, row).most++;
  }

  setAside(row: Row): void {
    const tally = this.#tallyOf(this.lastSink, row);
    tally.least--;
    tally.most--;
    tally.mayBeLate = true;
  }

  replayed(row: Row): void {
    const tally = this.#tallyOf(this.lastSink, row);
    tally.least = Math.max(tally.least, 1);
    tally.most++;
  }

  /** The buffer sends all that it keeps to this sink again. */
  reset(sink: string, nowMs: number): void {
    this.#isRewinding = true;
    for (const order of this.orders) {
      const tallies = order.first || this.#isKeptFrom(sink, order.row)
        ? []
        : order.tallies.filter((it) => it.sink === sink);
      for (const tally of tallies) {
        // The buffer can hold each copy that a producer has sent.
        tally.most += Math.max(tally.most, 1);
        if (isStored(order, nowMs)) tally.least = tally.got + 1;
      }
      order.settledAtMs = undefined;
    }
  }

  #add(first?: Order): Order {
    const n = this.orders.length + 1;
    const key = `k${this.#keySet}-${n % keysOfWave}`;
    const isLocal = !first && n % 4 === 0;
    const row = { n, id: first?.row.id ?? n, key, isLocal };
    const parts = this.#features.ways.includes("split") ? [0, 1] : [0];
    const tallies = this.sinks.flatMap((sink) => {
      const count = first || this.#isKeptFrom(sink, row) ? 0 : 1;
      return parts
        .map((part) => ({ sink, part, got: 0, least: count, most: count }));
    });
    const order = { row, tallies, first, isAcked: isRead(this.#features) };
    this.orders.push(order);
    return order;
  }

  #isKeptFrom(sink: string, { isLocal }: Row): boolean {
    return isLocal && sink === "a" && this.#features.ways.includes("condition");
  }

  #tallyOf(sink: string, { n, part = 0 }: Row): Tally {
    return this.orders[n - 1]!.tallies
      .find((it) => it.sink === sink && it.part === part)!;
  }
}

/** One line for all cases of a fault, or none. */
export function listed(fault: string, cases: readonly string[]): string[] {
  if (cases.length === 0) return [];
  return [`${fault} (${cases.length}): ${cases.slice(0, 4).join("; ")}`];
}

function isOpen({ isAcked, tallies }: Order): boolean {
  return !isAcked || tallies.some(isOwed);
}

function isOwed({ got, least }: Tally): boolean {
  return got < least;
}

function isStored({ settledAtMs = Infinity }: Order, nowMs: number): boolean {
  return nowMs - settledAtMs >= storedAfterMs;
}

function allowRepeat({ first, tallies }: Order): void {
  if (first) return;
  for (const tally of tallies) {
    if (tally.most > 0 || tally.mayBeLate) tally.most++;
  }
}

function describe({ n }: Row, { sink, part, got, least, most }: Tally): string {
  return `${n}.${part} at ${sink} ${got} times, not ${least} to ${most}`;
}
