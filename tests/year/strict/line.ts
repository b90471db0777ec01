/** A source with its pipelines and sinks. It takes its steps under load, and checks the rules after each. */
import { messageOf } from "../../../lib/base/errors.ts";
import { feeds } from "./feeds.ts";
import { Ledger, listed, reachesAll } from "./ledger.ts";
import { Operator } from "./operator.ts";
import { firstSink, type Order, type Row } from "./orders.ts";
import type { Editions } from "./pipelines.ts";
import type { Place } from "./place.ts";
import {
  firstState,
  hasOwnKeys,
  isPossible,
  isPushed,
  isSplit,
  type LinePlan,
  type LineStep,
  stateAfter,
} from "./plan.ts";
import { Producer } from "./producer.ts";
import { Services, slowRecordMs } from "./services.ts";

const ordersOfWave = 6;
/** They have 2 to 81 parts. */
const longOrders = 80;
/** Longer than the 10 s after which a router moves the records of an old version. */
const longPauseMs = 11_000;
/** A sink that gets nothing for so long stands still. */
const standstillMs = 30_000;
/** The time for a repeat to arrive, after all that is owed. */
const quietMs = 500;
const logDelayMs = 5_000;
/** The real time in which a stalled router gives up a connection and logs that. */
const lostConnectionMs = 60_000;
const callerTimeoutMs = 400;

export class Line {
  readonly name: string;
  readonly plan: LinePlan;
  readonly ledger: Ledger;
  readonly services: Services;
  readonly #place: Place;
  readonly #letters: Row[] = [];
  #producer!: Producer;
  #operator!: Operator;
  #state = firstState;
  /** True if the next wave has a record that blocks. */
  #needsPoison = false;
  #lastRefusal = "none";
  #notedEvents = 0;

  constructor(name: string, plan: LinePlan, place: Place) {
    this.name = name;
    this.plan = plan;
    this.#place = place;
    this.ledger = new Ledger(plan);
    this.services = new Services(this.ledger, plan);
  }

  /** The entries of `--local-services`. */
  get localServices(): string[] {
    const served = this.services.urls.entries().map(([name, url]) => {
      const type = { split: "transform", lookup: "lookup" }[name] ?? "sink";
      return `${this.name}-${name}=${type}@${new URL(url).host}`;
    });
    return isPushed(this.plan) ? [`${this.name}=source`, ...served] : [];
  }

  get pipelineIds(): string[] {
    return this.#operator.pipelineIds;
  }

  get isPaused(): boolean {
    return this.#state.isPaused;
  }

  /** Delivers a first wave. The trouble begins after it. */
  async start(stack: AsyncDisposableStack): Promise<void> {
    const feed = await feeds[this.plan.source]({
      ...this.#place.doorsOf(this.name),
      name: this.name,
      orders: this.ledger.orders,
      stack,
    });
    const closed = new AbortController(), { signal } = closed;
    stack.defer(() => closed.abort());
    const onRefusal = (error: unknown) =>
      void (this.#lastRefusal = messageOf(error));
    this.#producer = new Producer(feed, this.plan, signal, onRefusal);
    this.#operator = new Operator({
      name: this.name,
      features: this.plan,
      place: this.#place,
      ledger: this.ledger,
      urls: this.services.urls,
      feed,
      signal,
      onRefusal,
    });
    await this.#unlessStuck(this.#operator.apply());
    this.send();
    await this.#deliverAll();
    this.#beginTrouble();
  }

  /** A shortened list can have a step that is not possible, which does nothing. */
  async take(step: LineStep): Promise<void> {
    if (!isPossible(step, this.#state)) return;
    this.ledger.diary.note(step);
    await this.load();
    await this.#unlessStuck(this.#work(step));
    this.#state = stateAfter(step, this.#state);
    this.send();
    await this.check();
  }

  /** Sends a wave, and waits only for the quick sinks. So a step finds records in flight. */
  async load(): Promise<void> {
    this.send();
    await this.#deliver(this.#healthySinks.filter((it) => !this.#isSlow(it)));
    await this.#place.time.pass(0);
  }

  /** The producer tries until each order of the wave is acked. */
  send(count = ordersOfWave): void {
    const orders = this.ledger.wave(count);
    if (this.#needsPoison) {
      this.#needsPoison = false;
      const { row } = orders.slice(1).find(reachesAll)!;
      // The sink takes the part before it, and so has the order only in part.
      this.services.poison = isSplit(this.plan) ? { ...row, part: 1 } : row;
    }
    void this.#producer.pump(orders);
  }

  async check(): Promise<void> {
    await this.#deliver(this.#healthySinks);
    await this.#place.time.pass(quietMs);
    await this.#judge();
  }

  /** Replays the dead letters if they can pass, or else sends a wave. Returns the number of these records. */
  async probe(): Promise<number> {
    const { orders, sinks } = this.ledger;
    const before = orders.length;
    const mayPass = !this.isPaused &&
      this.#healthySinks.length === sinks.length;
    const letters = mayPass ? this.#letters.length : 0;
    if (letters > 0) await this.#unlessStuck(this.#work("replay"));
    else this.send();
    await this.check();
    return letters + orders.length - before;
  }

  /** Resumes the line and mends its sink. Every record must arrive. */
  async finish(): Promise<void> {
    await this.take("resume");
    this.#endTrouble();
    await this.#deliverAll();
    await this.take("replay");
    // A wave that follows all others shows the repeats that were still on their way.
    this.send();
    await this.#deliverAll();
    await this.check();
  }

  get #healthySinks(): readonly string[] {
    const { sinks, lastSink } = this.ledger;
    const { trouble, poison } = this.services;
    const isStuck = trouble === "down" || poison !== undefined;
    return sinks.filter((it) => it !== lastSink || !isStuck);
  }

  /** A router without a lease or a connection writes nothing, so each loss begins a wait again. */
  get #progress(): number {
    return this.ledger.arrivals + this.#place.events.length;
  }

  #isSlow(sink: string): boolean {
    return sink === this.ledger.lastSink && this.services.trouble === "slow";
  }

  #work(step: LineStep): Promise<unknown> {
    const { ledger } = this, operator = this.#operator;
    const { nowMs } = this.#place.time;
    switch (step) {
      case "pause":
        return operator.pause();
      case "long-pause":
        return this.#pauseForLong();
      case "resume":
        return operator.resume();
      case "rename":
        return operator.edit("name");
      case "edit-dedupe":
      case "edit-transform":
      case "edit-condition":
        return this.#changeWay(() => operator.edit(editedPart(step)));
      case "edit-source":
      case "edit-buffer":
      case "edit-sink":
        return operator.edit(editedPart(step));
      case "mend-filter":
        return this.#changeWay(() => {
          ledger.filterMended(nowMs);
          return operator.mendFilter();
        });
      case "mend":
        return this.#withoutTrouble(() => Promise.resolve());
      case "set-aside":
        return this.#setAside();
      case "replay":
        for (const row of this.#letters.splice(0)) ledger.replayed(row);
        return operator.replay();
      case "reset":
        return operator.reset(() => ledger.reset());
      case "reset-only":
        return operator
          .reset(() => ledger.resetOnly(firstSink, nowMs), firstSink);
      case "long-orders":
        void this.#producer.pump(ledger.wave(longOrders, (at) => at + 2));
        return Promise.resolve();
      case "resend":
        return this.#withoutTrouble(() => this.#resend());
      case "import-again":
        return this.#withoutTrouble(() => this.#importAgain());
      case "amend":
        return this.#withoutTrouble(() => this.#amend());
      case "retry":
        return this.#retry();
    }
  }

  /** A replay, for one, waits for ever. */
  async #unlessStuck(work: Promise<unknown>): Promise<void> {
    let hasEnded = false;
    work.catch(() => {}).then(() => hasEnded = true);
    const { time } = this.#place;
    await time.within(2 * standstillMs, () => hasEnded, () => this.#progress);
    if (!hasEnded) throw this.#standstill("The step does not end", ["-"]);
    await work;
  }

  /** A slow sink gets a backlog that outlasts the pause. */
  async #pauseForLong(): Promise<void> {
    if (this.plan.trouble === "slow") {
      this.send(longPauseMs / slowRecordMs + ordersOfWave);
      await this.load();
    }
    await this.#operator.pause();
    await this.#place.time.pass(longPauseMs);
  }

  /** The sinks get all that they lack, before `work` begins. */
  async #withoutTrouble(work: () => Promise<void>): Promise<void> {
    this.#endTrouble();
    if (this.#state.isPaused) await this.#place.time.pass(2 * quietMs);
    else await this.#deliverAll();
    await work();
    this.#beginTrouble();
  }

  #beginTrouble(): void {
    this.services.trouble = this.plan.trouble;
    this.#needsPoison = this.plan.trouble === "blocked";
  }

  #endTrouble(): void {
    this.services.trouble = "quick";
    this.services.poison = undefined;
    this.#needsPoison = false;
  }

  async #setAside(): Promise<void> {
    const { ledger } = this, poison = this.services.poison!;
    // Without an answer, the dead letter may be stored, and the next attempt then stores another.
    const isAside = await this.#operator.setAside(
      standstillMs,
      () => ledger.unanswered(ledger.lastSink, [poison]),
    );
    if (!isAside) throw this.#standstill("No record can be set aside", ["-"]);
    this.#letters.push(poison);
    ledger.setAside(poison);
    this.#endTrouble();
  }

  /** An edit reaches a sidecar and the other routers a moment later. So the next wave can meet the old way too. */
  async #changeWay(edit: () => Promise<void>): Promise<void> {
    const wave = this.ledger.wave(ordersOfWave);
    this.ledger.wayChanged(this.#place.time.nowMs);
    await edit();
    void this.#producer.pump(wave);
    await this.check();
  }

  /** Sends a wave again after its ack. If the producer can leave, a retry has fetched that ack. */
  async #resend(): Promise<void> {
    const orders = hasOwnKeys(this.plan)
      ? await this.#abandonWave()
      : this.ledger.wave(ordersOfWave);
    void this.#producer.pump(orders);
    await this.#deliverAll();
    this.#sendAgain(orders);
  }

  /** A user stops an import, edits the pipeline, and imports the same orders again. */
  async #importAgain(): Promise<void> {
    const orders = await this.#abandonWave();
    await this.#operator.edit("sink");
    await this.#place.time.pass(quietMs);
    this.#sendAgain(orders);
  }

  #sendAgain(orders: readonly Order[]): void {
    this.ledger.resent(orders);
    void this.#producer.pump(orders);
  }

  /** The caller leaves while its wave is in flight. Resolves when the sinks have the wave. */
  async #abandonWave(): Promise<Order[]> {
    const leave = new AbortController();
    const { orders, release } = await this.#holdWave(leave.signal);
    leave.abort();
    await this.#place.time.pass(quietMs);
    release();
    await this.check();
    return orders;
  }

  /** While a wave is in flight, other payloads come under its idempotency keys. */
  async #amend(): Promise<void> {
    const { orders, release } = await this.#holdWave();
    void this.#producer.pump(this.ledger.amendments(orders));
    await this.#place.time.pass(quietMs);
    release();
    await this.#deliverAll();
  }

  /** Sends a wave, and resolves when it waits at the gate of a sink. */
  async #holdWave(
    leave?: AbortSignal,
  ): Promise<{ orders: Order[]; release: () => void }> {
    const { promise, resolve: release } = Promise.withResolvers<void>();
    this.services.gate = promise;
    const orders = this.ledger.wave(ordersOfWave), { n } = orders[0]!.row;
    void this.#producer.pump(orders, leave);
    await this.#await(
      "A healthy sink waits",
      () => this.services.reached < n ? [`${n}`] : [],
    );
    return { orders, release };
  }

  /** The second attempt finds its records in flight. The third finds them settled, if no sink is stuck. */
  async #retry(): Promise<void> {
    const gate = Promise.withResolvers<void>();
    this.services.gate = gate.promise;
    const orders = this.ledger.wave(ordersOfWave);
    for (let count = 0; count < 2; count++) {
      await this.#producer.attempt(
        orders,
        AbortSignal.timeout(callerTimeoutMs),
      );
      // A buffer acks at once, so its ack can cross the timeout.
      if (this.plan.ways.includes("buffer")) this.ledger.cutPushes();
    }
    await this.#place.time.pass(quietMs);
    gate.resolve();
    await this.#place.time.pass(quietMs);
    void this.#producer.pump(orders);
  }

  async #deliver(sinks: readonly string[]): Promise<void> {
    if (this.#state.isPaused) return;
    await this.#await("A healthy sink waits", () => this.ledger.owed(sinks));
    await this.#await("An old value wins", () => this.ledger.oldValues(sinks));
  }

  async #deliverAll(): Promise<void> {
    const { ledger } = this;
    await this.#deliver(ledger.sinks);
    await this.#await(
      "Records get no ack",
      () => ledger.orders.flatMap((it) => it.isAcked ? [] : `${it.row.n}`),
    );
    // A rewind can also bring orders that no sink must get. They hold the cursor back if the trouble begins too early.
    for (let arrivals = -1; arrivals !== ledger.arrivals;) {
      arrivals = ledger.arrivals;
      await this.#place.time.pass(quietMs);
    }
  }

  async #await(fault: string, lacking: () => string[]): Promise<void> {
    const { ledger } = this;
    const { time, longerLeaseMs } = this.#place;
    const isDone = await time.within(standstillMs + longerLeaseMs, () => {
      this.#look();
      return lacking().length === 0 || ledger.faults().length > 0;
    }, () => this.#progress);
    await this.#judge();
    // A lost lease can have explained the faults that have ended the wait.
    if (isDone && lacking().length > 0) {
      return await this.#await(fault, lacking);
    }
    if (!isDone) throw this.#standstill(fault, lacking());
  }

  #standstill(fault: string, cases: readonly string[]): Error {
    const refusal = `The last refusal: ${this.#lastRefusal}`;
    return new Error([...listed(fault, cases), refusal].join("\n"));
  }

  async #judge(): Promise<void> {
    const hasFaults = () => {
      this.#look();
      return this.ledger.faults().length > 0;
    };
    if (!hasFaults()) return;
    // A router that stalls logs the end of its lease only when it runs again.
    await this.#place.time.within(logDelayMs, () => !hasFaults());
    if (hasFaults()) throw new Error(this.ledger.faults().join("\n"));
  }

  #look(): void {
    this.#noteEvents();
    this.ledger.look(this.#place.time.nowMs);
  }

  #noteEvents(): void {
    const news = this.#place.events.slice(this.#notedEvents);
    this.#notedEvents += news.length;
    for (const { kind, line = this.name, atMs, realMs, leaseMs } of news) {
      if (line !== this.name) continue;
      if (kind === "move") this.ledger.moved(atMs);
      else if (kind !== "lost connection") this.ledger.crashed(atMs - leaseMs);
      else {
        this.services.unansweredSince(realMs - lostConnectionMs);
        this.ledger.cutPushes();
      }
    }
  }
}

function editedPart(step: `edit-${keyof Editions}`): keyof Editions {
  return step.slice("edit-".length) as keyof Editions;
}
