/**
 * The time in which this router holds one share of a source, under one lease. It claims the share when the earlier
 * holder has released it or has lost its lease. It releases the share when its records are settled or withdrawn, and
 * their calls have ended. A router without others stores no holder and withdraws nothing.
 */
import type { Clock } from "../../base/clock.ts";
import { messageOf } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import type { Scheduler } from "../../base/scheduler.ts";
import { isAlone, type Lease } from "../../metadata/consensus/node_lease.ts";
import type { ReplicatedState } from "../../metadata/consensus/replicated_state.ts";
import { Fence, type Writer } from "../flow/acks/fence.ts";
import type { Flow } from "../flow/flow.ts";
import {
  handoverMs,
  pullBeginMs,
  tenureLookMs,
  tenuresLookMs,
  tenureWriteMs,
  unansweredWriteMs,
} from "../limits.ts";
import { DoubtTimes } from "./doubt_times.ts";
import {
  claimed,
  type Doubt,
  type Place,
  reread,
  type ShareRecord,
  withDoubt,
  withLateWrite,
  withoutLease,
} from "./share_record.ts";
import type { SourcePull } from "./source_pull.ts";
import { type Share, shareKey, StoredShare } from "./stored_share.ts";

/** What the router does about writes that may have arrived late. */
export interface LateWrites {
  /** The stored cursor, as this router knows it. */
  placeOf(share: Share): Place;
  /** The time in which a target can still apply the write of a vanished holder. Undefined if that does no harm. */
  waitAfterLoss(share: Share): number | undefined;
  /** Sets the cursor back. No pull of the share runs. */
  rewind(share: Share, place: Place): Promise<void>;
  /**
   * Reports a late write that no reread mends. It is `seen` if a call was still open when the share moved. A second
   * report with the same id stores no second gap.
   */
  report(share: Share, id: string, write: "seen" | "possible"): Promise<void>;
}

export interface TenureParts {
  readonly replicated: ReplicatedState;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly intake: Pick<Flow, "withdraw">;
  readonly lateWrites: LateWrites;
  readonly owns: (share: Share) => boolean;
  /** Awaited between the claim of a share and its first read, when the previous holder has settled its records. */
  readonly beforeRead?:
    | ((sourceId: string) => Promise<void> | undefined)
    | undefined;
  /** Called when the pulls of a share must start again. */
  readonly changed: () => void;
  /** Aborts when the router stops, so that no tenure waits for records or calls. */
  readonly stopping: AbortSignal;
  /** Aborts when the router no longer waits for the cluster. */
  readonly stopped: AbortSignal;
}

/** The command level of the first release with fences. */
const fenceLevel = 4;

type Pull = Pick<SourcePull, "ended" | "drain" | "close">;

export class Tenure {
  readonly fence: Fence;
  /** Resolves when a pull may read. */
  ready: Promise<void>;
  /** Resolves when no record is left, with false if the router has stopped before it could release the share. */
  readonly ended: Promise<boolean>;
  isOver = false;
  readonly #share: Share;
  readonly #parts: TenureParts;
  readonly #stored: StoredShare;
  readonly #pulls: Set<Pull> = new Set();
  readonly #over = Promise.withResolvers<void>();
  /** True from the first attempt to claim the share, as an attempt can succeed without an answer. */
  #mayHold = false;
  /** True if an attempt to release the share has found this lease in its record. */
  #wasNamed = false;
  /** True while `ready` is pending. */
  #isBusy = false;
  readonly #doubts: DoubtTimes = new DoubtTimes(crypto.randomUUID());

  /** `earlier` is the last tenure of the share on this router. */
  constructor(
    share: Share,
    lease: Lease,
    parts: TenureParts,
    earlier?: Tenure,
  ) {
    this.#share = share;
    this.#parts = parts;
    this.#stored = new StoredShare(parts.replicated, shareKey(share));
    this.fence = new Fence(lease, (writer) => this.#overtaken(writer));
    this.ready = this.#busy(this.#begin(earlier?.ended));
    this.ended = this.#over.promise.then(() => this.#end());
  }

  add(pull: Pull): void {
    this.#pulls.add(pull);
    void pull.ended.then(() => this.#pulls.delete(pull));
  }

  /** Ends the tenure if it has lost its reason, and reads again if that is due. Called periodically. */
  look(): void {
    if (this.isOver) return;
    const { replicated, owns, stopping } = this.#parts;
    const alone = isAlone(replicated);
    const isUsed = this.#pulls.size > 0 || this.fence.records > 0;
    const isOwn = alone || owns(this.#share);
    if (!isUsed || !isOwn || this.fence.isClosed || stopping.aborted) {
      this.isOver = true;
      this.#restartPulls();
      return this.#over.resolve();
    }
    if (this.#isBusy) return;
    // The router was alone at the start.
    if (!alone && !this.#holds) return void this.#busy(this.#claim());
    if (this.#doubts.unstored) return void this.#busy(this.#storeOwnDoubt());
    const due = this.#dueDoubt();
    if (due === undefined) return;
    if (due.from.cursor === undefined) void this.#busy(this.#report(due));
    else this.ready = this.#busy(this.#reread(due));
  }

  get #holds(): boolean {
    return this.#stored.record?.holder === this.fence.lease.id;
  }

  async #busy(work: Promise<unknown>): Promise<void> {
    this.#isBusy = true;
    await work;
    this.#isBusy = false;
  }

  async #begin(earlier: Promise<unknown> | undefined): Promise<void> {
    const { replicated, scheduler, stopping } = this.#parts;
    await earlier;
    if (isAlone(replicated)) return;
    // A router that was alone until now must be the first to claim the shares that it pulls.
    if (!this.#stored.record) await pause(pullBeginMs, stopping, scheduler);
    while (!this.isOver && !this.#holds) {
      await this.#claim();
      if (!this.#holds) await this.#pause();
    }
    if (!this.isOver) await this.#parts.beforeRead?.(this.#share.sourceId);
  }

  /** Does nothing while another live router holds the share. */
  async #claim(): Promise<void> {
    const { replicated, lateWrites } = this.#parts, share = this.#share;
    const isHeld = (holder: string | undefined): boolean =>
      replicated.state.nodes.list().some(({ registrationId, expired }) =>
        registrationId === holder && !expired
      );
    if (isHeld(this.#stored.record?.holder) || this.fence.isClosed) return;
    this.#mayHold = true;
    let lost: string | undefined;
    const isDone = await this.#tried((signal) =>
      this.#stored.update((record) => {
        const keeps = isHeld(record.holder) || this.fence.isClosed;
        lost = keeps ? undefined : record.holder;
        return keeps ? record : claimed(record, this.fence.lease.id, {
          from: lateWrites.placeOf(share),
          waitMs: lateWrites.waitAfterLoss(share),
        });
      }, signal)
    );
    if (isDone && this.#holds) this.#warnOfUnfenced();
    if (!isDone || lost === undefined) return;
    log.info(
      "Partition taken over from a router that lost its lease",
      this.#fields,
    );
  }

  async #end(): Promise<boolean> {
    const { replicated, clock, intake, stopping } = this.#parts;
    const { fence } = this;
    // The next owner does not wait for a share that nobody holds.
    const wasAlone = !this.#mayHold && fence.records > 0;
    if (wasAlone && !isAlone(replicated)) await this.#claim();
    if (fence.records > 0 && !stopping.aborted) this.#warnOfUnfenced();
    const untilMs = clock.monotonicMs() + handoverMs;
    while (
      (this.#pulls.size > 0 || fence.records > 0) && !fence.isClosed &&
      clock.monotonicMs() < untilMs && !stopping.aborted
    ) await this.#pause();
    fence.close();
    for (const pull of this.#pulls) void pull.close();
    if (fence.records > 0 && !stopping.aborted) {
      log.info(
        "Records withdrawn: this router no longer holds their partition",
        {
          ...this.#fields,
          records: fence.records,
        },
      );
    }
    const withdrawWhile = async (holds: () => boolean): Promise<void> => {
      while (holds() && !stopping.aborted) {
        intake.withdraw();
        if (holds()) await this.#pause();
      }
    };
    await withdrawWhile(() => fence.hasOpenCalls);
    // A record can also wait behind those of other partitions. Only the next tenure here must wait for it.
    const released = this.#release();
    await withdrawWhile(() => fence.records > 0);
    return await released;
  }

  async #release(): Promise<boolean> {
    await this.ready;
    if (!this.#mayHold && !this.#holds) return true;
    const { stopped, scheduler } = this.#parts;
    while (!await this.#tried((signal) => this.#storeRelease(signal))) {
      await pause(tenuresLookMs, stopped, scheduler);
      if (stopped.aborted) return false;
    }
    return true;
  }

  async #storeRelease(signal: AbortSignal): Promise<void> {
    const { lateWrites, owns, stopping } = this.#parts, share = this.#share;
    const leaseId = this.fence.lease.id;
    await this.#stored.update(async (stored) => {
      const record = this.#withOwnDoubt(stored);
      const isLeftOut = this.#doubts.unstored && record === stored;
      const lateWrite = isLeftOut ? "unanswered" : this.fence.lateWrite;
      const waitMs = lateWrite === "unanswered" ? unansweredWriteMs : 0;
      // An attempt can succeed without an answer. A takeover would have left a doubt.
      const isNamed = record.holder === leaseId ||
        record.doubts.some((doubt) => doubt.leaseId === leaseId);
      if (this.#wasNamed && !isNamed) return record;
      this.#wasNamed = isNamed;
      // No other router has written yet if this one still holds the share.
      const isLate = record.holder === leaseId
        ? lateWrite === "unanswered" && (stopping.aborted || !owns(share))
        : lateWrite !== undefined;
      if (!isLate) return withoutLease(record, leaseId);
      const doubt = { leaseId, from: lateWrites.placeOf(share), waitMs };
      const next = withLateWrite(record, doubt);
      if (next) return next;
      await lateWrites.report(share, leaseId, "seen");
      return withoutLease(record, leaseId);
    }, signal);
  }

  /** A router without others reads again only for a sink that is known to overwrite, as repeats do no harm there. */
  #overtaken({ onlyAppends, overwrites, retry }: Writer): void {
    const { replicated, lateWrites, clock } = this.#parts;
    if (onlyAppends || isAlone(replicated) && !overwrites) return;
    this.#doubts.overtaken(
      lateWrites.placeOf(this.#share),
      Math.max(retry.attemptTimeoutMs, unansweredWriteMs),
      clock.monotonicMs(),
    );
    this.#parts.changed();
  }

  #storeOwnDoubt(): Promise<boolean> {
    return this.#tried(async (signal) => {
      await this.#stored.update((record) => this.#withOwnDoubt(record), signal);
      if (this.#holds || isAlone(this.#parts.replicated)) this.#doubts.stored();
    });
  }

  /** Adds nothing after a takeover, because the next holder may have set the cursor before the doubt's place. */
  #withOwnDoubt(record: ShareRecord): ShareRecord {
    const { unstored } = this.#doubts;
    const holds = record.holder === this.fence.lease.id ||
      isAlone(this.#parts.replicated);
    return unstored && holds ? withDoubt(record, unstored) : record;
  }

  /** The wait begins when the target takes records again. A target that hangs has not applied the late write either. */
  #dueDoubt(): Doubt | undefined {
    const { clock, lateWrites } = this.#parts;
    const isStuck = ({ cursor }: Place): boolean =>
      this.fence.records > 0 && cursor !== undefined &&
      lateWrites.placeOf(this.#share).cursor === cursor;
    const { doubts = [] } = this.#stored.record ?? {};
    return this.#doubts.due(doubts, isStuck, clock.monotonicMs());
  }

  async #reread(doubt: Doubt): Promise<void> {
    const { lateWrites, clock } = this.#parts;
    const ended = Array.from(this.#pulls, ({ ended }) => ended);
    this.#restartPulls();
    await Promise.all(ended);
    if (this.isOver || this.fence.isClosed) return;
    const change = (record: ShareRecord): ShareRecord => {
      const next = reread(record, doubt);
      // No router reports on an own doubt later.
      return this.#doubts.isOwn(doubt)
        ? withoutLease(next, doubt.leaseId)
        : next;
    };
    await this.#tried(async (signal) => {
      await lateWrites.rewind(this.#share, doubt.from);
      await this.#stored.update(change, signal);
      this.#doubts.done(doubt, clock.monotonicMs());
    });
    this.#doubts.wentBack(doubt.from);
  }

  #report(doubt: Doubt): Promise<boolean> {
    const { lateWrites, clock } = this.#parts, { leaseId } = doubt;
    return this.#tried(async (signal) => {
      await lateWrites.report(this.#share, leaseId, "possible");
      await this.#stored.update((each) => withoutLease(each, leaseId), signal);
      this.#doubts.done(doubt, clock.monotonicMs());
    });
  }

  /** A router of an earlier release stores no holder, so any share may come from it or go to it. */
  #warnOfUnfenced(): void {
    const { levelLowest } = this.#parts.replicated.metadata.levels;
    if (levelLowest >= fenceLevel) return;
    log.warn(
      "Partition moves beside a router of an earlier release: old records can arrive after newer ones",
      this.#fields,
    );
  }

  #restartPulls(): void {
    for (const pull of this.#pulls) void pull.drain();
    this.#parts.changed();
  }

  /** False if the write has failed, as it does while the cluster has no majority. */
  async #tried(
    write: (signal: AbortSignal) => Promise<void>,
  ): Promise<boolean> {
    const { scheduler, stopped } = this.#parts;
    const late = new AbortController();
    const cancel = scheduler.after(tenureWriteMs, () => late.abort());
    try {
      await write(AbortSignal.any([late.signal, stopped]));
      return true;
    } catch (error) {
      const reason = messageOf(error);
      log.debug("Cannot store the holder of a partition", {
        ...this.#fields,
        reason,
      });
      return false;
    } finally {
      cancel();
    }
  }

  #pause(): Promise<void> {
    return pause(tenureLookMs, this.#parts.stopping, this.#parts.scheduler);
  }

  get #fields(): { source: string; partition: number } {
    return { source: this.#share.sourceId, partition: this.#share.partition };
  }
}
