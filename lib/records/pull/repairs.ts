/**
 * Acts on the doubts of a share when their waits are over. If this tenure has watched a doubt from its start, the
 * stages write the kept records once more. Otherwise they get the records from the source again. If the source cannot
 * go back, the router reports that.
 */
import type { Clock } from "../../base/clock.ts";
import { Code, hasCode, messageOf } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import type { Fence } from "../flow/acks/fence.ts";
import type { Repair } from "../flow/acks/inbound_batch.ts";
import type { Watch, Writer } from "../flow/acks/watch.ts";
import type { Flow } from "../flow/flow.ts";
import { isRepaired } from "../flow/pipelines/repair_routes.ts";
import { rereadPauseMs } from "../limits.ts";
import { DoubtTimes } from "./doubt_times.ts";
import type { Doubts, StoreChange } from "./doubts.ts";
import {
  type Doubt,
  isOfLease,
  type Place,
  repaired,
  rereadOf,
  type ShareRecord,
  withReread,
} from "./share_record.ts";
import type { Share } from "./stored_share.ts";

/** A read from an earlier cursor up to the stored one, which stays as it is. */
export interface Reread {
  readonly from: string;
  readonly repair: Repair;
  readonly fence: Fence;
  readonly signal: AbortSignal;
}

export interface RepairsParts {
  readonly clock: Clock;
  readonly intake: Pick<Flow, "writersOf" | "repair">;
  readonly placeOf: (share: Share) => Place;
  /** False if the operator wants only a report. */
  readonly mayRepair: boolean;
  /** Rejects with DataLoss if it cannot succeed later. */
  readonly reread: (share: Share, read: Reread) => Promise<void>;
  /** Says that these targets can have old values. A second report with the same id stores no second gap. */
  readonly report: (
    share: Share,
    id: string,
    writers: readonly Writer[],
  ) => Promise<void>;
}

interface RepairingTenure {
  readonly store: StoreChange;
  /** Runs `work` while no pull of the share reads. */
  withoutPulls<T>(work: () => Promise<T>): Promise<T>;
}

export class Repairs {
  readonly #share: Share;
  readonly #doubts: Doubts;
  readonly #parts: RepairsParts;
  readonly #tenure: RepairingTenure;
  readonly #times: DoubtTimes = new DoubtTimes();
  readonly #closing = new AbortController();
  /** Infinity during a repair. */
  #nextMs = -Infinity;

  constructor(
    share: Share,
    doubts: Doubts,
    parts: RepairsParts,
    tenure: RepairingTenure,
  ) {
    this.#share = share;
    this.#doubts = doubts;
    this.#parts = parts;
    this.#tenure = tenure;
  }

  /** Starts the repair that is due, unless one is running. */
  look(record: ShareRecord | undefined): void {
    const { clock } = this.#parts, nowMs = clock.monotonicMs();
    const { fence } = this.#doubts;
    const doubt = this.#times.due(record?.doubts ?? [], fence, nowMs);
    if (nowMs < this.#nextMs) return;
    this.#doubts.endClosed(record);
    if (doubt === undefined) return;
    this.#nextMs = Infinity;
    void this.#settle(doubt).catch((error) => {
      log.debug("Cannot repair records yet", {
        ...this.#fields,
        reason: messageOf(error),
      });
    }).then((isDone) => {
      this.#nextMs = clock.monotonicMs() + (isDone ? 0 : rereadPauseMs);
    });
  }

  /** Ends a reread. */
  close(): void {
    this.#closing.abort();
  }

  /** False if the doubt must be tried again. */
  async #settle(doubt: Doubt): Promise<boolean> {
    const watch = this.#doubts.fence.watches.values()
      .find(({ id, hasGivenUp }) => id === doubt.leaseId && !hasGivenUp);
    if (!watch && isOfLease(doubt) && doubt.from.cursor !== undefined) {
      return await this.#tenure.store((record) => withReread(record, doubt)) &&
        await this.#settle(rereadOf(doubt));
    }
    const repair = { stages: doubt.stages };
    const isDone = watch
      ? await this.#fromMemory(doubt, repair, watch)
      : await this.#fromSource(doubt, repair);
    return isDone &&
      await this.#tenure.store((record) => repaired(record, doubt));
  }

  async #fromMemory(
    { leaseId }: Doubt,
    repair: Repair,
    watch: Watch,
  ): Promise<boolean> {
    const { intake, mayRepair, report } = this.#parts;
    const stages = [...watch.stages.values()]
      .filter(({ writer, kept }) =>
        kept.size > 0 && isRepaired(repair, writer)
      );
    if (stages.length === 0) return true;
    if (!mayRepair) {
      await report(this.#share, leaseId, stages.map(({ writer }) => writer));
      return true;
    }
    const written = await Promise.all(stages.map((stage) => {
      log.info("Writing records again: an older write may have replaced them", {
        ...this.#fields,
        stage: stage.writer.name,
        records: stage.kept.size,
      });
      return intake.repair(this.#doubts.fence, stage);
    }));
    return written.every(Boolean);
  }

  async #fromSource(
    { leaseId, from }: Doubt,
    repair: Repair,
  ): Promise<boolean> {
    const { intake, placeOf, mayRepair, report } = this.#parts;
    const share = this.#share;
    // After a reset, the operator has chosen what the targets get.
    if (from.epoch !== placeOf(share).epoch) return true;
    const writers = intake.writersOf(share.sourceId)
      .filter((writer) => isRepaired(repair, writer));
    // A dedupe stage would drop the records.
    const stages = writers.filter(({ isBehindDedupe }) => !isBehindDedupe)
      .map(({ name }) => name);
    const isRead = mayRepair && stages.length > 0 &&
      await this.#reread(from, { stages });
    const left = writers.filter(({ name }) =>
      !isRead || !stages.includes(name)
    );
    if (left.length > 0) await report(share, leaseId, left);
    return true;
  }

  /** False if the source no longer has the records. */
  async #reread(place: Place, repair: Repair): Promise<boolean> {
    const { cursor: from } = place, { fence } = this.#doubts;
    const { signal } = this.#closing;
    if (from === undefined) return false;
    log.warn(
      "Reading records again: a write may have arrived after newer ones",
      { ...this.#fields, stages: repair.stages!.join() },
    );
    try {
      await this.#tenure.withoutPulls(() => {
        this.#doubts.rereadFrom = place;
        return this.#parts.reread(this.#share, { from, repair, fence, signal });
      });
      return true;
    } catch (error) {
      if (fence.isClosed || !hasCode(error, Code.DataLoss)) throw error;
      return false;
    } finally {
      this.#doubts.rereadFrom = undefined;
    }
  }

  get #fields(): { source: string; partition: number } {
    return { source: this.#share.sourceId, partition: this.#share.partition };
  }
}
