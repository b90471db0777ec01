/** The places in which a function's records run. A record keeps its place and its result from one call to the next. */
import { AsyncLocalStorage } from "node:async_hooks";
import { systemClock } from "../../../base/clock.ts";
import { BatchView } from "../../../data/batch_view.ts";
import { ByteWriter } from "../../../data/byte_writer.ts";
import { JsonDigits, type Roundable } from "../../../data/json_digits.ts";
import { describeError, type LoadedFunction } from "../load_function.ts";
import { RecordCodec } from "../record_codec.ts";
import { failedResult, type Job, type Result } from "./jobs.ts";
import { writeOutputs } from "./outputs.ts";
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
  readonly running: Map<Job, RecordRequests> = new Map();
  /** By origin, the number of records that have passed with an answer of that server. */
  readonly #served: Map<string | undefined, number> = new Map();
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

  servedBy(origin: string | undefined): number {
    return this.#served.get(origin) ?? 0;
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
    return this.#pace.waitMs(this.running.size, nowMs);
  }

  /** Runs the function for a serialized record, and notes the result or the outage in the job. */
  async run(job: Job, record: Uint8Array, context: object): Promise<void> {
    const startMs = systemClock.monotonicMs();
    const before = this.requests.lastOutage;
    const own = { pending: 0, idleSinceMs: startMs };
    this.running.set(job, own);
    if (job.key !== "") this.#runningKeys.add(job.key);
    this.#pace.began(startMs);
    const end = await roundables.run(
      new Map(),
      () => this.requests.ofRecord(own, () => this.#resultOf(record, context)),
    );
    this.running.delete(job);
    this.#runningKeys.delete(job.key);
    const endMs = systemClock.monotonicMs();
    if (end instanceof Outage) {
      const count = (job.failure?.count ?? 0) + 1;
      const isStuck = this.requests.lastOutage === before;
      job.failure = { outage: end, count, isStuck, startMs, endMs };
      if (end.status === tooManyRequests) {
        this.#pace.refused(startMs, endMs, this.running.size);
      }
    } else {
      job.result ??= end;
      this.#pace.passed(startMs, endMs);
    }
    this.#settings.progress();
    this.onEnd(job);
  }

  async #resultOf(
    bytes: Uint8Array,
    context: object,
  ): Promise<Result | Outage> {
    // Without a copy, each slow record would keep a whole request in memory.
    const batch = new ByteWriter().byte(0x12).varint(bytes.length).raw(bytes);
    const codec = new RecordCodec(new BatchView(batch.written));
    const record = codec.read(0);
    const { lastOutage: before, answers } = this.requests;
    const answersBefore = new Map(answers);
    try {
      // A notice has no row. A mirror needs it, whatever the function does to rows.
      const returned = codec.isNotice
        ? record
        : await this.#transform(record, context);
      const out = new ByteWriter();
      const outcome = writeOutputs(out, codec, returned, record);
      for (const [origin, count] of answers) {
        if (count === answersBefore.get(origin)) continue;
        this.#served.set(origin, this.servedBy(origin) + 1);
      }
      return { outputs: out.written, outcome };
    } catch (error) {
      return this.requests.outageOf(error, before) ??
        failedResult(describeError(error));
    }
  }
}
