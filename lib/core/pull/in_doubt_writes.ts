/** The watches of one ownership, and the doubts that the cluster stores for them. */
import type { Clock } from "../../base/clock.ts";
import { isAlone, type Lease } from "../cluster/consensus/node_lease.ts";
import type { ReplicatedState } from "../cluster/consensus/replicated_state.ts";
import { Fence, type FenceOwner } from "../flow/acks/fence.ts";
import { Watch, type WatchRoom, type Writer } from "../flow/acks/watch.ts";
import type { Repairer } from "../flow/admission/repairer.ts";
import {
  type AssignmentRecord,
  doubtIn,
  type InDoubtWrite,
  isOfLease,
  type Position,
  withDoubt,
  withoutLease,
} from "./assignment_record.ts";
import type { Assignment } from "./stored_assignment.ts";

/** The first records of a new owner whose keys can have been in flight at the old one. Later keys are not watched. */
const suspectRecordsMax = 250_000;
/** The keys in doubt that a router stores for the next owner of a partition, as JSON. With more, that one reads again. */
const storedSuspectsBytesMax = 32 * 1024;

export interface InDoubtWritesParts {
  readonly replicated: ReplicatedState;
  readonly clock: Clock;
  readonly repairer: Pick<Repairer, keyof Repairer>;
  readonly room: WatchRoom;
  /** The stored cursor, as this router knows it. */
  readonly positionOf: (assignment: Assignment) => Position;
  /** True if a second read can give a newer record of a key in place of the first one. */
  readonly readsLatest: (assignment: Assignment) => boolean;
}

/** Stores what `change` makes of the assignment's record. False if that has failed. */
export type StoreChange = (
  change: (record: AssignmentRecord) => AssignmentRecord,
) => Promise<boolean>;

/** Calls of this ownership that their targets can still apply. */
interface OwnCalls {
  readonly watch: Watch;
  readonly from: Position;
  readonly sinceMs: number;
  waitMs: number;
}

export class InDoubtWrites {
  readonly fence: Fence;
  /** Set during a reread, whose records are before the stored cursor. */
  rereadFrom: Position | undefined;
  readonly #assignment: Assignment;
  readonly #parts: InDoubtWritesParts;
  #own: readonly OwnCalls[] = [];
  /** True if an attempt to release the assignment has found this lease in its record. */
  #wasNamed = false;

  constructor(
    assignment: Assignment,
    lease: Lease,
    parts: InDoubtWritesParts,
    ownership: Omit<FenceOwner, "watchFor">,
  ) {
    this.#assignment = assignment;
    this.#parts = parts;
    const watchFor = (waitMs: number) => this.#watchFor(waitMs);
    this.fence = new Fence(lease, { ...ownership, watchFor });
  }

  /** True if a call of this ownership can still arrive late. */
  get hasOwn(): boolean {
    return this.#own.length > 0;
  }

  get isUnstored(): boolean {
    return this.#settled.some(({ isUnstored }) => isUnstored);
  }

  get hasMemory(): boolean {
    return this.#settled.some(({ hasGivenUp }) => !hasGivenUp);
  }

  get writers(): readonly Writer[] {
    return this.#parts.repairer.writersOf(this.#assignment.sourceId);
  }

  get #settled(): Watch[] {
    return [...this.fence.watches].filter(({ hasSettled }) => hasSettled);
  }

  /** The doubt about a holder that has lost its lease. Nothing is known about its calls. */
  ofLostHolder(): Pick<InDoubtWrite, "from" | "waitMs"> {
    const waits = this.writers.map(({ waitMs }) => waitMs);
    const waitMs = waits.length > 0 ? Math.max(...waits) : undefined;
    return { from: this.#parts.positionOf(this.#assignment), waitMs };
  }

  /** The records of a fresh doubt come again, as the first ones of this ownership. Another doubt can name its keys. */
  watchFresh(record: AssignmentRecord | undefined): void {
    for (const doubt of record?.doubts ?? []) {
      const { leaseId, isFresh, suspects } = doubt;
      if (!isFresh && !suspects) continue;
      const watch = new Watch(leaseId, this.#parts.room, {
        // The last owner may not have come to all records of a lost one.
        firstRecords: isFresh || isOfLease(doubt) ? suspectRecordsMax : 0,
        mayBeNewer: this.#parts.readsLatest(this.#assignment),
      });
      for (const [name, { keyParts, keys }] of Object.entries(suspects ?? {})) {
        const writer = this.writers.find((writer) => writer.name === name);
        if (writer?.keyParts.join() !== keyParts.join()) watch.giveUp();
        else watch.resume(writer, keys);
      }
      this.fence.watches.add(watch);
    }
  }

  /** Lets the acks go on when the cluster knows of the watches. */
  async store(store: StoreChange): Promise<boolean> {
    let stored: (readonly [Watch, number])[] = [];
    const isDone = await store((record) => {
      stored = this.#settled.map((watch) => [watch, watch.revision]);
      return this.#holds(record) ? this.#withWatches(record, false) : record;
    });
    if (!isDone) return false;
    for (const [watch, revision] of stored) watch.storedRevision = revision;
    this.fence.watchesChanged();
    return true;
  }

  /** The record after all calls of the ownership have ended. */
  released(record: AssignmentRecord): AssignmentRecord {
    const { id } = this.fence.lease, lost = doubtIn(record, id);
    const wasNamed = this.#wasNamed;
    this.#wasNamed ||= record.holder === id || lost !== undefined;
    if (this.#holds(record)) {
      return withoutLease(
        this.#withSuspects(this.#withWatches(record, true)),
        id,
      );
    }
    if (!this.hasOwn) return withoutLease(record, id);
    // An earlier attempt has succeeded without an answer.
    if (wasNamed && !lost) return record;
    // If the cluster has forgotten the lease, no cursor is known to be early enough.
    const { epoch } = this.#own[0]!.from;
    return withDoubt(record, {
      ...lost ?? { leaseId: id, from: { epoch } },
      waitMs: Math.max(...this.#own.map(({ waitMs }) => waitMs)),
      stages: [...new Set(this.#own.flatMap(({ watch }) => stagesOf(watch)))],
    });
  }

  /** Ends the watches whose doubts the cluster no longer has. */
  endClosed(record: AssignmentRecord | undefined): void {
    for (const watch of this.fence.watches) {
      const isNew = watch.isUnstored && this.#callsOf(watch);
      if (isNew || doubtIn(record, watch.id)?.waitMs !== undefined) continue;
      watch.forget();
      this.fence.watches.delete(watch);
      this.#own = this.#own.filter((calls) => calls.watch !== watch);
      this.fence.watchesChanged();
    }
  }

  /** Frees the memory of all watches. */
  forget(): void {
    for (const watch of this.fence.watches) watch.forget();
  }

  /**
   * A call joins the latest watch for one wait, unless its records are before the place of that watch. Under constant
   * faults, a watch without that limit would never be due.
   */
  #watchFor(waitMs: number): Watch {
    const { clock, room, positionOf } = this.#parts,
      nowMs = clock.monotonicMs();
    const last = this.#own.at(-1);
    if (
      last && (this.rereadFrom ?? last.from) === last.from &&
      (!last.watch.hasSettled || nowMs - last.sinceMs < last.waitMs)
    ) {
      last.waitMs = Math.max(last.waitMs, waitMs);
      return last.watch;
    }
    const watch = new Watch(`calls/${crypto.randomUUID()}`, room);
    const from = this.rereadFrom ?? positionOf(this.#assignment);
    this.#own = [...this.#own, { watch, from, sinceMs: nowMs, waitMs }];
    this.fence.watches.add(watch);
    return watch;
  }

  #withWatches(record: AssignmentRecord, isRelease: boolean): AssignmentRecord {
    for (const watch of this.fence.watches) {
      const { id: leaseId, hasSettled, revision } = watch;
      if (!watch.isUnstored || !hasSettled && !isRelease) continue;
      const own = this.#callsOf(watch), isFresh = !hasSettled;
      // A call with an answer has arrived, and no other router has written yet.
      if (own?.waitMs === 0) continue;
      const stages = stagesOf(watch);
      const doubt = own
        ? { leaseId, from: own.from, waitMs: own.waitMs, stages, revision }
        : doubtIn(record, leaseId);
      if (!doubt || isFresh && !own) continue;
      record = withDoubt(record, { ...doubt, isFresh, suspects: undefined });
    }
    return record;
  }

  #withSuspects(record: AssignmentRecord): AssignmentRecord {
    for (const watch of this.#settled) {
      const doubt = doubtIn(record, watch.id);
      if (doubt?.waitMs === undefined || watch.mayNeedRepair) continue;
      const suspects = Object.fromEntries(watch.written.map((
        { writer: { name, keyParts }, suspects },
      ) => [name, { keyParts, keys: [...suspects.keys()] }]));
      const { length } = new TextEncoder().encode(JSON.stringify(suspects));
      if (length > storedSuspectsBytesMax) continue;
      record = withDoubt(record, { ...doubt, suspects });
    }
    return record;
  }

  #callsOf(watch: Watch): OwnCalls | undefined {
    return this.#own.find((calls) => calls.watch === watch);
  }

  #holds({ holder }: AssignmentRecord): boolean {
    return holder === this.fence.lease.id || isAlone(this.#parts.replicated);
  }
}

export function stagesOf({ written }: Watch): string[] {
  return written.map(({ writer }) => writer.name);
}
