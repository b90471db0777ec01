/**
 * The time in which this router holds one assignment of a source, under one lease. It claims the assignment when the earlier
 * holder has released it or has lost its lease. It releases the assignment when its calls have ended. `ownership_step.ts`
 * decides, and this file carries that out.
 */
import { messageOf } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import type { Scheduler } from "../../base/scheduler.ts";
import { isAlone, type Lease } from "../cluster/consensus/node_lease.ts";
import type { ReplicatedState } from "../cluster/consensus/replicated_state.ts";
import type { Fence } from "../flow/acks/fence.ts";
import type { Flow } from "../flow/front/flow.ts";
import { InDoubtWrites, type InDoubtWritesParts } from "./in_doubt_writes.ts";
import { Repairs, type RepairsParts } from "./repairs.ts";
import { type AssignmentRecord, claimed } from "./assignment_record.ts";
import type { SourcePull } from "./source_pull.ts";
import {
  type Assignment,
  assignmentKey,
  StoredAssignment,
} from "./stored_assignment.ts";
import {
  nextPhase,
  type OwnershipFacts,
  type OwnershipState,
  type Phase,
  workOf,
} from "./ownership_step.ts";

/** Time between two checks of an ownership that waits for the earlier holder, or for its own calls. */
const ownershipLookMs = 50;
/** Time for the cluster to store the holder of a partition. Then the router tries again. */
const ownershipWriteMs = 3_000;

export interface OwnershipParts extends InDoubtWritesParts, RepairsParts {
  readonly replicated: ReplicatedState;
  readonly scheduler: Scheduler;
  readonly intake: Pick<Flow, "withdraw">;
  readonly owns: (assignment: Assignment) => boolean;
  /** Called when the pulls of an assignment must start again. */
  readonly changed: (sourceId: string) => void;
  /** Called when an ownership may no longer be at rest. */
  readonly wake: (ownership: Ownership) => void;
  /** Called when an assignment is taken from a router that has lost its lease. */
  readonly tookOver: () => void;
  /** Aborts when the router stops, so that no ownership waits for records or calls. */
  readonly stopping: AbortSignal;
  /** Aborts when the router no longer waits for the cluster. */
  readonly stopped: AbortSignal;
}

type Pull = Pick<
  SourcePull,
  "ended" | "isEnding" | "isPaused" | "drain" | "close" | "storeTrail"
>;

export class Ownership {
  readonly assignment: Assignment;
  readonly doubts: InDoubtWrites;
  /** Resolves when a pull may read. */
  ready: Promise<void>;
  /** Resolves when no record is left, with false if the router has stopped before it could release the assignment. */
  readonly ended: Promise<boolean>;
  readonly #parts: OwnershipParts;
  readonly #stored: StoredAssignment;
  readonly #repairs: Repairs;
  readonly #pulls: Set<Pull> = new Set();
  readonly #ready = Promise.withResolvers<void>();
  readonly #ended = Promise.withResolvers<boolean>();
  #state: OwnershipState;
  #earlier: Ownership | undefined;
  /** The pulls whose records are withdrawn. */
  #closedPulls: readonly Pull[] = [];
  #isWriting = false;
  #isRereading = false;
  #hasRead = false;
  /** An ownership that has neither claimed nor read must not speak for its lease. */
  #isReleased = true;
  #cancelLook: (() => void) | undefined;

  /** `earlier` is the last ownership of the assignment on this router. */
  constructor(
    assignment: Assignment,
    lease: Lease,
    parts: OwnershipParts,
    earlier?: Ownership,
  ) {
    this.assignment = assignment;
    this.#parts = parts;
    this.#earlier = earlier;
    this.#state = { phase: "waiting", sinceMs: parts.clock.monotonicMs() };
    this.#stored = new StoredAssignment(
      parts.replicated,
      assignmentKey(assignment),
    );
    this.doubts = new InDoubtWrites(assignment, lease, parts, {
      acksWait: () => this.#lookIn(0),
      callBegan: () => this.wake(),
    });
    this.#repairs = new Repairs(assignment, this.doubts, parts, {
      store: (change) => this.#update(change),
      withoutPulls: (work) => this.#withoutPulls(work),
    });
    this.ready = this.#ready.promise;
    this.ended = this.#ended.promise;
    this.#lookIn(0);
  }

  get fence(): Fence {
    return this.doubts.fence;
  }

  get phase(): Phase {
    return this.#state.phase;
  }

  /** Asks for periodic looks, until the ownership is at rest again. */
  wake(): void {
    this.#parts.wake(this);
  }

  add(pull: Pull): void {
    this.#pulls.add(pull);
    void pull.ended.then(() => {
      this.#pulls.delete(pull);
      this.wake();
    });
  }

  /** Takes the steps that are due. Returns true if the ownership is at rest: time alone makes no further step due. */
  look(): boolean {
    let facts = this.#facts();
    for (
      let phase;
      (phase = nextPhase(this.#state, facts)) !== this.phase;
      facts = this.#facts()
    ) {
      const left = this.phase;
      this.#state = { phase, sinceMs: facts.nowMs };
      this.#enter(phase, left);
    }
    if (this.fence.isClosed && facts.hasRecords && !facts.isStopping) {
      this.#parts.intake.withdraw();
    }
    const work = this.#isWriting ? undefined : workOf(this.#state, facts);
    if (work === "claim") void this.#write(this.#claim());
    if (work === "store doubts") void this.#write(this.storeDoubts());
    if (work === "release") void this.#write(this.#release());
    if (work === "repair") this.#repairs.look(this.#stored.record);
    if (!["reading", "keeping", "ended"].includes(this.phase)) {
      this.#lookIn(ownershipLookMs);
    }
    return this.phase === "ended" ||
      this.phase === "reading" && work === "repair" && !facts.hasRecords &&
        !facts.hasOpenCalls && !this.#isRereading && !this.#hasDoubts;
  }

  /** False if the write has failed. */
  storeDoubts(): Promise<boolean> {
    return this.doubts.store((change) => this.#update(change));
  }

  get #hasDoubts(): boolean {
    const { doubts = [] } = this.#stored.record ?? {};
    return this.fence.watches.size > 0 ||
      doubts.some(({ waitMs }) => waitMs !== undefined);
  }

  #facts(): OwnershipFacts {
    const { replicated, clock, owns, stopping, stopped } = this.#parts;
    const { fence, doubts } = this, { record } = this.#stored;
    if (this.#earlier?.phase === "ended") this.#earlier = undefined;
    const holder = record ? this.#holderOf(record) : "never";
    return {
      nowMs: clock.monotonicMs(),
      holder,
      isAlone: isAlone(replicated),
      needsClaim: holder !== "me" &&
        (!isAlone(replicated) || doubts.writers.length > 0),
      isOwner: isAlone(replicated) || owns(this.assignment),
      hasEarlier: this.#earlier !== undefined,
      hasPulls: this.#pulls.size > 0 || this.#isRereading,
      isPulled: this.#pulls.values().some((it) => !it.isEnding && !it.isPaused),
      hasRecords: fence.records > 0,
      hasOpenCalls: fence.hasOpenCalls,
      isFenceClosed: fence.isClosed,
      isStopping: stopping.aborted,
      hasUnstoredDoubt: doubts.isUnstored,
      hasMemory: doubts.hasMemory,
      isReleased: this.#isReleased || stopped.aborted,
    };
  }

  #holderOf({ holder }: AssignmentRecord): OwnershipFacts["holder"] {
    if (holder === this.fence.lease.id) return "me";
    const isLive = this.#parts.replicated.state.nodes.list()
      .some((node) => node.registrationId === holder && !node.expired);
    return isLive ? "other" : "nobody";
  }

  #enter(phase: Phase, left: Phase): void {
    const { changed, stopping } = this.#parts, { fence } = this;
    if (phase === "reading" && left === "waiting") {
      this.#isReleased = false;
      this.#hasRead = true;
      this.doubts.watchFresh(this.#stored.record);
      this.#ready.resolve();
    } else if (phase === "draining") {
      void this.#drainPulls();
    } else if (phase === "withdrawing") {
      fence.close();
      this.#repairs.close();
      this.#closedPulls = [...this.#pulls];
      for (const pull of this.#pulls) void pull.close();
      changed(this.assignment.sourceId);
      if (fence.records === 0 || stopping.aborted) return;
      log.info(
        "Records withdrawn: this router no longer holds their partition",
        {
          ...this.#fields,
          records: fence.records,
        },
      );
    } else if (phase === "releasing") fence.giveUpCalls();
    else if (phase === "ended") {
      this.#cancelLook?.();
      if (this.#hasRead && !stopping.aborted) {
        this.#repairs.reportLeft(this.#stored.record);
      }
      this.doubts.forget();
      this.#ended.resolve(this.#isReleased);
    }
  }

  /** A write that has failed is tried again at the next periodic look. */
  async #write(writing: Promise<boolean>): Promise<void> {
    this.#isWriting = true;
    const isDone = await writing;
    this.#isWriting = false;
    if (isDone) this.#lookIn(0);
  }

  /** Changes nothing if another router was faster. */
  async #claim(): Promise<boolean> {
    let lost: string | undefined;
    this.#isReleased = false;
    const isDone = await this.#update((record) => {
      const isFree = this.#holderOf(record) === "nobody" &&
        !this.fence.isClosed;
      lost = isFree ? record.holder : undefined;
      return isFree
        ? claimed(record, this.fence.lease.id, this.doubts.ofLostHolder())
        : record;
    });
    if (!isDone || !lost || isAlone(this.#parts.replicated)) return isDone;
    this.#parts.tookOver();
    log.info(
      "Partition taken over from a router that lost its lease",
      this.#fields,
    );
    return true;
  }

  async #release(): Promise<boolean> {
    if (!this.#parts.stopping.aborted) {
      for (const pull of this.#closedPulls) await pull.storeTrail();
    }
    const isDone = await this.#update((record) => this.doubts.released(record));
    return this.#isReleased = isDone;
  }

  /** False if the write has failed, as it does while the cluster has no majority. */
  async #update(
    change: (record: AssignmentRecord) => AssignmentRecord,
  ): Promise<boolean> {
    const { scheduler, stopped } = this.#parts, late = new AbortController();
    const timeoutMs = this.#parts.replicated.timeoutMs(ownershipWriteMs);
    const cancel = scheduler.after(timeoutMs, () => late.abort());
    try {
      const signal = AbortSignal.any([late.signal, stopped]);
      await this.#stored.update(change, signal);
      return true;
    } catch (error) {
      log.debug("Cannot store the holder of a partition", {
        ...this.#fields,
        reason: messageOf(error),
      });
      return false;
    } finally {
      cancel();
    }
  }

  /** The pulls that start meanwhile wait for the end of `work`. */
  #withoutPulls<T>(work: () => Promise<T>): Promise<T> {
    this.#isRereading = true;
    const done = this.#drainPulls().then(work)
      .finally(() => this.#isRereading = false);
    this.ready = done.then(() => {}, () => {});
    return done;
  }

  #drainPulls(): Promise<unknown> {
    this.#parts.changed(this.assignment.sourceId);
    return Promise.all(Array.from(this.#pulls, (pull) => pull.drain()));
  }

  #lookIn(ms: number): void {
    if (this.phase === "ended") return;
    this.#cancelLook?.();
    this.#cancelLook = this.#parts.scheduler.after(ms, () => {
      if (!this.look()) this.wake();
    });
  }

  get #fields(): { source: string; partition: number } {
    return {
      source: this.assignment.sourceId,
      partition: this.assignment.partition,
    };
  }
}
