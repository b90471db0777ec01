// Pure: no I/O, no clock, no randomness.
/**
 * Counts the records and bytes in flight, for each source and for all together, against their limits. This bounds the
 * memory of the router. A source that is stuck leaves room for the others, as one source can use at most as much as
 * is free beside it.
 */
import type { BackpressureLevel } from "../../../../proto/messages/source.ts";
import { invariant } from "../../../base/invariant.ts";
import {
  creditRecordsMin,
  pressureHysteresis,
  pressureThresholds,
  readerReserve,
} from "../../limits.ts";
import { readerSuffix } from "../../pipeline/buffer_stages.ts";

/** The value of BackpressureLevel at which sources pause. The enum itself belongs to the wire contract. */
const critical: BackpressureLevel = 4;

export interface BudgetLimits {
  /** Unsettled records of all sources. */
  readonly recordsMax: number;
  /** Bytes of these records, and of the records that transforms made of them. */
  readonly bytesMax: number;
  /** The same limits for one source. */
  readonly sourceRecordsMax: number;
  readonly sourceBytesMax: number;
}

/** What one source has in flight. Only Budget changes it. */
export class SourceAccount {
  readonly sourceId: string;
  /**
   * True for the reader of a durable buffer, which may use a reserve above the limits for all. Sources that wait for a
   * full buffer can hold all other room, and only the reader can end their wait.
   */
  readonly hasReserve: boolean;
  /** Unsettled records. */
  records = 0;
  /** Bytes of batches that the router still needs. */
  bytes = 0;

  constructor(sourceId: string) {
    this.sourceId = sourceId;
    this.hasReserve = sourceId.endsWith(readerSuffix);
  }
}

/** What all sources have in flight. */
export class Budget {
  readonly bounds: BudgetLimits;
  records = 0;
  bytes = 0;
  /** The part of `bytes` that transforms and lookups made. */
  derivedBytes = 0;
  /** Bytes of batches that wait for room. */
  waitingBytes = 0;
  /** Records that sources have credit for but have not sent. */
  promisedRecords = 0;

  constructor(bounds: BudgetLimits) {
    this.bounds = bounds;
  }

  /** Number of records that the router can accept from a source now. */
  recordRoom(account: SourceAccount): number {
    return Math.max(0, this.#recordsMax(account) - account.records);
  }

  /** Number of bytes that the router can accept from a source now. */
  byteRoom(account: SourceAccount): number {
    return Math.max(0, this.#bytesMax(account) - account.bytes);
  }

  /**
   * True if the router can accept a batch of this size now. A source with nothing in flight may exceed its own limit,
   * but not the limit for all. Otherwise a source with large batches could never send one.
   */
  fits(account: SourceAccount, bytes: number): boolean {
    if (bytes <= this.byteRoom(account)) return true;
    return account.records === 0 && account.bytes === 0 &&
      bytes <= limitFor(account, this.bounds.bytesMax) - this.bytes;
  }

  /**
   * Number of records of one batch that the router can accept now. As with bytes, a source with nothing in flight may
   * exceed its own limit.
   */
  recordsNow(account: SourceAccount): number {
    return account.records === 0
      ? Math.max(0, limitFor(account, this.bounds.recordsMax) - this.records)
      : this.recordRoom(account);
  }

  /**
   * Number of records that a source can have credit for. `own` is its present credit. The source gets half of the
   * free room that no other source has credit for, so that the next source gets some too. A small minimum is always
   * granted, as idle streams could otherwise block a busy one. If there is no room for these records, they wait.
   */
  creditRoom(account: SourceAccount | undefined, own: number): number {
    const { recordsMax, sourceRecordsMax } = this.bounds;
    const free = recordsMax - this.records - (this.promisedRecords - own);
    const min = Math.ceil(Math.min(creditRecordsMin, recordsMax / 1_000));
    const room = account ? this.recordRoom(account) : sourceRecordsMax;
    return Math.min(room, Math.max(Math.floor(free / 2), min));
  }

  /** True if the router can read another batch from any source. */
  get mayRead(): boolean {
    return this.bytes + this.waitingBytes < this.bounds.bytesMax;
  }

  /** The used part of a source's limit, for records or bytes, whichever is higher. */
  fraction(account: SourceAccount): number {
    return Math.max(
      fractionOf(account.records, this.#recordsMax(account)),
      fractionOf(account.bytes, this.#bytesMax(account)),
    );
  }

  addRecords(account: SourceAccount, records: number): void {
    account.records += records;
    this.records += records;
  }

  removeRecords(account: SourceAccount, records: number): void {
    account.records -= records;
    this.records -= records;
    invariant(
      account.records >= 0,
      "the number of records of a source is negative",
    );
  }

  addBytes(account: SourceAccount, bytes: number): void {
    account.bytes += bytes;
    this.bytes += bytes;
  }

  removeBytes(account: SourceAccount, bytes: number): void {
    account.bytes -= bytes;
    this.bytes -= bytes;
    invariant(
      account.bytes >= 0,
      "the number of bytes of a source is negative",
    );
  }

  addDerived(bytes: number): void {
    this.bytes += bytes;
    this.derivedBytes += bytes;
  }

  removeDerived(bytes: number): void {
    this.bytes -= bytes;
    this.derivedBytes -= bytes;
    invariant(this.derivedBytes >= 0, "the number of bytes is negative");
  }

  #recordsMax(account: SourceAccount): number {
    const { recordsMax, sourceRecordsMax } = this.bounds;
    const free = limitFor(account, recordsMax) -
      (this.records - account.records);
    return Math.min(sourceRecordsMax, Math.floor(free / 2));
  }

  #bytesMax(account: SourceAccount): number {
    const { bytesMax, sourceBytesMax } = this.bounds;
    const free = limitFor(account, bytesMax) - (this.bytes - account.bytes);
    return Math.min(sourceBytesMax, Math.floor(free / 2));
  }
}

function limitFor({ hasReserve }: SourceAccount, limit: number): number {
  return hasReserve ? Math.ceil(limit * (1 + readerReserve)) : limit;
}

function fractionOf(used: number, bound: number): number {
  return used === 0 ? 0 : bound <= 0 ? Infinity : used / bound;
}

/**
 * The backpressure level for the used part of a limit. Levels start at 60, 80, 90 and 95 %. A level ends a little
 * below its start, so that a source near a limit does not get two messages for each batch.
 */
export function pressureLevel(
  fraction: number,
  before: BackpressureLevel,
): BackpressureLevel {
  let level = levelAt(fraction);
  if (level < before) {
    level = Math.min(before, levelAt(fraction + pressureHysteresis));
  }
  return level;
}

/** True if a source at this level must stop sending. */
export function pauses(level: BackpressureLevel): boolean {
  return level === critical;
}

function levelAt(fraction: number): BackpressureLevel {
  let level = 0;
  while (
    level < pressureThresholds.length && fraction >= pressureThresholds[level]!
  ) level++;
  return level;
}
