/** The places in which a function's records run. A record keeps its place and its result from one call to the next. */
import { AsyncLocalStorage } from "node:async_hooks";
import { systemClock } from "../../../base/clock.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import {
  JsonDigits,
  type Roundable,
} from "../../../core/records/json/json_digits.ts";
import type { Halt } from "../../../core/records/function_answer.ts";
import { haltFor } from "../halts.ts";
import { describeError, hide, type LoadedFunction } from "../load_function.ts";
import { RecordCodec } from "../record_codec.ts";
import { failedResult, type Job, type Result } from "./jobs.ts";
import { writeOutputs } from "./outputs.ts";
import { OpenLimit } from "./open_limit.ts";
import { RecordPace } from "./record_pace.ts";
import { Outage, tooManyRequests } from "./outage.ts";
import type { RecordRequests, Requests } from "./requests.ts";

/** A rounding concerns only the record for which the function makes it. */
const roundables = new AsyncLocalStorage<Roundable>();

export interface PoolSettings {
  readonly concurrency: number;
  readonly timeoutMs: number;
  /** Called whenever a record ends. */
  readonly progress: () => void;
}

export class RecordPool {
  readonly requests: Requests;
  readonly openLimit: OpenLimit = new OpenLimit();
  readonly running: Map<Job, RecordRequests> = new Map();
  onEnd = (_job: Job): void => {};
  readonly #transform: LoadedFunction;
  readonly #settings: PoolSettings;
  readonly #pace = new RecordPace();
  readonly #runningKeys: Set<string> = new Set();

  constructor(
    transform: LoadedFunction,
    requests: Requests,
    settings: PoolSettings,
  ) {
    this.#transform = transform;
    this.requests = requests;
    this.#settings = settings;
    JsonDigits.roundable = () => roundables.getStore();
  }

  get isFull(): boolean {
    return this.running.size >= this.#settings.concurrency;
  }

  /** True if a record has run for its timeout without a request. The watch ends it once no other record runs. */
  hasOverdue(nowMs: number): boolean {
    return this.running.values().some(({ pending, idleSinceMs }) =>
      pending === 0 && nowMs - idleSinceMs > this.#settings.timeoutMs
    );
  }

  /** Time until the job may start. Infinity if a record must end first. */
  waitMs({ key }: Job, nowMs: number): number {
    if (this.isFull || this.#runningKeys.has(key)) return Infinity;
    if (!this.openLimit.allows(this.running.size, nowMs)) return Infinity;
    if (this.openLimit.holds(nowMs)) return 0;
    return this.#pace.waitMs(this.running.size, nowMs);
  }

  /** Runs the function for a batch of one record, and notes the result or the outage in the job. */
  async run(job: Job, batch: BatchView, context: object): Promise<void> {
    const startMs = systemClock.monotonicMs();
    const before = this.requests.lastOutage;
    const own = { pending: 0, idleSinceMs: startMs };
    this.running.set(job, own);
    const openAtStart = this.running.size;
    if (job.key !== "") this.#runningKeys.add(job.key);
    this.#pace.began(startMs);
    const end = await roundables.run(
      new Map(),
      () => this.requests.ofRecord(own, () => this.#resultOf(batch, context)),
    );
    this.running.delete(job);
    this.#runningKeys.delete(job.key);
    const endMs = systemClock.monotonicMs();
    if (end instanceof Outage) {
      const count = (job.failure?.count ?? 0) + 1;
      const isStuck = this.requests.lastOutage === before;
      job.failure = { outage: end, count, isStuck, startMs, endMs };
      const pauseMs = end.untilMs - endMs;
      // A request that has met a pause was not sent, and has no origin.
      if (pauseMs > 0 && end.origin) this.openLimit.refused(startMs, pauseMs);
      if (end.status === tooManyRequests) {
        this.#pace.refused(startMs, endMs, this.running.size);
      }
    } else if ("message" in end) job.halt = end;
    else {
      job.result ??= end;
      this.#pace.passed(startMs, endMs);
      this.openLimit.passed(openAtStart, this.running.size + 1, endMs);
    }
    this.#settings.progress();
    this.onEnd(job);
  }

  async #resultOf(
    batch: BatchView,
    context: object,
  ): Promise<Result | Outage | Halt> {
    const codec = new RecordCodec(batch);
    const record = codec.read(0);
    const before = this.requests.lastOutage;
    try {
      // A notice has no row. A mirror needs it, whatever the function does to rows.
      const returned = codec.isNotice
        ? record
        : await this.#transform(record, context);
      const out = new ByteWriter();
      const outcome = writeOutputs(out, codec, returned, record);
      return { outputs: out.written, outcome };
    } catch (error) {
      return this.#failureOf(error, before);
    }
  }

  /** `before` was the last outage when the record began. */
  #failureOf(
    error: unknown,
    before: Outage | undefined,
  ): Result | Outage | Halt {
    const { requests } = this;
    const outage = requests.outageOf(error, before);
    if (!outage) {
      const message = describeError(error);
      return haltFor(error, message) ?? failedResult(message);
    }
    // Without a new outage, the function has kept a rejected promise, and needs a new process.
    const waits = outage.isAwayOrBusy ||
      requests.lastOutage === before;
    return waits ? outage : { message: hide(outage.description) };
  }
}
