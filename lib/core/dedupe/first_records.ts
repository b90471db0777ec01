// Pure: no I/O, no clock, no randomness.
/** The records in flight that have passed a dedupe stage, by digest. Each record is a link of its bucket's chain. */
import { invariant } from "../../base/invariant.ts";
import { type Digest, isSameDigest } from "./digest.ts";

/** Buckets for the keys of records in flight, a power of two. With more records, a search takes longer. */
const dedupeFlightBuckets = 65_536;

interface Link<T> {
  readonly digest: Digest;
  next: T | undefined;
}

export class FirstRecords<T extends Link<T>> {
  readonly #buckets: (T | undefined)[] = new Array(dedupeFlightBuckets)
    .fill(undefined);

  get(digest: Digest): T | undefined {
    let first = this.#buckets[bucketOf(digest)];
    while (first && !isSameDigest(first.digest, digest)) first = first.next;
    return first;
  }

  *[Symbol.iterator](): Iterator<T> {
    for (const head of this.#buckets) {
      for (let first = head; first; first = first.next) yield first;
    }
  }

  add(first: T): void {
    invariant(!this.get(first.digest), "a key has two first records");
    const bucket = bucketOf(first.digest);
    first.next = this.#buckets[bucket];
    this.#buckets[bucket] = first;
  }

  /** The record must have been added. */
  delete(first: T): void {
    const bucket = bucketOf(first.digest);
    let link = this.#buckets[bucket];
    if (link === first) this.#buckets[bucket] = first.next;
    else {
      while (link && link.next !== first) link = link.next;
      invariant(link, "a first record is not in its bucket");
      link.next = first.next;
    }
    first.next = undefined;
  }
}

function bucketOf({ a }: Digest): number {
  return a & dedupeFlightBuckets - 1;
}
