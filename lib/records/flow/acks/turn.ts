// Pure: no I/O, no clock, no randomness.
/**
 * The time in which one stream pushes to one partition. A turn tells the repeats of its own producer from the numbers
 * that others have used.
 *
 * For example, a producer is offered 11, and begins when another one has reached 40. Then `ownFrom` is 41. Each number
 * from 11 to 40 is delivered once more. If the producer sends 11 or 41 twice, the second record is a duplicate.
 */
import type { PartitionWindow } from "./partition_window.ts";
import { RefusedRecords } from "./refused_records.ts";

/** What is known when a stream begins to push to a partition. */
export interface TurnStart {
  readonly window: PartitionWindow;
  /** The same in all streams of a producer, until it goes back to an offered number. */
  readonly producer: string;
  readonly first: bigint;
  /** True if the producer numbers its records from an offer. */
  readonly isOffered: boolean;
  /** True if the producer has just followed an offer, so it cannot be sending records again. */
  readonly isNew: boolean;
  readonly hasKeys: boolean;
  /** True if the producer may have asked another process, and cannot say so. */
  readonly mayBeOffered: boolean;
  readonly replays: boolean;
  /** True if the producer gives its fresh events the next free numbers. */
  readonly findsNumbers: boolean;
}

/** What a turn needs of its stream. */
export interface TurnStream {
  readonly isClosed: boolean;
  /** Tells the producer why its numbers may have been used. */
  warn(reason: string): void;
}

/** Whose numbers a partition has. */
export interface Ownership {
  /** Numbers below this one were used before the producer began. */
  readonly ownFrom: bigint;
  /** True if the producer had the previous turn too. */
  readonly isReturning: boolean;
  readonly isOffered: boolean;
}

export class Turn {
  readonly stream: TurnStream;
  readonly start: TurnStart;
  /** All numbers that this process knew at the start are below this one. */
  readonly usedBelow: bigint;
  #ownership: Ownership;
  /** Numbers of other producers that this one has not delivered yet. */
  #foreign: RefusedRecords | undefined;

  /** `previous` is the last turn of the partition in this process. */
  constructor(stream: TurnStream, start: TurnStart, previous?: Turn) {
    const { window, producer, isOffered, isNew } = start;
    this.stream = stream;
    this.start = start;
    // After a reset, only the window of the previous turn knows the used numbers.
    const before = previous?.start.window.lastTaken ?? -1n;
    const { lastTaken } = window;
    this.usedBelow = (before > lastTaken ? before : lastTaken) + 1n;
    if (previous?.start.producer === producer && !isNew) {
      this.#ownership = { ...previous.#ownership, isReturning: true };
      this.#foreign = previous.#foreign;
    } else {
      const ownFrom = this.usedBelow;
      this.#ownership = { ownFrom, isReturning: false, isOffered };
      this.#foreign = this.#range();
    }
  }

  /** True if the producer has just begun, at an offered number that was used. */
  get isOvertaken(): boolean {
    return !this.#ownership.isReturning && this.#range() !== undefined;
  }

  /** The number with which the producer goes on, if it leaves no gaps. */
  get next(): bigint {
    const { window } = this.start;
    return (this.#foreign?.span ?? window.hold)?.first ?? window.lastTaken + 1n;
  }

  /** Applies the answer of the cluster, which also knows the turns in other processes. */
  learn(ownership: Ownership): void {
    const isKnown = ownership.isReturning && this.#ownership.isReturning &&
      ownership.ownFrom === this.#ownership.ownFrom;
    this.#ownership = ownership;
    if (!isKnown) this.#foreign = this.#range();
  }

  /** True if the number was not used when the producer began. */
  wasFree(sequence: bigint): boolean {
    return sequence >= this.#ownership.ownFrom;
  }

  /** True if the settled record with this number is of another producer. The caller must then deliver the new one. */
  takeForeign(sequence: bigint): boolean {
    if (this.#foreign?.take(sequence)) return true;
    const { isReturning, isOffered } = this.#ownership;
    // Another router has committed these numbers. Only a returning producer can have pushed them there.
    return isOffered && !isReturning && this.wasFree(sequence) &&
      sequence < this.start.window.ownFrom;
  }

  /** Notes that a record was rejected in flight. Its number is still that of the other producer. */
  giveBack(sequence: bigint): void {
    if (!this.wasFree(sequence)) this.#foreign?.add(sequence, true);
  }

  #range(): RefusedRecords | undefined {
    const { ownFrom, isOffered } = this.#ownership, { first } = this.start;
    if (!isOffered || first >= ownFrom) return undefined;
    return new RefusedRecords({ first, last: ownFrom - 1n });
  }
}
