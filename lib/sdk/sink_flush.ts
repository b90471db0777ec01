/**
 * Flushes of a sink. One runs at a time, and all requests meanwhile share the next one. A flush takes
 * whatever the sink holds, so its failure concerns each open call:
 *
 *   call A writes 1, call B writes 2    the sink holds [1, 2]
 *   A's flush takes both, and fails     the sink holds [], and A fails
 *   B writes 3, and its flush passes    B fails too, because 2 may be lost
 */
import { abortable } from "../base/abortable.ts";
import { RunningWork } from "./running_work.ts";

/** Each failed flush has an object of its own. */
type Failure = { readonly error: unknown };

/** Tracks the writes in flight of a sink, and runs its flushes. */
export class SinkFlush {
  readonly #flush: () => Promise<bigint>;
  readonly #report: (error: unknown) => void;
  readonly #writing = new RunningWork();
  #running: Promise<Failure | undefined> | undefined;
  #next: Promise<Failure | undefined> | undefined;
  #lastFailure: Failure | undefined;
  /** The latest flush that no caller waits for. */
  #unawaited: Promise<unknown> | undefined;
  /** The last failure before the first write that waits for a Flush or a commit of its caller. */
  #deferred: { readonly since: Failure | undefined } | undefined;
  /** True if a write has ended since the last flush began. */
  #holdsRecords = false;
  /** The records that became durable since a caller last asked for a flush. */
  #count = 0n;

  /**
   * `flush` makes durable what the sink holds. `report` gets the errors of flushes that no caller
   * waits for.
   */
  constructor(
    flush: () => Promise<bigint>,
    report: (error: unknown) => void,
  ) {
    this.#flush = flush;
    this.#report = report;
  }

  /** Tracks `write` until it settles. */
  during<T>(write: Promise<T>): Promise<T> {
    return this.#writing.during(write.finally(() => this.#holdsRecords = true));
  }

  /** Calls `write` when no flush runs. A flush may empty its list at its end, and would drop the new record. */
  between(write: () => unknown, signal: AbortSignal): unknown {
    if (!this.#running) return write();
    return abortable(this.#running, signal).then(() =>
      this.between(write, signal)
    );
  }

  /** Call this before a write, and the returned function after it. That function rejects unless the write is durable. */
  cover(): () => Promise<void> {
    const since = this.#lastFailure;
    return () => this.#flushSince(since);
  }

  /** Call this before a write whose caller asks for the flush later. */
  defer(): void {
    this.#deferred ??= { since: this.#lastFailure };
  }

  /**
   * Waits for the writes in flight, then flushes. Resolves with the number of records made durable.
   */
  async complete(): Promise<bigint> {
    await this.#writing.present();
    return await this.now();
  }

  /** Flushes the writes that have ended. Its count includes the flushes before acks. */
  async now(): Promise<bigint> {
    const { since } = this.#deferred ?? { since: this.#lastFailure };
    this.#deferred = undefined;
    await this.#flushSince(since);
    const count = this.#count;
    this.#count = 0n;
    return count;
  }

  /** As `now`, unless a flush has already covered each write. */
  async commit(): Promise<void> {
    if (this.#holdsRecords || this.#running || this.#deferred) await this.now();
    this.#count = 0n;
  }

  /** Starts a flush that no caller waits for. Never rejects. */
  async begin(): Promise<void> {
    const flush = this.#nextFlush();
    if (flush === this.#unawaited) return;
    this.#unawaited = flush;
    const failure = await flush;
    if (failure) this.#report(failure.error);
    else this.#count = 0n;
  }

  /** Flushes the last writes, because nobody else will ask. */
  async close(): Promise<void> {
    await this.#writing.present();
    await (this.#next ?? this.#running);
    if (this.#holdsRecords) await this.begin();
  }

  /** Flushes, and rejects if any flush after `since` has failed. */
  async #flushSince(since: Failure | undefined): Promise<void> {
    await this.#nextFlush();
    if (this.#lastFailure !== since) throw this.#lastFailure!.error;
  }

  #nextFlush(): Promise<Failure | undefined> {
    return this.#next ??= this.#run();
  }

  async #run(): Promise<Failure | undefined> {
    await this.#running;
    // The writes that have waited go first, and share this flush.
    await new Promise((resolve) => setImmediate(resolve));
    this.#running = this.#next;
    this.#next = undefined;
    this.#holdsRecords = false;
    try {
      const count = await this.#flush();
      this.#count += count;
    } catch (error) {
      this.#holdsRecords = true;
      this.#lastFailure = { error };
      return this.#lastFailure;
    } finally {
      this.#running = undefined;
    }
  }
}
