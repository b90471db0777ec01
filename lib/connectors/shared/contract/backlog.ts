// Pure: no I/O, no clock, no randomness.
/**
 * Counts what a source with a port has received and the flow does not have yet. The counts are in shared memory,
 * so that one bound holds for all Workers, and the router reports them without a call.
 */
import { loneBatchShare } from "../../../base/memory_bounds.ts";

/** Bytes that a source with a port may hold, even if other sources have all the room. Above them, senders must try again. */
const backlogFreeBytes = 256 * 1024;
/** Single larger requests of idle sources may exceed the bound of all ports by this share. */
const backlogReserveShare = 0.5;

/** The part of a backlog that crosses to a Worker. Each array has bytes, then records. */
export interface BacklogCounts {
  readonly own: BigInt64Array;
  readonly all: BigInt64Array;
  /** The bound of all sources together. */
  readonly bytesMax: number;
}

/** The own counts of a source that has ended. They stay negative, whatever its thread still adds. */
const ended = -(2n ** 62n);

export function sharedCounts(): BigInt64Array {
  return new BigInt64Array(new SharedArrayBuffer(16));
}

export class Backlog {
  readonly counts: BacklogCounts;

  constructor(
    { own = sharedCounts(), all = sharedCounts(), bytesMax = Infinity }:
      Partial<BacklogCounts> = {},
  ) {
    this.counts = { own, all, bytesMax };
  }

  get bytes(): number {
    return Number(Atomics.load(this.counts.own, 0));
  }

  /**
   * True if a request of `bytes` may join the `held` bytes of this source. As in the flow, a source takes at most half
   * of what the others leave, so a stuck one leaves room. The last request may exceed that, or a large one would starve.
   * An idle source may take one request from a reserve above the bound.
   */
  fits(held: number, bytes: number): boolean {
    const { all, bytesMax } = this.counts;
    if (bytesMax === Infinity || held + bytes <= backlogFreeBytes) return true;
    const free = bytesMax - (Number(Atomics.load(all, 0)) - this.bytes);
    const reserve = bytesMax * backlogReserveShare;
    return 2 * held < free ||
      held === 0 && bytes <= (free + reserve) * loneBatchShare;
  }

  /** Negative numbers take away. */
  add(bytes: number, records = 0): void {
    this.#add(0, bytes);
    this.#add(1, records);
  }

  /** Takes the counts of this source out of the sum, also if its thread has crashed. Idempotent. */
  close(): void {
    const { own, all } = this.counts;
    for (const at of [0, 1]) {
      const left = Atomics.exchange(own, at, ended);
      if (left > 0n) Atomics.sub(all, at, left);
    }
  }

  #add(at: number, count: number): void {
    if (count === 0) return;
    const { own, all } = this.counts, more = BigInt(count);
    if (Atomics.add(own, at, more) >= 0n) Atomics.add(all, at, more);
  }
}

export function payloadBytes(
  records: readonly { readonly payload?: Uint8Array | undefined }[],
): number {
  return records.reduce((sum, { payload }) => sum + (payload?.length ?? 0), 0);
}
