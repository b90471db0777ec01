/**
 * The tenures of the assignments that this router pulls, or has not released yet. A tenure without records and doubts
 * is at rest, and gets no look until something wakes it:
 *
 *   a call begins with its records, or a pull ends      the tenure itself
 *   its pipeline is edited, or its record is stored     `wake`
 *   the lease ends, or a router comes or goes           `look` finds that out, and wakes all
 */
import { onBeat } from "../../base/scheduler.ts";
import type { Lease } from "../../metadata/consensus/node_lease.ts";
import { nodeLeaveMs } from "../../metadata/limits.ts";
import {
  leftAssignmentsLookMs,
  tenuresLookMs,
  watchedBytesMax,
} from "../limits.ts";
import { LeftAssignments } from "./left_assignments.ts";
import { type Assignment, assignmentKey } from "./stored_assignment.ts";
import { Tenure, type TenureParts } from "./tenure.ts";
import type { Phase } from "./tenure_step.ts";
import { OwnerChanges } from "./owner_changes.ts";

const takesPulls: ReadonlySet<Phase> = new Set([
  "waiting",
  "reading",
  "keeping",
]);

export interface TenuresParts
  extends
    Omit<TenureParts, "stopping" | "stopped" | "room" | "tookOver" | "wake"> {
  readonly lease: () => Lease | undefined;
  readonly dataDir?: string;
}

export class Tenures {
  /** Assignments that this router has taken from one that had lost its lease. */
  takeovers = 0;
  readonly #parts: TenuresParts & TenureParts;
  /** By the key of their assignment. */
  readonly #latest: Map<string, Tenure> = new Map();
  readonly #unreleased: Set<Tenure> = new Set();
  readonly #awake: Set<Tenure> = new Set();
  readonly #ownerChanges: OwnerChanges;
  readonly #left: LeftAssignments;
  #leftLook:
    | { readonly atMs: number; readonly ending: AbortController }
    | undefined;
  readonly #stopping = new AbortController();
  readonly #stopped = new AbortController();
  #cancelLook: (() => void) | undefined;

  constructor(parts: TenuresParts) {
    this.#parts = {
      ...parts,
      room: { bytes: watchedBytesMax },
      tookOver: () => this.takeovers++,
      wake: (tenure) => void this.#awake.add(tenure),
      stopping: this.#stopping.signal,
      stopped: this.#stopped.signal,
    };
    this.#ownerChanges = new OwnerChanges(parts.replicated);
    this.#left = new LeftAssignments(parts.replicated, parts.dataDir);
  }

  /** Looks at the tenures from now on. */
  start(): void {
    const timers = onBeat(this.#parts.scheduler);
    this.#cancelLook = timers.after(tenuresLookMs, () => {
      this.look();
      this.#releaseLeft();
      this.start();
    });
  }

  /** The running tenure of an assignment, or a new one. The caller must add a pull to it at once. */
  of(assignment: Assignment, lease: Lease): Tenure {
    const key = assignmentKey(assignment), earlier = this.#latest.get(key);
    if (earlier && takesPulls.has(earlier.phase)) return earlier;
    const tenure = new Tenure(assignment, lease, this.#parts, earlier);
    this.#latest.set(key, tenure);
    this.#unreleased.add(tenure);
    this.#awake.add(tenure);
    void tenure.ended.then((isReleased) => {
      if (isReleased) this.#unreleased.delete(tenure);
      if (this.#latest.get(key) === tenure) this.#latest.delete(key);
    });
    return tenure;
  }

  look(): void {
    if (this.#ownerChanges.hasChanged(this.#parts.lease())) this.wakeAll();
    for (const tenure of this.#awake) {
      if (tenure.look()) this.#awake.delete(tenure);
    }
  }

  /** Does nothing unless `key` is that of an assignment with a tenure. */
  wake(key: string): void {
    const tenure = this.#latest.get(key);
    if (tenure) this.#awake.add(tenure);
  }

  wakeAll(): void {
    for (const tenure of this.#unreleased) this.#awake.add(tenure);
  }

  /** Stores the doubts under which records have settled. False if that has failed. */
  async storeDoubts(): Promise<boolean> {
    const unstored = this.#awake.values()
      .filter(({ fence, doubts }) => !fence.isClosed && doubts.isUnstored);
    const stored = await Promise.all(unstored.map((it) => it.storeDoubts()));
    return stored.every(Boolean);
  }

  /** The assignments whose tenures are in one of these phases. */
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
      [...byLease].flatMap(([id, tenures]) =>
        tenures.some(({ doubts }) => doubts.hasOwn) ? [] : [id]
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
