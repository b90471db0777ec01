/**
 * The ownerships of the assignments that this router pulls, or has not released yet. An ownership without records and doubts
 * is at rest, and gets no look until something wakes it:
 *
 *   a call begins with its records, or a pull ends      the ownership itself
 *   its pipeline is edited, or its record is stored     `wake`
 *   the lease ends, or a router comes or goes           `look` finds that out, and wakes all
 */
import { onBeat } from "../../base/scheduler.ts";
import type { Lease } from "../cluster/consensus/node_lease.ts";
import { nodeLeaveMs } from "../cluster/limits.ts";
import { LeftAssignments } from "./left_assignments.ts";
import { type Assignment, assignmentKey } from "./stored_assignment.ts";
import { Ownership, type OwnershipParts } from "./ownership.ts";
import type { Phase } from "./ownership_step.ts";
import { OwnerChanges } from "./owner_changes.ts";

/** Time between two checks of all ownerships for repairs that are due. */
export const ownershipsLookMs = 200;
/** Time between two searches for assignments that name this router although it no longer uses them. */
const leftAssignmentsLookMs = 3_000;
/** Keys and records that a router keeps for repairs. With more, it reads the records from the source again. */
const watchedBytesMax = 64 * 1024 * 1024;

const takesPulls: ReadonlySet<Phase> = new Set([
  "waiting",
  "reading",
  "keeping",
]);

export interface OwnershipsParts extends
  Omit<
    OwnershipParts,
    "stopping" | "stopped" | "room" | "tookOver" | "wake"
  > {
  readonly lease: () => Lease | undefined;
  readonly dataDir?: string;
}

export class Ownerships {
  /** Assignments that this router has taken from one that had lost its lease. */
  takeovers = 0;
  readonly #parts: OwnershipsParts & OwnershipParts;
  /** By the key of their assignment. */
  readonly #latest: Map<string, Ownership> = new Map();
  readonly #unreleased: Set<Ownership> = new Set();
  readonly #awake: Set<Ownership> = new Set();
  readonly #ownerChanges: OwnerChanges;
  readonly #left: LeftAssignments;
  #leftLook:
    | { readonly atMs: number; readonly ending: AbortController }
    | undefined;
  readonly #stopping = new AbortController();
  readonly #stopped = new AbortController();
  #cancelLook: (() => void) | undefined;

  constructor(parts: OwnershipsParts) {
    this.#parts = {
      ...parts,
      room: { bytes: watchedBytesMax },
      tookOver: () => this.takeovers++,
      wake: (ownership) => void this.#awake.add(ownership),
      stopping: this.#stopping.signal,
      stopped: this.#stopped.signal,
    };
    this.#ownerChanges = new OwnerChanges(parts.replicated);
    this.#left = new LeftAssignments(parts.replicated, parts.dataDir);
  }

  /** Looks at the ownerships from now on. */
  start(): void {
    const timers = onBeat(this.#parts.scheduler);
    this.#cancelLook = timers.after(ownershipsLookMs, () => {
      this.look();
      this.#releaseLeft();
      this.start();
    });
  }

  /** The running ownership of an assignment, or a new one. The caller must add a pull to it at once. */
  of(assignment: Assignment, lease: Lease): Ownership {
    const key = assignmentKey(assignment), earlier = this.#latest.get(key);
    if (earlier && takesPulls.has(earlier.phase)) return earlier;
    const ownership = new Ownership(assignment, lease, this.#parts, earlier);
    this.#latest.set(key, ownership);
    this.#unreleased.add(ownership);
    this.#awake.add(ownership);
    void ownership.ended.then((isReleased) => {
      if (isReleased) this.#unreleased.delete(ownership);
      if (this.#latest.get(key) === ownership) this.#latest.delete(key);
    });
    return ownership;
  }

  look(): void {
    if (this.#ownerChanges.hasChanged(this.#parts.lease())) this.wakeAll();
    for (const ownership of this.#awake) {
      if (ownership.look()) this.#awake.delete(ownership);
    }
  }

  /** Does nothing unless `key` is that of an assignment with an ownership. */
  wake(key: string): void {
    const ownership = this.#latest.get(key);
    if (ownership) this.#awake.add(ownership);
  }

  wakeAll(): void {
    for (const ownership of this.#unreleased) this.#awake.add(ownership);
  }

  /** Stores the doubts under which records have settled. False if that has failed. */
  async storeDoubts(): Promise<boolean> {
    const unstored = this.#awake.values()
      .filter(({ fence, doubts }) => !fence.isClosed && doubts.isUnstored);
    const stored = await Promise.all(unstored.map((it) => it.storeDoubts()));
    return stored.every(Boolean);
  }

  /** The assignments whose ownerships are in one of these phases. */
  assignmentsIn(...phases: readonly ("keeping" | "draining")[]): Assignment[] {
    return [...this.#awake].filter(({ phase }) =>
      phases.some((it) => it === phase)
    )
      .map(({ assignment }) => assignment);
  }

  /** Closes all fences, and releases the assignments if the cluster answers in time. Idempotent. */
  async close(): Promise<void> {
    this.#cancelLook?.();
    this.#leftLook?.ending.abort();
    this.#stopping.abort();
    this.wakeAll();
    this.look();
    const { scheduler } = this.#parts;
    const cancel = scheduler.after(nodeLeaveMs, () => this.#stopped.abort());
    await Promise.all(this.#latest.values().map(({ ended }) => ended));
    cancel();
    const byLease = Map.groupBy(
      this.#unreleased,
      ({ fence }) => fence.lease.id,
    );
    this.#left.noteEnded(
      [...byLease].flatMap(([id, ownerships]) =>
        ownerships.some(({ doubts }) => doubts.hasOwn) ? [] : [id]
      ),
    );
  }

  /** A write that fails or hangs is made again at the next look. */
  #releaseLeft(): void {
    const atMs = this.#parts.clock.monotonicMs(), lease = this.#parts.lease();
    const last = this.#leftLook;
    if (!lease || last && atMs - last.atMs < leftAssignmentsLookMs) return;
    last?.ending.abort();
    const ending = new AbortController();
    this.#leftLook = { atMs, ending };
    this.#left.release(lease.id, (key) => this.#latest.has(key), ending.signal)
      .catch(() => {});
  }
}
