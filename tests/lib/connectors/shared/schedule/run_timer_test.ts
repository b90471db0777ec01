import { assert, assertEquals } from "@std/assert";
import { abortable } from "../../../../../lib/base/abortable.ts";
import { logTo } from "../../../../../lib/base/log.ts";
import { nextTurn } from "../../../../../lib/base/pause.ts";
import type { ScheduleSettings } from "../../../../../lib/base/schedule_forms.ts";
import type {
  ReadEvent,
  StageMemory,
} from "../../../../../lib/connectors/shared/contract/contract.ts";
import {
  lastRunIn,
  lastRunName,
  type RunEnd,
  triggerName,
} from "../../../../../lib/connectors/shared/schedule/last_run.ts";
import {
  RunTimer,
  type TimedWork,
} from "../../../../../lib/connectors/shared/schedule/run_timer.ts";
import { scheduleOf } from "../../../../../lib/connectors/shared/schedule/schedule.ts";
import { ManualTime } from "../../../../fixtures/time/manual_time.ts";

const hourMs = 3_600_000, dayMs = 24 * hourMs;

/** A source, with what the cluster keeps for it. */
class Source implements TimedWork, StageMemory, AsyncDisposable {
  readonly time = new ManualTime();
  runs = 0;
  saves = 0;
  hasRecords = true;
  settles = true;
  canSave = true;
  query = "a";
  earlier: RunEnd | undefined;
  /** A run ends after this. */
  held: Promise<void> | undefined;
  readonly #texts = new Map<string, string>();
  #cursor: string | undefined;
  #changed = Promise.withResolvers<string>();
  #stopping = new AbortController();
  #reading: Promise<void> | undefined;

  async *run(): AsyncGenerator<ReadEvent, RunEnd> {
    const cursor = `${++this.runs}`;
    await this.held;
    if (this.hasRecords) yield { kind: "progress", cursor };
    return { subject: this.query };
  }

  subject = () => Promise.resolve(this.query);
  load = (name: string) => Promise.resolve(this.#texts.get(name));
  changed = (_name: string, _known: unknown, signal: AbortSignal) =>
    abortable(this.#changed.promise, signal);

  save(name: string, text: string): Promise<void> {
    if (!this.canSave) return Promise.reject(new Error("no majority"));
    this.saves++;
    this.#texts.set(name, text);
    return Promise.resolve();
  }

  /** This method and the next two return the number of runs so far. */
  trigger(number: number): Promise<number> {
    this.#texts.set(triggerName, `${number}`);
    this.#changed.resolve(`${number}`);
    this.#changed = Promise.withResolvers();
    return this.after(0);
  }

  async after(ms: number): Promise<number> {
    await this.time.sleep(ms);
    await nextTurn();
    return this.runs;
  }

  async restart(
    settings: ScheduleSettings = { everyMs: dayMs },
    until?: "now",
  ): Promise<number> {
    await this[Symbol.asyncDispose]();
    const { signal } = this.#stopping = new AbortController();
    const stage = { memory: this, log: logTo(() => {}) };
    const timer = new RunTimer(
      (await scheduleOf(settings))!,
      this,
      stage,
      this.time,
    );
    this.#reading = this.#take(
      timer.read({ partition: 0, cursor: this.#cursor, signal, until }),
    );
    return await this.after(0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort();
    await this.#reading;
    assertEquals(this.time.waiting, 0);
  }

  async #take(events: AsyncIterable<ReadEvent>): Promise<void> {
    for await (const event of events) {
      if (event.kind === "progress" && this.settles) {
        this.#cursor = event.cursor;
      }
    }
  }
}

Deno.test("RunTimer keeps its time across a restart, with or without records, but not under once", async () => {
  for (const hasRecords of [true, false]) {
    await using source = Object.assign(new Source(), { hasRecords });
    assertEquals(await source.restart(), 1);
    await source.after(23 * hourMs);
    assertEquals(await source.restart(), 1);
    assertEquals(await source.after(hourMs), 2);
    assertEquals(await source.restart(undefined, "now"), 3);
  }
});

Deno.test("RunTimer repeats a run whose records were not settled", async () => {
  await using source = new Source();
  await source.restart();
  source.settles = false;
  source.earlier = { endedMs: source.time.nowMs(), subject: "a" };
  assertEquals(await source.trigger(1), 2);
  source.settles = true;
  assertEquals(await source.restart(), 3);
  assertEquals(await source.restart(), 3);
});

Deno.test("RunTimer waits for months in short steps, and makes up missed times once", async () => {
  await using source = new Source();
  const { after } = source.time;
  source.time.after = (ms, work) => {
    assert(ms < 2 ** 31);
    return after(ms, work);
  };
  await source.restart({ cron: "0 0 1 6 *" });
  assertEquals(await source.after(100 * dayMs), 1);
  assertEquals(await source.after(1_000 * dayMs), 2);
  assertEquals(await source.after(dayMs), 2);
});

Deno.test("RunTimer answers the triggers during a run with one more, and keeps its next time", async () => {
  await using source = new Source();
  await source.restart();
  await source.after(hourMs);
  const { promise, resolve } = Promise.withResolvers<void>();
  source.held = promise;
  const counts = [
    await source.trigger(1),
    await source.trigger(2),
    await source.trigger(3),
  ];
  resolve();
  assertEquals(counts, [2, 2, 2]);
  assertEquals(await source.after(0), 3);
  assertEquals(await source.restart(), 3);
  assertEquals(await source.after(23 * hourMs), 4);
});

Deno.test("RunTimer stores frequent runs once a minute", async () => {
  await using source = new Source();
  await source.restart({ everyMs: 1_000 });
  await source.time.advance(130_000);
  assertEquals([source.runs, source.saves], [131, 3]);
});

Deno.test("RunTimer rarely stores frequent runs that find nothing", async () => {
  await using source = Object.assign(new Source(), { hasRecords: false });
  await source.restart({ everyMs: 10_000 });
  await source.time.advance(1_000_000);
  assertEquals([source.runs, source.saves], [101, 2]);
});

Deno.test("RunTimer stores a run later if the cluster is away", async () => {
  await using source = Object.assign(new Source(), { canSave: false });
  await source.restart();
  source.canSave = true;
  await source.after(5_000);
  assertEquals(await source.restart(), 1);
});

Deno.test("RunTimer takes the time in a stored cursor, and runs another query at once", async () => {
  await using source = new Source();
  source.earlier = { endedMs: source.time.nowMs() - hourMs, subject: "a" };
  assertEquals(await source.restart(), 0);
  assertEquals(await source.after(23 * hourMs), 1);
  source.query = "b";
  assertEquals(await source.restart(), 2);
});

Deno.test("RunTimer stores the duration of a long run", async () => {
  await using source = new Source();
  const { promise, resolve } = Promise.withResolvers<void>();
  source.held = promise;
  await source.restart();
  await source.time.advance(hourMs);
  resolve();
  await source.after(0);
  assertEquals(lastRunIn(await source.load(lastRunName))?.tookMs, hourMs);
});
