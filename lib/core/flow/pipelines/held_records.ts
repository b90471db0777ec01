/** The records that wait at the source stages of a version: for older versions, or for an edit. */
import { RecordState } from "../../../../proto/messages/trace.ts";
import type { Router } from "../../topology/route.ts";
import type { RecordBuffer, Records } from "../record_buffer.ts";
import type { Sighting } from "../traces/sighting.ts";
import { forEach } from "./each_record.ts";

export interface Held {
  readonly stage: number;
  readonly buffer: RecordBuffer;
  readonly records: Records;
}

export class HeldRecords {
  readonly #all: Held[] = [];

  get isEmpty(): boolean {
    return this.#all.length === 0;
  }

  add(held: Held): void {
    held.buffer.retain();
    this.#all.push(held);
  }

  countAt(stage: number): number {
    return this.#at(stage)
      .reduce((sum, { buffer, records }) => sum + buffer.countOf(records), 0);
  }

  slotsAt(stage: number): number[] {
    const slots: number[] = [];
    for (const { buffer, records } of this.#at(stage)) {
      forEach(buffer, records, (i) => slots.push(buffer.slots[i]!));
    }
    return slots;
  }

  *find(stage: number, slots: ReadonlySet<number>): Iterable<Sighting> {
    for (const held of this.#all) {
      const slot = held.stage === stage &&
        held.buffer.slotAmong(slots, held.records);
      if (slot) yield { slot, state: RecordState.Queued };
    }
  }

  /** By slot: the stages to which a source stage would send its records. */
  routesAt(
    stage: number,
    router: Router,
  ): ReadonlyMap<number, readonly number[]> {
    const routes = new Map<number, number[]>();
    for (const { buffer, records } of this.#at(stage)) {
      for (const to of router.route(stage, buffer.view, records).targets) {
        forEach(
          buffer,
          to.records,
          (i) => routes.getOrInsert(buffer.slots[i]!, []).push(to.stage),
        );
      }
    }
    return routes;
  }

  /** Removes all records, the oldest first. */
  take(each: (held: Held) => void): void {
    for (const held of this.#all.splice(0)) {
      each(held);
      held.buffer.release();
    }
  }

  #at(stage: number): Held[] {
    return this.#all.filter((held) => held.stage === stage);
  }
}
