// Pure: no I/O, no clock, no randomness.
/**
 * Counts the records and bytes in flight, for each source and for all together, against their limits. This bounds the
 * memory of the router. A source may use half of the room that the others leave. Halving soon reaches nothing, so a
 * reserve above the total gives each source a floor. With a total of 64 MiB, and as large a reserve:
 *
 *   A lone source may take 32 MiB. Its sink goes down, and so do four more. They hold 62 MiB.
 *   The next source may take 1 MiB, which is half of the rest.
 *   Beside 90 MiB of stuck sources, 38 MiB are free with the reserve. A source may take 1/128 of that, 304 KiB.
 *   If it has nothing in flight, it may send one larger batch, up to a quarter of the 38 MiB.
 */
import type { BackpressureLevel } from "../../../../proto/messages/source.ts";
import { invariant } from "../../../base/invariant.ts";
import { floorShare, loneBatchShare } from "../../../base/memory_bounds.ts";
import { readerSuffix } from "../../topology/buffer_stages.ts";

/** Together, the readers of durable buffers may exceed the limits for all sources by this share. */
export const readerReserve = 0.25;
/** The outputs of stages may exceed the share of their source by this part of it. */
const outputShare = 0.5;
/** The used part of the reserve at which the room counts as short. */
const shortReserveShare = 0.35;
/** The same for waiting batches, as a part of the total. At the total, new streams are not read. */
const shortWaitingShare = 0.75;
/** Parts of a source's limit at which the pressure level rises. */
const pressureThresholds: readonly number[] = [0.6, 0.8, 0.9, 0.95];
/** How far the use must fall below a level before it ends. */
const pressureHysteresis = 0.05;
/** Credit that a stream gets even if other streams have reserved the room. */
const creditRecordsMin = 500;

/** The value of BackpressureLevel at which sources pause. The enum itself belongs to the wire contract. */
const critical: BackpressureLevel = 4;

export interface BudgetLimits {
  /** Unsettled records of all sources. */
  readonly recordsMax: number;
  /** Bytes of these records, and of the records that transforms made of them. */
  readonly bytesMax: number;
  /** A larger record is rejected. At most `bytesMax`. */
  readonly recordBytesMax: number;
  /** Unsettled records of one source, and the bytes of its batches. */
  readonly sourceRecordsMax: number;
  readonly sourceBytesMax: number;
  /** Room above the limits for all, from which each source gets its floor. */
  readonly reserveRecords: number;
  readonly reserveBytes: number;
}

/** What one source has in flight. Only Budget changes it. */
export class SourceAccount {
  readonly sourceId: string;
  /**
   * True for the reader of a durable buffer, which may use room above that of all other sources. Sources that wait for
   * a full buffer can hold all of theirs, and only the reader can end their wait.
   */
  readonly isReader: boolean;
  /** Unsettled records. */
  records = 0;
  /** Bytes of batches that the router still needs. */
  bytes = 0;
  /** Bytes that stages have made of them: outputs, and dead letters that are not stored yet. */
  outputBytes = 0;
  /** Bytes of the outputs that open calls will bring. */
  expectedBytes = 0;
  /** Bytes of batches that wait for room. */
  waitingBytes = 0;

  constructor(sourceId: string) {
    this.sourceId = sourceId;
    this.isReader = sourceId.endsWith(readerSuffix);
  }

  get heldBytes(): number {
    return this.bytes + this.outputBytes;
  }

  get isIdle(): boolean {
    return this.records === 0 && this.heldBytes === 0;
  }
}

/** The limits of records, or those of bytes. */
class Room {
  readonly #total: number;
  readonly #reserve: number;

  constructor(total: number, reserve: number) {
    this.#total = total;
    this.#reserve = reserve;
  }

  /** What a source may have in flight, if the other sources have so much. */
  shareOf(account: SourceAccount, others: number): number {
    const free = this.#free(account, others);
    const floor = (free + this.#reserve) * floorShare;
    return Math.floor(Math.max(0, free / 2, floor));
  }

  /** The largest batch of a source that has nothing in flight. */
  loneBatchOf(account: SourceAccount, others: number): number {
    const free = this.#free(account, others);
    const share = account.isReader ? 1 : loneBatchShare;
    return Math.floor(Math.max(0, free, (free + this.#reserve) * share));
  }

  usedReserve(all: number): number {
    return fractionOf(Math.max(0, all - this.#total), this.#reserve);
  }

  /** Negative if the reserve is in use. */
  #free({ isReader }: SourceAccount, others: number): number {
    const more = isReader ? Math.ceil(this.#total * readerReserve) : 0;
    return this.#total + more - others;
  }
}

/** What all sources have in flight. Each count is the sum of the same count of all accounts. */
export class Budget {
  readonly bounds: BudgetLimits;
  records = 0;
  heldBytes = 0;
  expectedBytes = 0;
  waitingBytes = 0;
  /** Records that sources have credit for but have not sent. */
  promisedRecords = 0;
  readonly #recordRoom: Room;
  readonly #byteRoom: Room;

  constructor(bounds: BudgetLimits) {
    this.bounds = bounds;
    this.#recordRoom = new Room(bounds.recordsMax, bounds.reserveRecords);
    this.#byteRoom = new Room(bounds.bytesMax, bounds.reserveBytes);
  }

  /** Number of records that the router can accept from a source now. */
  recordRoom(account: SourceAccount): number {
    return Math.max(0, this.#recordsMax(account) - account.records);
  }

  /** Number of bytes that the router can accept from a source now. */
  byteRoom(account: SourceAccount): number {
    const own = this.bounds.sourceBytesMax - account.bytes;
    const shared = this.#byteShare(account) - account.heldBytes;
    return Math.max(0, Math.min(own, shared));
  }

  /**
   * Number of bytes that stages may still make of a source's records. A part of that room is for outputs alone.
   * Otherwise a source whose batches fill its share would wait for itself.
   */
  outputRoom(account: SourceAccount): number {
    const share = this.#byteShare(account);
    const batches = Math.min(account.bytes, share);
    return share * (1 + outputShare) - batches - account.outputBytes;
  }

  /** The floor of a source's share, in bytes. */
  get floorBytes(): number {
    const { bytesMax, reserveBytes } = this.bounds;
    const free = bytesMax + reserveBytes - this.heldBytes;
    return Math.max(0, Math.min(free, reserveBytes) * floorShare);
  }

  /**
   * True if the router can accept a batch of this size now. A source that holds little may exceed its share, and an
   * idle one its own limit too. Otherwise a source with large batches could never send one.
   */
  fits(account: SourceAccount, bytes: number): boolean {
    if (bytes <= this.byteRoom(account)) return true;
    const holdsLittle = account.heldBytes < this.floorBytes &&
      account.bytes + bytes <= this.bounds.sourceBytesMax;
    return (holdsLittle || account.isIdle) &&
      this.#fitsAlone(account, account.heldBytes + bytes);
  }

  /** Number of records of one batch that the router can accept now. As with bytes, an idle source may exceed its share. */
  recordsNow(account: SourceAccount): number {
    return account.records === 0
      ? this.#recordRoom.loneBatchOf(account, this.records)
      : this.recordRoom(account);
  }

  /** True if other sources leave no room for this batch, however many of the source's own records settle. */
  isCrowdedOut(
    account: SourceAccount,
    records: number,
    bytes: number,
  ): boolean {
    const others = this.records - account.records;
    return records > this.#recordRoom.loneBatchOf(account, others) ||
      !this.#fitsAlone(account, bytes);
  }

  /** True if only a part of the reserve, or of the room for waiting batches, is left for further sources. */
  get isShort(): boolean {
    const used = Math.max(
      this.#recordRoom.usedReserve(this.records),
      this.#byteRoom.usedReserve(this.heldBytes),
    );
    return used >= shortReserveShare ||
      this.waitingBytes >= this.bounds.bytesMax * shortWaitingShare;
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

  /** True if the router can read a batch that may have to wait. */
  get mayReadAhead(): boolean {
    return this.waitingBytes < this.bounds.bytesMax;
  }

  /** The used part of a source's limit, for records or bytes, whichever is higher. */
  fraction(account: SourceAccount): number {
    return Math.max(
      fractionOf(account.records, this.#recordsMax(account)),
      fractionOf(account.bytes, this.bounds.sourceBytesMax),
      fractionOf(account.heldBytes, this.#byteShare(account)),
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
    this.heldBytes += bytes;
  }

  removeBytes(account: SourceAccount, bytes: number): void {
    this.addBytes(account, -bytes);
    invariant(
      account.bytes >= 0,
      "the number of bytes of a source is negative",
    );
  }

  addOutputs(account: SourceAccount, bytes: number): void {
    account.outputBytes += bytes;
    this.heldBytes += bytes;
  }

  removeOutputs(account: SourceAccount, bytes: number): void {
    this.addOutputs(account, -bytes);
    invariant(account.outputBytes >= 0, "the outputs of a source are negative");
  }

  /** Negative numbers take away. */
  addExpected(account: SourceAccount, bytes: number): void {
    account.expectedBytes += bytes;
    this.expectedBytes += bytes;
  }

  /**
   * Negative numbers take away. Waiting batches have their own bound, and take no room from other batches. Otherwise
   * two large ones could wait for each other.
   */
  addWaiting(account: SourceAccount, bytes: number): void {
    account.waitingBytes += bytes;
    this.waitingBytes += bytes;
  }

  #fitsAlone(account: SourceAccount, bytes: number): boolean {
    const others = this.heldBytes - account.heldBytes;
    return bytes <= this.#byteRoom.loneBatchOf(account, others);
  }

  #recordsMax(account: SourceAccount): number {
    return Math.min(
      this.bounds.sourceRecordsMax,
      this.#recordRoom.shareOf(account, this.records - account.records),
    );
  }

  #byteShare(account: SourceAccount): number {
    const own = account.heldBytes + account.expectedBytes;
    const all = this.heldBytes + this.expectedBytes;
    return this.#byteRoom.shareOf(account, all - own);
  }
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
