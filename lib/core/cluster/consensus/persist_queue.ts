/**
 * Queues data for the disk. All data that arrives during a write is joined into the next one,
 * because every commit costs one flush, whatever its size. Messages that depend on a write are kept
 * until it is durable.
 */
import { waitsForPersist } from "../raft/message.ts";
import type {
  Entry,
  HardState,
  Message,
  Ready,
  Snapshot,
} from "../raft/types.ts";

/** One write, and the messages that follow when it is durable. */
export interface Write {
  /** Number of the last job of the core in this write. */
  readonly job: number;
  /** False if a crash can lose the data without breaking a promise. */
  readonly needed: boolean;
  readonly hardState: HardState | undefined;
  readonly entries: readonly Entry[];
  readonly snapshot: Snapshot | undefined;
  /** Votes and acks that depend on this write. */
  readonly held: readonly Message[];
}

/** Stores the unchanged state again, to time the disk. It completes no job. */
export const probeWrite: Write = {
  job: 0,
  needed: true,
  hardState: undefined,
  entries: [],
  snapshot: undefined,
  held: [],
};

/** Jobs of the core that wait for the disk. */
export class PersistQueue {
  #jobs: Ready[] = [];
  /** A commit index that does not need its own write. The next write contains it. */
  #hardState: HardState | undefined;
  #idleTicks = 0;
  readonly #idleTicksMax: number;

  /**
   * After `idleTicksMax` ticks without a write, the commit index gets its own. Otherwise a node could not
   * tell after a crash that a restore of the others has undone its last change.
   */
  constructor(idleTicksMax: number = Infinity) {
    this.#idleTicksMax = idleTicksMax;
  }

  tick(): void {
    if (this.#hardState) this.#idleTicks++;
  }

  push(ready: Ready): void {
    this.#jobs.push(ready);
  }

  /** Joins all waiting jobs into one write. */
  take(): Write | undefined {
    const last = this.#jobs.at(-1);
    if (last === undefined) return undefined;
    let entries: Entry[] = [];
    let snapshot: Snapshot | undefined;
    let needed = this.#idleTicks >= this.#idleTicksMax;
    const held: Message[] = [];
    for (const ready of this.#jobs) {
      this.#hardState = ready.hardState ?? this.#hardState;
      needed ||= ready.mustSync || ready.snapshot !== undefined;
      if (ready.snapshot !== undefined) {
        snapshot = ready.snapshot;
        // The log starts behind the snapshot, so earlier entries are not written.
        entries = [];
      }
      replaceFrom(entries, ready.entries);
      for (const message of ready.messages) {
        if (waitsForPersist(message)) held.push(message);
      }
    }
    this.#jobs = [];
    const hardState = needed ? this.#hardState : undefined;
    if (needed) {
      this.#hardState = undefined;
      this.#idleTicks = 0;
    }
    return { job: last.job, needed, hardState, entries, snapshot, held };
  }
}

/** A later entry replaces all earlier ones from its index on. */
function replaceFrom(entries: Entry[], later: readonly Entry[]): void {
  const [first] = later;
  if (first === undefined) return;
  if (entries[0] !== undefined) {
    entries.length = Math.max(
      0,
      Math.min(entries.length, first.index - entries[0].index),
    );
  }
  for (const entry of later) entries.push(entry);
}
