/** One replica of a slow service. It only waits, so other load on the machine matters little. */
import { abortable } from "../../../lib/base/abortable.ts";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { pause } from "../../../lib/base/pause.ts";
import { factorsOf, type Job, sum } from "./jobs.ts";

export class Model implements Disposable {
  /** The records on which it has worked, with repeats. */
  work = 0;
  refusals = 0;
  firstCallMs = Infinity;
  lastAnswerMs = 0;
  readonly #job: Job;
  readonly #recordMs: number;
  readonly #factors: readonly number[];
  /** When each worker is free. As a thread does, a worker finishes a call that its caller has left. */
  readonly #freeMs: number[];
  readonly #closing = new AbortController();
  #tokens = 0;
  #filledMs = -Infinity;

  constructor(job: Job, recordMs: number) {
    this.#job = job;
    this.#recordMs = recordMs;
    this.#factors = factorsOf(job);
    this.#freeMs = Array(job.workers ?? 1).fill(0);
  }

  /** Resolves when the model has worked on the rows with these numbers. */
  async call(rows: readonly number[]): Promise<void> {
    const { callMs = 0, proxyMs = Infinity } = this.#job;
    const { signal } = this.#closing, nowMs = performance.now();
    this.firstCallMs = Math.min(this.firstCallMs, nowMs);
    if (this.#recordMs === Infinity) {
      await abortable(new Promise(() => {}), signal);
    }
    this.#takeQuota(rows.length, nowMs);
    this.work += rows.length;
    const workMs = this.#recordMs * sum(rows.map((n) => this.#factors[n]!));
    const freeMs = Math.min(...this.#freeMs);
    const endMs = Math.max(nowMs, freeMs) + callMs + workMs;
    this.#freeMs[this.#freeMs.indexOf(freeMs)] = endMs;
    await pause(Math.min(endMs - nowMs, proxyMs), signal);
    if (endMs - nowMs > proxyMs) {
      throw new ConveyorError(Code.Unavailable, "upstream request timeout");
    }
    this.lastAnswerMs = performance.now();
  }

  [Symbol.dispose](): void {
    this.#closing.abort();
  }

  #takeQuota(records: number, nowMs: number): void {
    const { quota } = this.#job;
    if (quota === undefined) return;
    const earned = (nowMs - this.#filledMs) / 1000 * quota;
    this.#tokens = Math.min(quota, this.#tokens + earned);
    this.#filledMs = nowMs;
    if (this.#tokens < records) {
      this.refusals++;
      throw new ConveyorError(Code.ResourceExhausted, "quota");
    }
    this.#tokens -= records;
  }
}
