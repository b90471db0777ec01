/**
 * The only way to write dead letters to the disk. Requests during a commit go into the next ones
 * together. Values are encoded when they are needed, so the event loop gets its turn after each
 * commit. If a commit fails, it is unknown what is on the disk. Callers get the error and may
 * repeat the request, as it writes the same values to the same keys.
 */
import type { KvBatch } from "../cluster/store/kv_batch.ts";
import { type ErasingKv, letterBatch, type LetterWrite } from "./erasing_kv.ts";

/** Room that a commit of dead letters leaves for the identity and the note of the store. */
const letterStampingBytesMax = 1_024;

interface Job {
  readonly writes: Iterator<LetterWrite, void, void>;
  /** Encoded, but not yet in a commit. */
  next: LetterWrite | undefined;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

interface Commit {
  readonly batch: KvBatch;
  erases: boolean;
}

export class LetterWriter {
  readonly #kv: Pick<ErasingKv, "commit">;
  #jobs: Job[] = [];
  #last: Promise<void> | undefined;
  #running: Promise<void> | undefined;

  constructor(kv: Pick<ErasingKv, "commit">) {
    this.#kv = kv;
  }

  /** Makes the writes in order. Resolves when all are durable. */
  write(writes: Iterable<LetterWrite>): Promise<void> {
    this.#last = new Promise((resolve, reject) => {
      const iterator = writes[Symbol.iterator]() as Job["writes"];
      this.#jobs.push({ writes: iterator, next: undefined, resolve, reject });
      this.#running ??= this.#run();
    });
    return this.#last;
  }

  /** Resolves when the writes that were requested until now have ended. */
  async caughtUp(): Promise<void> {
    await this.#last?.catch(() => {});
  }

  /** Resolves when no writes wait. */
  async idle(): Promise<void> {
    await this.#running;
  }

  async #run(): Promise<void> {
    // Other requests of the same turn join the commit.
    await Promise.resolve();
    while (this.#jobs.length > 0) await this.#commit();
    this.#running = undefined;
  }

  async #commit(): Promise<void> {
    const commit: Commit = { batch: letterBatch(), erases: false };
    let begun = 0;
    let ended = 0;
    try {
      for (const job of this.#jobs) {
        begun++;
        if (!fill(commit, job)) break;
        ended++;
      }
      await this.#kv.commit(commit.batch.writes, commit.erases);
    } catch (error) {
      for (const { reject } of this.#jobs.splice(0, begun)) reject(error);
      return;
    }
    for (const { resolve } of this.#jobs.splice(0, ended)) resolve();
  }
}

/** Adds writes of the job to the batch. Returns true if it has added the last one. */
function fill(commit: Commit, job: Job): boolean {
  const { batch } = commit;
  for (;;) {
    if (job.next === undefined) {
      const { done, value } = job.writes.next();
      if (done) return true;
      job.next = value;
    }
    const { key, value, erases } = job.next;
    const bytes = (value?.length ?? 0) + letterStampingBytesMax;
    if (!batch.fits(2, bytes)) return false;
    if (erases) commit.erases = true;
    if (value === undefined) batch.delete(key);
    else batch.set(key, value);
    job.next = undefined;
  }
}
