/**
 * The model of a line: how often each sink has got each record, and how often it must and may.
 *
 * Order 7 is sent, so each sink must get it once, and may get it once. The router is killed while the order is in
 * flight, so each sink may get it twice. Later, a reset names the sink `a`, which has got it once. That sink must
 * then have it twice. A pause or a rename changes no number, so each repeat that it causes is a fault.
 *
 * A reset, a restore and a resend raise both numbers. Each other event only raises the most.
 */
import { Diary } from "./diary.ts";
import { KeyOrder } from "./key_order.ts";
import {
  allowRepeat,
  describe,
  firstSink,
  isOwed,
  type Order,
  requireAgain,
  type Row,
  talliesOf,
  type Tally,
} from "./orders.ts";
import { type Features, isRead, isSplit, lacksKeys, type Way } from "./plan.ts";

/** A router stores its cursors and the keys of `dedupe` within a second. A kill repeats nothing older than this. */
export const storedAfterMs = 4_000;
const keysOfWave = 3;
const usualParts = 3;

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
  readonly #keyOrder: KeyOrder;
  #keySet = 0;
  #isFilterMended = false;
  /** True from a reset until all orders are settled. Its progress is stored only behind the records in flight. */
  #isRewinding = false;
  /** True once a write to a sink that replaces records has had an unknown outcome. Its repair repeats any record. */
  #mayRepair = false;
  /** The number of orders at the last backup, and those whose progress it has for certain. */
  #backup = { count: 0, stored: new Set<Order>() };

  constructor(features: Features) {
    this.#features = features;
    this.#keyOrder = new KeyOrder(this.#has("split"));
    this.ownSinks = [firstSink, "b", "c"].slice(0, features.sinks);
    this.lastSink = this.ownSinks.at(-1)!;
    this.sinks = this.#has("shared")
      ? [...this.ownSinks, "other"]
      : this.ownSinks;
  }

  /** New orders. With `dedupe`, duplicates of the oldest and the newest settled order follow them. */
  wave(count: number, partsOf = (_at: number) => usualParts): Order[] {
    // Two pushes that are open at once have no order, so they share no key.
    if (this.orders.some((it) => !it.isAcked)) this.#keySet++;
    const firsts = this.orders.filter((it) =>
      it.settledAtMs !== undefined && !it.isDoubted && reachesAll(it) &&
      !it.tallies.some((tally) => tally.mayBeLate)
    );
    const repeated = this.#has("dedupe")
      ? new Set([...firsts.slice(0, 1), ...firsts.slice(-1)])
      : [];
    return this.#noted("sent", [
      ...Array.from(
        { length: count },
        (_, at) => this.#add({ parts: partsOf(at) }),
      ),
      ...[...repeated].map((first) => {
        const { id, ticket } = first.row;
        return this.#add({ id, ticket, isLocal: false }, first);
      }),
    ]);
  }

  /** New orders with the idempotency keys and the keys of these. Their payloads differ, so they are no retries. */
  amendments(orders: readonly Order[]): Order[] {
    const amended = orders.filter((it) => !it.first);
    const added = amended
      .map(({ row: { ticket, key } }) => this.#add({ ticket, key }));
    // The producer's retries of two open pushes have no order.
    for (const order of [...amended, ...added]) order.hasNoPlace = true;
    return this.#noted("amended", added);
  }

  /** The producer sends these orders again on purpose, with the same keys and contents. */
  resent(orders: readonly Order[]): void {
    for (const order of this.#noted("resent", orders)) {
      order.sends++;
      order.isAcked = false;
      order.settledAtMs = undefined;
      requireAgain(order.tallies);
      for (const tally of order.tallies) tally.most++;
    }
  }

  arrived(sink: string, row: Row): void {
    this.arrivals++;
    this.diary.note(`${sink} got`, `${row.n}.${row.part ?? 0}`);
    const order = this.orders[row.n - 1]!, tally = this.#tallyOf(sink, row);
    tally.got++;
    if (order.first) return;
    this.#keyOrder.arrived(order, row, tally);
    if (!this.#has("replace")) return;
    // The newer orders of the key may come again, so that the newest value wins.
    // So may the older ones that a reset or their producer has sent behind it.
    for (const newer of this.orders) {
      const isResent = newer.settledAtMs === undefined &&
        (this.#isRewinding || newer.sends > 1);
      if (newer === order || newer.row.n < row.n && !isResent) continue;
      if (newer.row.key !== row.key && !lacksKeys(this.#features)) continue;
      for (const it of newer.tallies) {
        if (it.sink !== sink || it.got === 0) continue;
        it.most = Math.max(it.most, it.got + 1);
      }
    }
  }

  /** Notes the orders that have become settled. */
  look(nowMs: number): void {
    const { orders } = this, open = orders.findIndex(isOpen);
    this.#isRewinding &&= open >= 0;
    if (this.#isRewinding) return;
    const done = open < 0 ? orders : orders.slice(0, open);
    // Only a later arrival shows that the router has read an order that a sink does not get.
    for (const order of done.slice(0, done.findLastIndex(reachesAll) + 1)) {
      order.settledAtMs ??= nowMs;
    }
  }

  /** What these sinks still lack. */
  owed(sinks: readonly string[]): string[] {
    return this.orders.flatMap(({ row, tallies }) =>
      tallies.filter((it) => isOwed(it) && sinks.includes(it.sink))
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
        tallies.filter((it) => it.got > this.#limitOf(it))
          .map((it) => describe(row, it))
      );
    const { orders } = this;
    const duplicates = orders.filter(({ first }) => first && !first.isDoubted);
    return [
      ...listed("Records came again", excess(orders.filter((it) => !it.first))),
      ...listed("Duplicates passed dedupe", excess(duplicates)),
      ...listed("A key is out of order", this.#keyOrder.disorders),
    ];
  }

  /** The keys that lack their newest value, at sinks that replace records. */
  oldValues(sinks: readonly string[]): string[] {
    return this.#has("replace") ? this.#keyOrder.oldValues(sinks) : [];
  }

  /** The records in flight can start again. A sink that lacks one part of a record then gets all its parts again. */
  interrupted(): void {
    if (!isSplit(this.#features)) return;
    for (const order of this.orders) {
      const unfinished = order.tallies.filter((it) =>
        it.part < order.row.parts && it.fate !== "barred" && it.got < it.most
      );
      allowRepeat(order, unfinished.map(({ sink }) => sink));
    }
  }

  /** An edit changes the way to the first sink, or to all. The lookup can then find what it had missed. */
  wayChanged(nowMs: number): void {
    this.interrupted();
    if (!this.#has("lookup")) return;
    for (const order of this.#unstored(nowMs)) {
      if (order.row.isUnknown) allowRepeat(order, [firstSink]);
    }
  }

  /** The condition now passes all orders. An order in flight can meet the old condition or the new one. */
  filterMended(nowMs: number): void {
    this.#isFilterMended = true;
    for (const order of this.orders.filter((it) => !it.first)) {
      for (const tally of order.tallies.filter((it) => it.fate === "barred")) {
        tally.fate = "open";
        tally.mayBeLate = true;
        if (isStored(order, nowMs)) tally.most = 0;
      }
    }
  }

  /** A process has stopped cleanly. Of a source service or a function, it stores only the oldest position. */
  stopped(): void {
    this.diary.note("stopped");
    if (this.#keepsOnlyPosition) {
      for (const order of this.orders) {
        if (order.settledAtMs === undefined) allowRepeat(order);
      }
    }
    this.cutPushes();
  }

  /** A router has handed over its partition with records in flight. That is as a stop, but the log tells it late. */
  moved(nowMs: number): void {
    this.diary.note("moved");
    for (const order of this.#unstored(nowMs)) {
      if (this.#keepsOnlyPosition) allowRepeat(order);
      else if (isSplit(this.#features)) allowRepeat(order, [this.lastSink]);
    }
  }

  /** A producer does not know the outcome of the pushes that were open at the end of a process or a connection. */
  cutPushes(): void {
    for (const order of this.orders) {
      if (order.isAcked) continue;
      allowRepeat(order);
      order.hasNoPlace = true;
      for (const tally of order.tallies) tally.mayBeLate = true;
    }
  }

  /** A process was killed, or has lost its lease. What it had stored before `nowMs` stays. */
  crashed(nowMs: number): void {
    this.diary.note("crashed");
    this.#mayRepair = this.#has("replace");
    for (const order of this.#unstored(nowMs)) {
      order.isDoubted = true;
      order.settledAtMs = undefined;
      if (isRead(this.#features) || this.#has("buffer")) allowRepeat(order);
    }
    this.cutPushes();
  }

  /** A process has ended during the call with these rows. */
  unanswered(sink: string, rows: readonly Row[]): void {
    this.#mayRepair = this.#has("replace");
    for (const n of new Set(rows.map((it) => it.n))) {
      allowRepeat(this.orders[n - 1]!, [sink]);
    }
  }

  setAside(row: Row): void {
    const tally = this.#tallyOf(this.lastSink, row);
    tally.least--;
    tally.most--;
    tally.mayBeLate = true;
    this.orders[row.n - 1]!.hasNoPlace = true;
  }

  replayed(row: Row): void {
    const tally = this.#tallyOf(this.lastSink, row);
    tally.least = Math.max(tally.least, 1);
    tally.most++;
  }

  /** The source or its buffer sends all orders again, to all sinks of the first pipeline. */
  reset(): void {
    this.diary.note("reset");
    for (const order of this.orders) {
      requireAgain(this.#rewind(order, this.ownSinks));
    }
  }

  /** The buffer sends the settled orders again, to one sink. */
  resetOnly(sink: string, nowMs: number): void {
    for (const order of this.orders) {
      const isSettled = isStored(order, nowMs);
      const tallies = this.#rewind(order, [sink]);
      if (isSettled) requireAgain(tallies);
    }
  }

  backedUp(nowMs: number): void {
    this.diary.note("backed up");
    const stored = new Set(this.orders.filter((it) => isStored(it, nowMs)));
    this.#backup = { count: this.orders.length, stored };
  }

  /** A source that the router reads must bring the orders since the backup again. A buffer may do so too. */
  restored(): void {
    this.diary.note("restored");
    // A retry after a restore is delivered.
    this.cutPushes();
    const { count, stored } = this.#backup;
    for (const order of this.orders.filter((it) => !stored.has(it))) {
      order.isDoubted = true;
      if (this.#has("buffer")) this.#rewind(order, this.sinks);
      if (!isRead(this.#features)) continue;
      const tallies = this.#rewind(order, this.sinks);
      if (order.row.n > count) requireAgain(tallies);
    }
  }

  /** Allows the repeats, and returns the tallies that they can raise. */
  #rewind(order: Order, sinks: readonly string[]): Tally[] {
    this.#isRewinding = true;
    order.settledAtMs = undefined;
    const tallies = order.tallies.filter((it) => sinks.includes(it.sink));
    const hasCopies = this.#has("buffer");
    for (const tally of tallies) {
      // A buffer can hold each copy that a producer has sent. The first pass of an open part can have counted none.
      const copies = tally.most + (tally.fate === "open" ? order.sends : 0);
      tally.most += hasCopies ? Math.max(copies, 1) : 1;
    }
    return tallies;
  }

  #limitOf({ fate, most }: Tally): number {
    return fate === "barred" ? 0 : this.#mayRepair ? Infinity : most;
  }

  get #keepsOnlyPosition(): boolean {
    const { source } = this.#features;
    return (source === "pulled" || source === "polled") && !this.#has("buffer");
  }

  #has(way: Way): boolean {
    return this.#features.ways.includes(way);
  }

  #unstored(nowMs: number): Order[] {
    return this.orders.filter((it) => !isStored(it, nowMs));
  }

  #add(fields: Partial<Row>, first?: Order): Order {
    const n = this.orders.length + 1, features = this.#features;
    const row = {
      n,
      id: n,
      ticket: n,
      key: `k${this.#keySet}-${n % keysOfWave}`,
      isLocal: n % 4 === 0,
      isUnknown: n % 7 === 0,
      parts: usualParts,
      ...fields,
    };
    const tallies = this.sinks
      .flatMap((sink) => talliesOf(row, sink, features, this.#isFilterMended));
    const order = { row, tallies, first, sends: 1, isAcked: isRead(features) };
    this.orders.push(order);
    return order;
  }

  #noted(event: string, orders: readonly Order[]): Order[] {
    const rows = orders.map(({ row }) => `${row.n}(${row.id} ${row.key})`);
    this.diary.note(event, ...rows);
    return [...orders];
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

/** True if no condition, lookup or `dedupe` keeps the order from a sink. */
export function reachesAll({ tallies }: Order): boolean {
  return tallies.every((it) => it.part > 0 || it.fate === "wanted");
}

function isOpen({ isAcked, tallies }: Order): boolean {
  return !isAcked || tallies.some(isOwed);
}

function isStored({ settledAtMs = Infinity }: Order, nowMs: number): boolean {
  return nowMs - settledAtMs >= storedAfterMs;
}
