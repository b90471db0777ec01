/**
 * The only way to write to the store. Commits run one at a time. Each checks that no other process
 * has written to the state. If one has, the commit fails and this store stops. After a failed
 * commit nothing more is written, as it is unknown how much of it is on the disk.
 *
 * Work is urgent (the consensus waits for it) or slow (snapshots, deletes). If both wait, they take
 * turns. So a large snapshot delays an append by one small commit only, and constant appends do not
 * block a snapshot.
 */
import type { Kv } from "./kv.ts";
import type { KvBatch } from "./kv_batch.ts";
import { StorageError } from "./storage_error.ts";
import { writeFailed } from "./write_failed.ts";
import { checkOpen } from "./store_refusals.ts";

type Task = () => Promise<void>;

/** Runs the commits to one KV in turn. */
export class CommitQueue {
  readonly #kv: Kv;
  readonly #fence: Deno.KvKey;
  readonly #committed: (stamp: string) => void;
  #stamp: string | null;
  readonly #urgent: Task[] = [];
  readonly #slow: Task[] = [];
  #running: Promise<void> | undefined;
  #failure: StorageError | undefined;
  #closed = false;

  /**
   * `stamp` is the versionstamp of the key `fence`, which each change here updates. `committed` is
   * called with the new versionstamp.
   */
  constructor(
    kv: Kv,
    fence: Deno.KvKey,
    stamp: string | null,
    committed: (stamp: string) => void = () => {},
  ) {
    this.#kv = kv;
    this.#fence = fence;
    this.#stamp = stamp;
    this.#committed = committed;
  }

  /** Runs `work` when its turn comes; it may commit. Rejects at once if the store has failed. */
  run<T>(kind: "urgent" | "slow", work: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#closed) checkOpen(true);
      const task = async (): Promise<void> => {
        try {
          if (this.#failure) throw this.#failure;
          resolve(await work());
        } catch (error) {
          reject(error);
        }
      };
      (kind === "urgent" ? this.#urgent : this.#slow).push(task);
      this.#running ??= this.#pump();
    });
  }

  /** Commits writes. Only for the work whose turn it is. */
  async commit({ writes }: KvBatch): Promise<void> {
    let atomic = this.#kv.atomic().check({
      key: this.#fence,
      versionstamp: this.#stamp,
    });
    let fenced = false;
    for (const { key, value } of writes) {
      atomic = value === undefined
        ? atomic.delete(key)
        : atomic.set(key, value);
      fenced ||= key === this.#fence;
    }
    try {
      const result = await atomic.commit();
      if (!result.ok) throw fencedOff();
      if (fenced) {
        this.#stamp = result.versionstamp;
        this.#committed(result.versionstamp);
      }
    } catch (error) {
      throw this.#failure = error instanceof StorageError
        ? error
        : writeFailed("the store", error);
    }
  }

  /** Resolves when no work waits. */
  async idle(): Promise<void> {
    await this.#running;
  }

  /** Refuses new work. Resolves when the accepted work is done. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.#running;
  }

  async #pump(): Promise<void> {
    let slowNext = false;
    for (;;) {
      const task = (slowNext ? this.#slow.shift() : this.#urgent.shift()) ??
        this.#urgent.shift() ?? this.#slow.shift();
      if (task === undefined) break;
      slowNext = !slowNext;
      await task();
    }
    this.#running = undefined;
  }
}

function fencedOff(): StorageError {
  return new StorageError(
    "fenced",
    "Cannot write to the store: another process has written to it, so this one stops",
  );
}
