/**
 * The only way to write dead letters to the disk. Requests during a commit go into the next ones
 * together. Values are encoded when they are needed, so the event loop gets its turn after each
 * commit. If a commit fails, it is unknown what is on the disk. Callers get the error and may
 * repeat the request, as it writes the same values to the same keys.
 */
import { invariant } from "../../base/invariant.ts";
import { KvBatch, type KvWrite } from "../../metadata/store/kv_batch.ts";
import { identityKey } from "../../metadata/store/kv_keys.ts";
import type { Kv } from "../../metadata/store/kv.ts";
import { writeFailed } from "../../metadata/store/write_failed.ts";

interface Job {
  readonly writes: Iterator<KvWrite, void, void>;
  /** Encoded, but not yet in a commit. */
  next: KvWrite | undefined;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/** Additions to every commit. */
export interface LetterStamping {
  /**
   * The identity record. Each commit writes it again, so that its versionstamp is the latest one.
   */
  readonly identity: Uint8Array;
  /** Called with the versionstamp of each finished commit. */
  readonly committed: (stamp: string) => void;
}

export class LetterWriter {
  /** The versionstamp of the last commit. */
  stamp = "";
  readonly #kv: Kv;
  readonly #stamping: LetterStamping;
  #jobs: Job[] = [];
  #last: Promise<void> | undefined;
  #running: Promise<void> | undefined;

  constructor(kv: Kv, stamping: LetterStamping) {
    this.#kv = kv;
    this.#stamping = stamping;
  }

  /** Makes the writes in order. Resolves when all are durable. */
  write(writes: Iterable<KvWrite>): Promise<void> {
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
    const batch = new KvBatch();
    let begun = 0;
    let ended = 0;
    try {
      for (const job of this.#jobs) {
        begun++;
        if (!fill(batch, job)) break;
        ended++;
      }
      batch.set(identityKey, this.#stamping.identity);
      this.stamp = await commit(this.#kv, batch);
      this.#stamping.committed(this.stamp);
    } catch (error) {
      for (const { reject } of this.#jobs.splice(0, begun)) reject(error);
      return;
    }
    for (const { resolve } of this.#jobs.splice(0, ended)) resolve();
  }
}

/** Adds writes of the job to the batch. Returns true if it has added the last one. */
function fill(batch: KvBatch, job: Job): boolean {
  for (;;) {
    if (job.next === undefined) {
      const { done, value } = job.writes.next();
      if (done) return true;
      job.next = value;
    }
    const { key, value } = job.next;
    if (!batch.fits(1, value?.length ?? 0)) return false;
    if (value === undefined) batch.delete(key);
    else batch.set(key, value);
    job.next = undefined;
  }
}

/** Commits the writes. Resolves with the versionstamp. */
async function commit(kv: Kv, { writes }: KvBatch): Promise<string> {
  let atomic = kv.atomic();
  for (const { key, value } of writes) {
    atomic = value === undefined ? atomic.delete(key) : atomic.set(key, value);
  }
  try {
    const result = await atomic.commit();
    invariant(result.ok, "a commit without a check was refused");
    return result.versionstamp;
  } catch (error) {
    throw writeFailed("the dead letters", error);
  }
}
