/** The one timer of sources with `every` or `cron`. It starts the runs of one read, one after the other. */
import { type Clock, systemClock } from "../../../base/clock.ts";
import { type Log, warningOnce } from "../../../base/log.ts";
import { nextTurn } from "../../../base/pause.ts";
import {
  onBeat,
  type Scheduler,
  systemScheduler,
} from "../../../base/scheduler.ts";
import type {
  ReadEvent,
  ReadStart,
  StageContext,
  StageMemory,
} from "../contract/contract.ts";
import { digest } from "../contract/digest.ts";
import {
  afterRun,
  type LastRun,
  lastRunIn,
  lastRunName,
  needsSave,
  replanned,
  type RunEnd,
  triggerName,
} from "./last_run.ts";
import type { Schedule } from "./schedule.ts";

/** Pause after the cluster could not store a run. The source goes on meanwhile. */
const runSaveRetryMs = 2_000;
/** Longest pause of a waiting source. It then looks at the clock, which may have jumped. */
const scheduleLookMs = 30_000;
/** A run that takes this long is stored with its duration. */
const longRunMs = 60_000;

export interface TimedWork {
  /** Reads once. If it has records, it must end with a new cursor. */
  run(): AsyncGenerator<ReadEvent, RunEnd>;
  /** The subject that a run would have now. */
  subject?(): Promise<string>;
  /** What the cursor of the read says about the run that led to it. */
  readonly earlier?: RunEnd | undefined;
  /** The next run is this far away, so the source can free what it holds. */
  rest?(ms: number): Promise<void>;
}

export class RunTimer {
  readonly #schedule: Schedule;
  readonly #work: TimedWork;
  readonly #memory: StageMemory | undefined;
  readonly #warn: Log["warn"];
  readonly #time: Clock & Scheduler;
  #last: LastRun | undefined;
  #saved: LastRun | undefined;
  /** After a failed save: the time of the next try, by the monotonic clock. */
  #retryAtMs = 0;
  /** The digest of the latest cursor. */
  #cursor = "";
  #trigger = 0;
  #wake: () => void = () => {};

  constructor(
    schedule: Schedule,
    work: TimedWork,
    { memory, log }: Pick<StageContext, "memory" | "log">,
    time: Clock & Scheduler = { ...systemClock, ...systemScheduler },
  ) {
    this.#schedule = schedule;
    this.#work = work;
    this.#memory = memory;
    this.#warn = warningOnce(log);
    this.#time = time;
  }

  /** With `until`, there is one run, at once. */
  async *read({ cursor, signal, until }: ReadStart): AsyncGenerator<ReadEvent> {
    if (until) {
      yield* this.#work.run();
      return yield { kind: "end" };
    }
    await this.#resume(cursor);
    const ending = new AbortController();
    const ended = AbortSignal.any([signal, ending.signal]);
    ended.addEventListener("abort", () => this.#wake());
    // It fails only when the read or the router ends.
    this.#followTriggers(ended).catch(() => {});
    try {
      while (!signal.aborted) {
        if (this.#leftMs() <= 0) yield* this.#run();
        if (signal.aborted) return;
        await this.#save();
        yield { kind: "idle" };
        await this.#work.rest?.(this.#leftMs());
        await this.#untilDue(ended);
      }
    } finally {
      ending.abort();
    }
  }

  async #resume(stored: string | undefined): Promise<void> {
    const [text, latest = 0] = await Promise.all([
      this.#memory?.load(lastRunName),
      this.#memory?.load(triggerName),
    ]);
    const saved = this.#last = this.#saved = lastRunIn(text);
    const cursor = this.#cursor = digest([stored ?? ""]);
    this.#trigger = Number(latest);
    // A stored cursor can have the time of a run that the memory lacks.
    const { endedMs = 0, subject } = this.#work.earlier ?? {};
    if (saved?.cursor !== cursor && endedMs > (saved?.startedMs ?? 0)) {
      const trigger = saved?.trigger ?? 0;
      const run = { startedMs: endedMs, subject, cursor, trigger };
      this.#last = afterRun(this.#schedule, run);
    }
    if (this.#leftMs() <= 0) return;
    const present = await this.#work.subject?.();
    if (present !== this.#last?.subject) this.#last = undefined;
  }

  /** Updates the time of the next run, and returns how far away it is. */
  #leftMs(): number {
    if (this.#last === undefined) return 0;
    const nowMs = this.#time.nowMs();
    const last = this.#last = replanned(this.#schedule, this.#last, nowMs);
    const isCutOff = last.cursor !== this.#cursor;
    return isCutOff || this.#trigger > last.trigger ? 0 : last.nextMs - nowMs;
  }

  async *#run(): AsyncGenerator<ReadEvent> {
    const start = { startedMs: this.#time.nowMs(), trigger: this.#trigger };
    const beganMs = this.#time.monotonicMs();
    const { end, cursor } = yield* withLastCursor(this.#work.run());
    if (cursor !== undefined) this.#cursor = digest([cursor]);
    const tookMs = Math.round(this.#time.monotonicMs() - beganMs);
    const run = {
      ...start,
      ...end,
      ...tookMs >= longRunMs && { tookMs },
      cursor: this.#cursor,
    };
    this.#last = afterRun(this.#schedule, run, this.#last);
  }

  async #untilDue(ended: AbortSignal): Promise<void> {
    // Runs that are always due must leave the thread to other stages in between.
    if (this.#leftMs() <= 0) await nextTurn();
    for (let leftMs; !ended.aborted && (leftMs = this.#leftMs()) > 0;) {
      const lookMs = this.#isUnsaved ? runSaveRetryMs : scheduleLookMs;
      const timers = leftMs > lookMs ? onBeat(this.#time) : this.#time;
      const { promise, resolve } = Promise.withResolvers<void>();
      const cancel = timers.after(Math.min(leftMs, lookMs), resolve);
      this.#wake = resolve;
      await promise;
      cancel();
      if (!ended.aborted) await this.#save();
    }
  }

  get #isUnsaved(): boolean {
    return this.#last !== undefined && needsSave(this.#last, this.#saved);
  }

  /** A failure must not end the read, because the next read would repeat the run. */
  async #save(): Promise<void> {
    if (!this.#isUnsaved || this.#time.monotonicMs() < this.#retryAtMs) return;
    try {
      await this.#memory?.save(lastRunName, JSON.stringify(this.#last));
      this.#saved = this.#last;
    } catch (reason) {
      this.#retryAtMs = this.#time.monotonicMs() + runSaveRetryMs;
      this.#warn("Cannot store the time of a run yet", { reason });
    }
  }

  async #followTriggers(ended: AbortSignal): Promise<void> {
    let text: string | undefined;
    while (this.#memory?.changed && !ended.aborted) {
      text = await this.#memory.changed(triggerName, text, ended);
      this.#trigger = Number(text ?? 0);
      this.#wake();
    }
  }
}

/** Passes the events on. The cursor is undefined if none of them has one. */
async function* withLastCursor(
  events: AsyncGenerator<ReadEvent, RunEnd>,
): AsyncGenerator<ReadEvent, { end: RunEnd; cursor: string | undefined }> {
  let lastCursor: (() => string) | undefined;
  try {
    for (;;) {
      const { done, value } = await events.next();
      if (done) return { end: value, cursor: lastCursor?.() };
      if (value.kind === "progress") lastCursor = () => value.cursor;
      if (value.kind === "records" && value.batch.count > 0) {
        const { cursorAfter, batch: { count } } = value;
        lastCursor = () => cursorAfter(count - 1);
      }
      yield value;
    }
  } finally {
    await events.return({});
  }
}
