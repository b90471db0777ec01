/** A source with its pipelines and sinks. It takes its steps under load, and checks the rules after each. */
import { setTimeout } from "node:timers/promises";
import type { Pipeline } from "@conveyor/grpc";
import { Code, hasCode, messageOf } from "../../../lib/base/errors.ts";
import { type Feed, feeds } from "./feeds.ts";
import { Ledger, listed, type Order, type Row } from "./ledger.ts";
import { type Editions, idOf, pipelineOf } from "./pipelines.ts";
import type { Place } from "./place.ts";
import {
  firstState,
  isPossible,
  isPushed,
  isRead,
  type LinePlan,
  type LineStep,
  stateAfter,
} from "./plan.ts";
import { Services, slowRecordMs } from "./services.ts";

const ordersOfWave = 6;
/** Longer than the 10 s after which a router moves the records of an old version. */
const longPauseMs = 11_000;
/** A sink that gets nothing for so long stands still. */
const standstillMs = 30_000;
/** The time for a repeat to arrive, after all that is owed. */
const quietMs = 500;
const logDelayMs = 5_000;
/** The real time in which a stalled router gives up a connection and logs that. */
const lostConnectionMs = 60_000;
const noAnswerCodes: readonly Code[] = [
  Code.Unavailable,
  Code.DeadlineExceeded,
];
const attemptPauseMs = 250;
const callerTimeoutMs = 400;

export class Line {
  readonly name: string;
  readonly plan: LinePlan;
  readonly ledger: Ledger;
  readonly services: Services;
  readonly #place: Place;
  readonly #closed = new AbortController();
  readonly #editions: Editions = {
    source: 0,
    buffer: 0,
    dedupe: 0,
    transform: 0,
    condition: 0,
    sink: 0,
    name: 0,
  };
  readonly #letters: Row[] = [];
  #feed!: Feed;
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
    this.services = new Services(this.ledger);
  }

  /** The entries of `--local-services`. */
  get localServices(): string[] {
    const served = this.services.urls.entries().map(([name, url]) => {
      const type = name === "split" ? "transform" : "sink";
      return `${this.name}-${name}=${type}@${new URL(url).host}`;
    });
    return isPushed(this.plan) ? [`${this.name}=source`, ...served] : [];
  }

  get pipelineIds(): string[] {
    return this.#readers.map(({ name }) => idOf(name, this.#editions.name));
  }

  get isPaused(): boolean {
    return this.#state.isPaused;
  }

  /** Delivers a first wave. The trouble begins after it. */
  async start(stack: AsyncDisposableStack): Promise<void> {
    this.#feed = await feeds[this.plan.source]({
      ...this.#place.doorsOf(this.name),
      name: this.name,
      orders: this.ledger.orders,
      stack,
    });
    stack.defer(() => this.#closed.abort());
    await this.#unlessStuck(this.#apply());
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
      this.services.poison = orders.slice(1).find((it) => !it.row.isLocal)!.row;
    }
    void this.#pump(orders);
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

  get #readers(): { name: string; sinks: readonly string[] }[] {
    const first = { name: this.name, sinks: this.ledger.ownSinks };
    const second = { name: `${this.name}-other`, sinks: ["other"] };
    return this.plan.ways.includes("shared") ? [first, second] : [first];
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
    const { admin } = this.#place;
    switch (step) {
      case "pause":
        return this.#pause();
      case "long-pause":
        return this.#pauseForLong();
      case "resume":
        return this.#insist(() => admin.enablePipelines(this.pipelineIds));
      case "rename":
        this.#editions.name++;
        return this.#apply(true);
      case "mend":
        return this.#mend();
      case "set-aside":
        return this.#setAside();
      case "replay":
        return this.#insist(() => this.#replay());
      case "reset-only":
        return this.#insist(() => this.#resetOnly());
      case "retry":
        return this.#retry();
      default:
        this.#editions[step.slice("edit-".length) as keyof Editions]++;
        return this.#apply();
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

  async #apply(isRename = false): Promise<void> {
    const isLocal = this.#place.name === "sidecar";
    const pipelines = this.#readers.map((reader) =>
      pipelineOf({
        ...reader,
        features: this.plan,
        editions: this.#editions,
        source: this.#feed.stage(this.#editions.source),
        serviceOf: (name) =>
          isLocal
            ? `${this.name}-${name}`
            : { url: this.services.urls.get(name) },
        enabled: !this.#state.isPaused,
        isRename,
      }) as Pipeline
    );
    const { admin } = this.#place;
    await this.#insist(() => admin.applyAll(pipelines, { onWarning() {} }));
  }

  /** An operator repeats a command while a busy cluster gives no answer. An earlier attempt can still win. */
  async #insist(command: () => Promise<unknown>): Promise<void> {
    const codes = [...noAnswerCodes];
    while (!this.#closed.signal.aborted) {
      try {
        return void await command();
      } catch (error) {
        if (!hasCode(error, ...codes)) throw error;
        codes.push(Code.Aborted, Code.AlreadyExists);
        this.#refused(error);
        this.ledger.diary.note("no answer", messageOf(error));
      }
      await setTimeout(attemptPauseMs);
    }
  }

  #pause(): Promise<void> {
    const { admin } = this.#place;
    return this.#insist(() => admin.disablePipelines(this.pipelineIds));
  }

  /** A slow sink gets a backlog that outlasts the pause. */
  async #pauseForLong(): Promise<void> {
    if (this.plan.trouble === "slow") {
      this.send(longPauseMs / slowRecordMs + ordersOfWave);
      await this.load();
    }
    await this.#pause();
    await this.#place.time.pass(longPauseMs);
  }

  async #mend(): Promise<void> {
    this.#endTrouble();
    if (this.#state.isPaused) await this.#place.time.pass(2 * quietMs);
    else await this.#deliverAll();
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
    const { admin, letters, time } = this.#place;
    const pipelineId = this.pipelineIds[0]!;
    let name: string | undefined;
    const isAside = await time.within(standstillMs, async () => {
      await time.pass(0);
      const { open } = await admin.problems({ pipelineId })
        .catch((error) => this.#refused(error) || { open: [] });
      const blocked = open.find(({ kind }) => kind === "record_blocked");
      // The problem can be older than the last step.
      name = blocked?.subject ?? name;
      return name !== undefined &&
        await letters.setAside(pipelineId, name).then(() => true, (error) => {
          // The dead letter may be stored, and the next attempt then stores another.
          if (hasCode(error, ...noAnswerCodes)) {
            this.ledger.diary.note("no answer", messageOf(error));
            this.ledger.unanswered(this.ledger.lastSink, this.services.poison!);
          }
          return this.#refused(error);
        });
    });
    if (!isAside) throw this.#standstill("No record can be set aside", ["-"]);
    this.#letters.push(this.services.poison!);
    this.ledger.setAside(this.services.poison!);
    this.#endTrouble();
  }

  async #replay(): Promise<void> {
    for (const row of this.#letters.splice(0)) this.ledger.replayed(row);
    const { letters } = this.#place;
    for (const { nodeId } of await letters.holders()) {
      const selection = { pipelineId: this.pipelineIds[0]!, nodeId };
      await Array.fromAsync(letters.replay(selection, { force: true }));
    }
  }

  async #resetOnly(): Promise<void> {
    const { offsets, time } = this.#place;
    const id = (name: string) => idOf(name, this.#editions.name);
    this.ledger.reset("a", time.nowMs);
    await offsets.resetToStart(`${id(this.name)}/${id("in")}`, {
      only: [id("a")],
    });
  }

  /** The second attempt finds its records in flight. The third finds them settled, if no sink is stuck. */
  async #retry(): Promise<void> {
    const gate = Promise.withResolvers<void>();
    this.services.gate = gate.promise;
    const orders = this.ledger.wave(ordersOfWave);
    for (let count = 0; count < 2; count++) {
      await this.#attempt(orders, AbortSignal.timeout(callerTimeoutMs));
    }
    await this.#place.time.pass(quietMs);
    gate.resolve();
    await this.#place.time.pass(quietMs);
    void this.#pump(orders);
  }

  async #pump(orders: readonly Order[]): Promise<void> {
    const { signal } = this.#closed;
    await this.#attempt(orders, signal);
    while (!signal.aborted && orders.some((it) => !it.isAcked)) {
      await setTimeout(attemptPauseMs);
      await this.#attempt(orders, signal);
    }
  }

  async #attempt(orders: readonly Order[], signal: AbortSignal): Promise<void> {
    const open = isRead(this.plan)
      ? orders
      : orders.filter((it) => !it.isAcked);
    if (open.length === 0) return;
    await this.#feed.attempt(open, signal)
      .catch((error) => this.#refused(error));
  }

  #refused(error: unknown): false {
    this.#lastRefusal = messageOf(error);
    return false;
  }

  async #deliver(sinks: readonly string[]): Promise<void> {
    if (this.#state.isPaused) return;
    await this.#await("A healthy sink waits", () => this.ledger.owed(sinks));
  }

  async #deliverAll(): Promise<void> {
    const { ledger } = this;
    await this.#deliver(ledger.sinks);
    await this.#await(
      "Records get no ack",
      () => ledger.orders.flatMap((it) => it.isAcked ? [] : `${it.row.n}`),
    );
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
