/** Tracks the outcome of each record. If an answer leaves a record out, the router sends that record again. */
import { BatchView } from "../../../core/records/batch_view.ts";
import type { Halt, Outcome } from "../../../core/records/function_answer.ts";
import { functionKeptBytesMax } from "../limits.ts";
import type { Outage } from "./outage.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";

export interface Result {
  readonly outputs: Uint8Array;
  readonly outcome: Outcome;
}

export interface Job {
  /** Empty if the record has no key. */
  readonly key: string;
  result?: Result | undefined;
  /** A failure for `on_error` to decide. The record runs again only after an answer has reported it. */
  halt?: Halt | undefined;
  /** The latest run that met an outage, and the number of such runs. */
  failure?: {
    readonly outage: Outage;
    readonly count: number;
    /** True if the run met no new outage, so the function has kept a rejected promise. */
    readonly isStuck: boolean;
    readonly startMs: number;
    readonly endMs: number;
  };
}

const recordsTag = 0x12;
/** Gives each sequence of bytes a text of its own. */
const latin1 = new TextDecoder("latin1");

export class KeptJobs {
  /** By the bytes of the record, oldest first. Equal records have a job each. */
  readonly #jobs: Map<string, Job[]> = new Map();

  /** A job for each record. Afterwards the oldest jobs of other batches are dropped, if they are too large. */
  take(batch: BatchView): Job[] {
    const jobs = Array.from(
      { length: batch.count },
      (_, i) => this.#take(batch, i) ?? jobAt(batch, i),
    );
    let bytes = 0;
    for (const [name, equal] of [...this.#jobs].reverse()) {
      for (const job of equal) bytes += name.length + sizeOf(job);
      if (bytes > functionKeptBytesMax) this.#jobs.delete(name);
    }
    return jobs;
  }

  keep(batch: BatchView, i: number, job: Job): void {
    const name = latin1.decode(recordAt(batch, i));
    const equal = this.#jobs.get(name);
    if (equal) equal.push(job);
    else this.#jobs.set(name, [job]);
  }

  #take(batch: BatchView, i: number): Job | undefined {
    if (this.#jobs.size === 0) return undefined;
    const name = latin1.decode(recordAt(batch, i));
    const equal = this.#jobs.get(name);
    if (equal?.length === 1) this.#jobs.delete(name);
    return equal?.shift();
  }
}

function jobAt(batch: BatchView, i: number): Job {
  return { key: latin1.decode(batch.key(i)) };
}

/** A batch with a copy of one record. Otherwise each slow record would keep a whole request in memory. */
export function copyAt(batch: BatchView, i: number): BatchView {
  const record = recordAt(batch, i);
  const out = new ByteWriter().byte(recordsTag).varint(record.length);
  return new BatchView(out.raw(record).written);
}

function recordAt({ bytes, records }: BatchView, i: number): Uint8Array {
  return bytes.subarray(records.starts[i], records.ends[i]);
}

export function failedResult(message: string): Result {
  return { outputs: new Uint8Array(0), outcome: message };
}

export function sizeOf({ result }: Job): number {
  if (!result) return 0;
  const { outputs, outcome } = result;
  return outputs.length + (typeof outcome === "string" ? outcome.length : 0);
}
