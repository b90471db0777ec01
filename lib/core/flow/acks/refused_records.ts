// Pure: no I/O, no clock, no randomness.
/**
 * The refused records of one partition that can be sent again. The committed offset stays below the first of them
 * until it is accepted, or until its source gives it up. There is no time limit.
 *
 * Consecutive sequence numbers form one range, so a long outage costs no more than a short one. If there are too many
 * ranges, the last two are joined. The joined range then includes numbers that were not refused. So a fingerprint of
 * the refused numbers shows when all of them were accepted. A count would be wrong if a copy of a settled record
 * arrives. After such a copy, the source must report that nothing is left.
 */
import { refusedRangesMax } from "../../limits.ts";

/** Sequence numbers from `first` to `last`, both included. */
export interface SequenceRange {
  readonly first: bigint;
  readonly last: bigint;
}

export class RefusedRecords {
  /** Sorted, with gaps between them. */
  #ranges: SequenceRange[] = [];
  /** Fingerprint of the refused records that have not arrived again. 0 if there are none. */
  #fingerprint = 0n;
  /** Numbers of settled records that new records can use again. They do not hold the offset back. */
  #reopened: RefusedRecords | undefined;

  /** `held` was committed by another router, or by this one before a restart. Some of its numbers may not exist. */
  constructor(held?: SequenceRange) {
    if (held) this.append(held, -1n);
  }

  /** True if there are no refused and no reopened records. */
  get isEmpty(): boolean {
    return this.#ranges.length === 0 && (this.#reopened?.isEmpty ?? true);
  }

  /** From the first refused record to the last. Undefined if there are none. */
  get span(): SequenceRange | undefined {
    const [first] = this.#ranges;
    const last = this.#ranges.at(-1);
    return first && last && { first: first.first, last: last.last };
  }

  /**
   * Adds a refused record. Returns true if its number was not in a range. `wasTaken` is true if the record is missing
   * from the fingerprint, even if its number is in a range.
   */
  add(sequence: bigint, wasTaken = false): boolean {
    const ranges = this.#ranges;
    const at = this.#find(sequence);
    const next = ranges[at];
    const isHeld = next !== undefined && next.first <= sequence;
    if (wasTaken || !isHeld) {
      this.#note(fingerprintOf({ first: sequence, last: sequence }));
    }
    if (isHeld) return false;
    const before = ranges[at - 1];
    const joinsBefore = before !== undefined && before.last + 1n === sequence;
    const joinsNext = next !== undefined && sequence + 1n === next.first;
    ranges.splice(
      joinsBefore ? at - 1 : at,
      Number(joinsBefore) + Number(joinsNext),
      {
        first: joinsBefore ? before.first : sequence,
        last: joinsNext ? next.last : sequence,
      },
    );
    this.#bound();
    return true;
  }

  /** Adds the hold of another router, above `known`. All lower refused records are here already. */
  append({ first, last }: SequenceRange, known: bigint): void {
    const held = { first: first > known ? first : known + 1n, last };
    this.#ranges.push(held);
    this.#note(fingerprintOf(held));
    this.#bound();
  }

  /** Allows one new record for each of these numbers, although settled records had them. */
  reopen(records: SequenceRange): void {
    this.#reopened = new RefusedRecords(records);
  }

  /** True if the number is in a range. A joined range also has numbers that were not refused. */
  has(sequence: bigint): boolean {
    return (this.#ranges[this.#find(sequence)]?.first ?? Infinity) <= sequence;
  }

  /** Ends `reopen` for one number. Returns true if the number was reopened. */
  close(sequence: bigint): boolean {
    return this.#reopened?.take(sequence) ?? false;
  }

  /** Removes a record that was accepted. Returns true if it had been refused. */
  take(sequence: bigint): boolean {
    // Numbers increase, so the remaining reopened numbers do not exist. Without them, later records are checked
    // faster.
    if (sequence > (this.#reopened?.span?.last ?? sequence)) {
      this.#reopened = undefined;
    }
    const isReopened = this.#reopened?.take(sequence) ?? false;
    const at = this.#find(sequence);
    const range = this.#ranges[at];
    if (range === undefined || range.first > sequence) return isReopened;
    this.#cut(at, at + 1, { first: sequence, last: sequence });
    return true;
  }

  /** Removes records that the source will not send again. New records cannot use their numbers either. */
  giveUp(records: SequenceRange): void {
    this.#reopened?.drop(records);
    this.drop(records);
  }

  /** Removes settled records. */
  drop(dropped: SequenceRange): void {
    const from = this.#find(dropped.first);
    let to = from;
    while ((this.#ranges[to]?.first ?? Infinity) <= dropped.last) to++;
    if (to > from) this.#cut(from, to, dropped);
  }

  /** Removes the numbers of `hole` from the ranges between the indexes `from` and `to`. */
  #cut(from: number, to: number, hole: SequenceRange): void {
    const left: SequenceRange[] = [];
    for (const { first, last } of this.#ranges.slice(from, to)) {
      const cut = {
        first: first > hole.first ? first : hole.first,
        last: last < hole.last ? last : hole.last,
      };
      this.#note(-fingerprintOf(cut));
      if (first < cut.first) left.push({ first, last: cut.first - 1n });
      if (last > cut.last) left.push({ first: cut.last + 1n, last });
    }
    this.#ranges.splice(from, to - from, ...left);
    if (this.#fingerprint === 0n) this.#ranges = [];
    if (this.#ranges.length === 0) this.#fingerprint = 0n;
    this.#bound();
  }

  #note(change: bigint): void {
    this.#fingerprint = BigInt.asUintN(64, this.#fingerprint + change);
  }

  /** Index of the first range that ends at `sequence` or later. */
  #find(sequence: bigint): number {
    let from = 0;
    let to = this.#ranges.length;
    while (from < to) {
      const middle = (from + to) >>> 1;
      if (this.#ranges[middle]!.last < sequence) from = middle + 1;
      else to = middle;
    }
    return from;
  }

  #bound(): void {
    while (this.#ranges.length > refusedRangesMax) {
      const { last } = this.#ranges.pop()!;
      const { first } = this.#ranges.pop()!;
      this.#ranges.push({ first, last });
    }
  }
}

/**
 * The fingerprint of a range is the sum of the fingerprints of its parts. All but the two ends cancel out, so a long
 * range takes no more time.
 */
function fingerprintOf({ first, last }: SequenceRange): bigint {
  return mixed(last + 1n) - mixed(first);
}

/** The finalizer of splitmix64. Each bit of the result depends on all bits of the input. */
function mixed(value: bigint): bigint {
  let x = BigInt.asUintN(64, value + 0x9e3779b97f4a7c15n);
  x = BigInt.asUintN(64, (x ^ x >> 30n) * 0xbf58476d1ce4e5b9n);
  x = BigInt.asUintN(64, (x ^ x >> 27n) * 0x94d049bb133111ebn);
  return x ^ x >> 31n;
}
