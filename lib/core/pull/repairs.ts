/**
 * Acts on the doubts of an assignment when their waits are over. If this ownership has watched a doubt from its start, the
 * stages write the kept records once more. Otherwise they get the records from the source again. If the source cannot
 * go back, or the stage is gone, the router reports that.
 */
import type { Clock } from "../../base/clock.ts";
import { Code, hasCode, messageOf } from "../../base/errors.ts";
import { log, type LogFields } from "../../base/log.ts";
import type { Fence } from "../flow/acks/fence.ts";
import type { Repair } from "../flow/acks/inbound_batch.ts";
import type { Watch, Writer } from "../flow/acks/watch.ts";
import type { Repairer } from "../flow/admission/repairer.ts";
import { isRepaired } from "../flow/pipelines/repair_routes.ts";
import { DoubtTimes } from "./doubt_times.ts";
import {
  type InDoubtWrites,
  stagesOf,
  type StoreChange,
} from "./in_doubt_writes.ts";
import {
  type AssignmentRecord,
  type InDoubtWrite,
  isOfLease,
  type Position,
  repaired,
  rereadOf,
  withReread,
} from "./assignment_record.ts";
import type { Assignment } from "./stored_assignment.ts";

/** Pause after a repair that has failed. */
const rereadPauseMs = 5_000;

/** A read from an earlier cursor up to the stored one, which stays as it is. */
export interface Reread {
  readonly from: string;
  readonly repair: Repair;
  readonly fence: Fence;
  readonly signal: AbortSignal;
}

export interface RepairsParts {
  readonly clock: Clock;
  readonly repairer: Pick<Repairer, keyof Repairer>;
  readonly positionOf: (assignment: Assignment) => Position;
  /** False if the operator wants only a report. */
  readonly mayRepair: boolean;
  /** Rejects with DataLoss if it cannot succeed later. */
  readonly reread: (assignment: Assignment, read: Reread) => Promise<void>;
  /** Says that these targets can have old values. A second report with the same id stores no second gap. */
  readonly report: (
    assignment: Assignment,
    id: string,
    writers: readonly Writer[],
  ) => Promise<void>;
}

interface RepairingOwnership {
  readonly store: StoreChange;
  /** Runs `work` while no pull of the assignment reads. */
  withoutPulls<T>(work: () => Promise<T>): Promise<T>;
}

export class Repairs {
  readonly #assignment: Assignment;
  readonly #doubts: InDoubtWrites;
  readonly #parts: RepairsParts;
  readonly #ownership: RepairingOwnership;
  readonly #times: DoubtTimes = new DoubtTimes();
  readonly #closing = new AbortController();
  /** Infinity during a repair. */
  #nextMs = -Infinity;
  /** The names of the writers when the ownership first saw a doubt about all of them. */
  #writers: readonly string[] = [];

  constructor(
    assignment: Assignment,
    doubts: InDoubtWrites,
    parts: RepairsParts,
    ownership: RepairingOwnership,
  ) {
    this.#assignment = assignment;
    this.#doubts = doubts;
    this.#parts = parts;
    this.#ownership = ownership;
  }

  /** Starts the repair that is due, unless one is running. */
  look(record: AssignmentRecord | undefined): void {
    const { clock, repairer } = this.#parts, nowMs = clock.monotonicMs();
    const { fence } = this.#doubts;
    for (const watch of fence.watches) {
      // Under another name, the stage writes records that the watch does not see.
      const isGone = watch.written.some(({ writer }) =>
        repairer.isGone(writer)
      );
      if (isGone) watch.giveUp();
    }
    const doubt = this.#times.due(record?.doubts ?? [], fence, nowMs);
    if (!record?.doubts.some((it) => !it.stages && it.waitMs !== undefined)) {
      this.#writers = [];
    } else if (this.#writers.length === 0) {
      this.#writers = this.#doubts.writers.map(({ name }) => name);
    }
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

  /** Reports the doubts that the ownership leaves open, if their stages or their source are gone. No owner may follow. */
  reportLeft(record: AssignmentRecord | undefined): void {
    const { repairer } = this.#parts, { watches } = this.#doubts.fence;
    const isReplaced = repairer.isReplaced(this.#assignment.sourceId);
    const names = record?.doubts.flatMap(({ leaseId, waitMs, stages }) => {
      const watch = watches.values().find(({ id }) => id === leaseId);
      const isHarmless = watch?.mayNeedRepair === false && !isReplaced;
      if (waitMs === undefined || isHarmless) return [];
      return stages ?? (watch ? stagesOf(watch) : this.#writers);
    });
    this.#reportMissing([...new Set(names)]);
  }

  #reportMissing(names: readonly string[]): void {
    for (const name of this.#missing(names)) {
      warnOfLateWrite(name, this.#fields);
    }
  }

  #missing(names: readonly string[]): readonly string[] {
    return this.#parts.repairer.missing(this.#assignment.sourceId, names);
  }

  /** False if the doubt must be tried again. */
  async #settle(doubt: InDoubtWrite): Promise<boolean> {
    const watch = this.#doubts.fence.watches.values()
      .find(({ id, hasGivenUp }) => id === doubt.leaseId && !hasGivenUp);
    if (!watch && isOfLease(doubt) && doubt.from.cursor !== undefined) {
      return await this.#ownership.store((record) =>
        withReread(record, doubt)
      ) &&
        await this.#settle(rereadOf(doubt));
    }
    const repair = { stages: doubt.stages };
    const isDone = watch
      ? await this.#fromMemory(doubt, repair, watch)
      : await this.#fromSource(doubt, repair);
    return isDone &&
      await this.#ownership.store((record) => repaired(record, doubt));
  }

  async #fromMemory(
    { leaseId }: InDoubtWrite,
    repair: Repair,
    watch: Watch,
  ): Promise<boolean> {
    const { repairer, mayRepair, report } = this.#parts;
    const stages = watch.written
      .filter(({ writer, kept }) =>
        kept.size > 0 && isRepaired(repair, writer)
      );
    if (stages.length === 0) return true;
    this.#reportMissing(stages.map(({ writer }) => writer.name));
    if (!mayRepair) {
      await report(
        this.#assignment,
        leaseId,
        stages.map(({ writer }) => writer),
      );
      return true;
    }
    const written = await Promise.all(stages.map((stage) => {
      log.info("Writing records again: an older write may have replaced them", {
        ...this.#fields,
        stage: stage.writer.name,
        records: stage.kept.size,
      });
      return repairer.repair(this.#doubts.fence, stage);
    }));
    return written.every(Boolean);
  }

  async #fromSource(
    { leaseId, from }: InDoubtWrite,
    repair: Repair,
  ): Promise<boolean> {
    const { repairer, positionOf, mayRepair, report } = this.#parts;
    const assignment = this.#assignment;
    // After a reset, the operator has chosen what the targets get.
    if (from.epoch !== positionOf(assignment).epoch) return true;
    const writers = repairer.writersOf(assignment.sourceId)
      .filter((writer) => isRepaired(repair, writer));
    // A dedupe stage would drop the records.
    const stages = writers.filter(({ isBehindDedupe }) => !isBehindDedupe)
      .map(({ name }) => name);
    const isRead = mayRepair && stages.length > 0 &&
      await this.#reread(from, { stages });
    const left = writers.filter(({ name }) =>
      !isRead || !stages.includes(name)
    );
    if (left.length > 0) await report(assignment, leaseId, left);
    this.#reportMissing(repair.stages ?? this.#writers);
    return true;
  }

  /** False if the source no longer has the records. */
  async #reread(place: Position, repair: Repair): Promise<boolean> {
    const { cursor: from } = place, { fence } = this.#doubts;
    const { signal } = this.#closing;
    if (from === undefined) return false;
    log.warn(
      "Reading records again: a write may have arrived after newer ones",
      { ...this.#fields, stages: repair.stages!.join() },
    );
    try {
      await this.#ownership.withoutPulls(() => {
        this.#doubts.rereadFrom = place;
        return this.#parts.reread(this.#assignment, {
          from,
          repair,
          fence,
          signal,
        });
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
    return {
      source: this.#assignment.sourceId,
      partition: this.#assignment.partition,
    };
  }
}

/** `name` is `PIPELINE/STAGE`. */
export function warnOfLateWrite(name: string, fields: LogFields): void {
  const at = name.lastIndexOf("/");
  log.warn("A write may have arrived after newer ones", {
    pipeline: name.slice(0, at),
    stage: name.slice(at + 1),
    ...fields,
  });
}
