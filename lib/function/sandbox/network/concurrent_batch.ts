/**
 * Answers the batches of a function with `hosts`. An answer ends before the first record that has no result. The later
 * records are kept for the next call, so their requests are not repeated.
 */
import { BatchView } from "../../../data/batch_view.ts";
import { ByteWriter } from "../../../data/byte_writer.ts";
import {
  endAnswer,
  type Exception,
  type Halt,
} from "../../../data/function_answer.ts";
import type { Note, Reply } from "../../network_protocol.ts";
import { configOf } from "../record_codec.ts";
import { copyAt, failedResult, type Job, KeptJobs } from "./jobs.ts";
import { type Call, PoolCall } from "./pool_call.ts";
import { type JobRecord, Probes } from "./probes.ts";
import { failureProofs } from "../limits.ts";
import type { RecordPool } from "./record_pool.ts";
import type { Outage } from "./outage.ts";
import { RefusedRecords } from "./refused_records.ts";
import { systemClock } from "../../../base/clock.ts";

export class ConcurrentBatches {
  readonly #pool: RecordPool;
  readonly #ask: Call["ask"];
  readonly #kept = new KeptJobs();
  readonly #probes = new Probes();
  readonly #refused = new RefusedRecords(() => systemClock.monotonicMs());
  /** The server of the latest failed call, and the number of records that it had served then. */
  #suspect: { readonly origin: string; readonly served: number } | undefined;

  constructor(pool: RecordPool, ask: Call["ask"]) {
    this.#pool = pool;
    this.#ask = ask;
  }

  async run(request: Uint8Array): Promise<Reply> {
    const pool = this.#pool;
    const batch = BatchView.ofRequest(request);
    const jobs = this.#kept.take(batch);
    // The flow tests a failing server with single records. A kept result would not ask the server.
    if (jobs.length === 1 && this.#isInDoubt) this.#kept.repeat(jobs[0]!);
    const context = {
      config: configOf(request),
      signal: new AbortController().signal,
    };
    const outage = await this.#work(this.#callOf(batch, jobs, context));
    const body = this.#answer(batch, jobs);
    const isStuck = jobs[0]?.failure?.isStuck === true;
    const failure = outage && this.#failure(outage, batch, isStuck);
    return { body, note: { failure, isOpen: pool.running.size > 0 } };
  }

  #callOf(batch: BatchView, jobs: readonly Job[], context: object): Call {
    const pool = this.#pool;
    const ask = this.#ask;
    const run = async (i: number): Promise<void> => {
      const record = { job: jobs[i]!, batch: copyAt(batch, i) };
      await pool.run(record.job, record.batch, context);
      this.#probes.ended(record);
    };
    const runProbe = (probe: JobRecord, isLent: boolean): Promise<void> => {
      if (isLent) this.#kept.repeat(probe.job, jobs);
      return pool.run(probe.job, probe.batch, context);
    };
    const probe = (origin: string) => {
      const ports = { ask, run: runProbe, effect: pool.requests.effect };
      return this.#probes.run(jobs[0]!, origin, ports);
    };
    return { jobs, run, ask, probe };
  }

  /** Resolves with the outage for which the first record waits, if it does. */
  async #work(call: Call): Promise<Outage | undefined> {
    const refused = this.#refused;
    const [first] = call.jobs;
    if (first && !first.result && this.#pool.running.size === 0) {
      const holding = refused.holding(first);
      if (holding) return holding;
      if (refused.has(first)) return await refused.run(call);
    }
    const hasFailed = await new PoolCall(this.#pool, call).run();
    if (!hasFailed) return undefined;
    if (!this.#pool.requests.hasOnError) {
      refused.failed(first!);
      await this.#probeFailure(call);
    }
    return first!.result ? undefined : first!.failure!.outage;
  }

  /** If the stage has found no record that can test the server, the first record takes turns with probes. */
  async #probeFailure({ jobs, run, ask, probe }: Call): Promise<void> {
    const job = jobs[0]!;
    const { origin } = job.failure!.outage;
    const fails = (): boolean => {
      const { outage, isStuck } = job.failure!;
      return !job.result && !isStuck && !outage.isRefusal &&
        outage.origin === origin;
    };
    if (!origin || !fails() || !ask({ hasFailed: true }).lacksTests) return;
    for (let proofs = 0; proofs < failureProofs; proofs++) {
      const test = await probe(origin);
      if (!test?.servedBy?.includes(origin)) return;
      await run(0);
      if (!fails()) return;
    }
    const { description } = job.failure!.outage;
    job.result = failedResult(
      `${description} (the server kept failing at this record, while others passed)`,
    );
  }

  #answer(batch: BatchView, jobs: readonly Job[]): Uint8Array {
    const out = new ByteWriter();
    const exceptions: Exception[] = [];
    let tried = 0;
    let halt: Halt | undefined;
    jobs.forEach((job, i) => {
      const { result, failure } = job;
      if (result && i === tried) {
        out.raw(result.outputs);
        if (result.outcome !== 1) exceptions.push([i, result.outcome]);
        tried++;
      } else if (job.halt && i === tried) halt = job.halt;
      else if (result || failure || job.halt || this.#pool.running.has(job)) {
        this.#kept.keep(batch, i, job);
      }
    });
    return endAnswer(out, tried, exceptions, halt);
  }

  #failure(
    outage: Outage,
    batch: BatchView,
    isStuck: boolean,
  ): NonNullable<Note["failure"]> {
    const failure = outage.failure(isStuck);
    const { sourceId, partition, sequenceNumber } = batch.id(0);
    const message =
      `${failure.message} (record ${sourceId}:${partition}:${sequenceNumber})`;
    const servesOthers = isStuck ? undefined : this.#servesOthers(outage);
    return { ...failure, message, servesOthers };
  }

  /** Undefined if the stage need not find out whether the record is the cause. */
  #servesOthers({ origin, isRefusal }: Outage): boolean | undefined {
    if (this.#pool.requests.hasOnError) return undefined;
    const hasServed = this.#suspect?.origin === origin && !this.#isInDoubt;
    this.#suspect = undefined;
    if (origin === undefined || isRefusal) return undefined;
    this.#suspect = { origin, served: this.#pool.servedBy(origin) };
    return hasServed;
  }

  /** True if a server has served no record since it failed. */
  get #isInDoubt(): boolean {
    const suspect = this.#suspect;
    return suspect?.served === this.#pool.servedBy(suspect?.origin);
  }
}
