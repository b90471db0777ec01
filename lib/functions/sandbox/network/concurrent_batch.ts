/**
 * Answers the batches of a function with `hosts`. An answer ends before the first record that has no result. The later
 * records are kept for the next call, so their requests are not repeated.
 */
import { BatchView } from "../../../core/records/batch_view.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import {
  endAnswer,
  type Exception,
  type Halt,
} from "../../../core/records/function_answer.ts";
import type { Note, Reply, Steering } from "../../network_protocol.ts";
import { configOf } from "../record_codec.ts";
import { copyAt, type Job, KeptJobs } from "./jobs.ts";
import { PoolCall } from "./pool_call.ts";
import type { RecordPool } from "./record_pool.ts";

export class ConcurrentBatches {
  readonly #pool: RecordPool;
  readonly #ask: Steering;
  readonly #kept = new KeptJobs();

  constructor(pool: RecordPool, ask: Steering) {
    this.#pool = pool;
    this.#ask = ask;
  }

  async run(request: Uint8Array): Promise<Reply> {
    const pool = this.#pool;
    const batch = BatchView.ofRequest(request);
    const jobs = this.#kept.take(batch);
    const context = {
      config: configOf(request),
      signal: new AbortController().signal,
    };
    const run = (i: number) => pool.run(jobs[i]!, copyAt(batch, i), context);
    const waits = await new PoolCall(pool, { jobs, run, ask: this.#ask }).run();
    const body = this.#answer(batch, jobs);
    const failure = waits ? failureOf(jobs[0]!, batch) : undefined;
    return { body, note: { failure, isOpen: pool.running.size > 0 } };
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
}

/** Why the first record of a batch waits. */
function failureOf(first: Job, batch: BatchView): Note["failure"] {
  const { outage, isStuck } = first.failure!;
  const failure = outage.failure(isStuck);
  const { sourceId, partition, sequenceNumber } = batch.id(0);
  const message =
    `${failure.message} (record ${sourceId}:${partition}:${sequenceNumber})`;
  return { ...failure, message };
}
