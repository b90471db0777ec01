/**
 * Names the requests of a source. A request of OTLP has no id, and an equal request can be
 * a retry or can have new events. Two successful requests share a key only if their content shows a retry.
 */

/** A request with this many different times in milliseconds does not come twice by chance. */
const otlpUniqueTimes = 10;
/** Requests without a success whose keys a source keeps for their retries. It forgets the oldest. */
const otlpOpenKeysMax = 10_000;
/** A time this near to a millisecond counts as that millisecond. A sender that computes with doubles misses it. */
const otlpTimeNoiseNanos = 512n;

/** Collects the times of a request's items, and tells whether an equal request must be a retry. */
export class Uniqueness {
  readonly #millis = new Set<bigint>();
  #hasFineTime = false;
  #hasEvents = false;

  get isCertain(): boolean {
    return !this.#hasEvents || this.#hasFineTime ||
      this.#millis.size >= otlpUniqueTimes;
  }

  /** An event can happen twice at one time. A span has an id, and a gauge or a total has one value at a time. */
  add(isEvent: boolean, nanos: bigint): void {
    this.#hasEvents ||= isEvent;
    if (this.#hasFineTime || this.#millis.size >= otlpUniqueTimes) return;
    const late = nanos + otlpTimeNoiseNanos, millis = late / 1_000_000n;
    if (late % 1_000_000n > 2n * otlpTimeNoiseNanos) this.#hasFineTime = true;
    else if (millis % 1_000n !== 0n) this.#millis.add(millis);
  }
}

/** The keys of requests that got no success, by the digest of the request. The next equal request takes one. */
export class OpenKeys {
  readonly #keys = new Map<string, string[]>();

  /** `release` says that the sender got no success. Only its first call counts. */
  take(content: string): { readonly key: string; release(): void } {
    const open = this.#keys.get(content);
    const key = open?.pop() ?? crypto.randomUUID();
    if (open?.length === 0) this.#keys.delete(content);
    let isReleased = false;
    const release = (): void => {
      if (isReleased) return;
      isReleased = true;
      this.#keys.set(content, [...this.#keys.get(content) ?? [], key]);
      if (this.#keys.size <= otlpOpenKeysMax) return;
      this.#keys.delete(this.#keys.keys().next().value!);
    };
    return { key, release };
  }
}
