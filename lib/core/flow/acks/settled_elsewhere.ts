// Pure: no I/O, no clock, no randomness.
/** Finds the records in flight that another router has settled, as after their producer has moved there. */
import type { InboundBatch } from "./inbound_batch.ts";
import type { PartitionWindow } from "./partition_window.ts";

/** The records in flight, by slot. */
export interface TrackedRecords {
  /** Each slot is lower. */
  readonly slotsEnd: number;
  windowOf(slot: number): PartitionWindow | undefined;
  originOf(
    slot: number,
  ): { readonly batch: InboundBatch; readonly place: number };
  /** True if a source waits for the ack of the record or a copy of it. */
  isAwaited(slot: number): boolean;
}

export class SettledElsewhere {
  readonly #records: TrackedRecords;
  /** Offsets that other routers committed while earlier records were in flight here. */
  readonly #offsets: Map<PartitionWindow, bigint> = new Map();

  constructor(records: TrackedRecords) {
    this.#records = records;
  }

  /** Notes that another router committed this offset. Records up to it may be in flight here. */
  committed(window: PartitionWindow, offset: bigint): void {
    if (!window.inFlight().next().done) this.#offsets.set(window, offset);
  }

  /**
   * Slots of records that another router has settled and whose acks no source here waits for. If a source waits for
   * an ack, it may not have sent the record to the other router. This checks every record in flight, but only after
   * another router has committed a later offset.
   */
  slots(): ReadonlySet<number> {
    const records = this.#records, slots = new Set<number>();
    if (this.#offsets.size === 0) return slots;
    const windows = new Set<PartitionWindow>();
    for (let slot = 1; slot < records.slotsEnd; slot++) {
      const window = records.windowOf(slot);
      const offset = window && this.#offsets.get(window);
      if (offset === undefined) continue;
      const { batch, place } = records.originOf(slot);
      if (batch.ids.sequence(place) > offset) continue;
      windows.add(window!);
      if (!records.isAwaited(slot)) slots.add(slot);
    }
    for (const window of this.#offsets.keys()) {
      if (!windows.has(window)) this.#offsets.delete(window);
    }
    return slots;
  }
}
