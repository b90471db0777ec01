// Pure: no I/O, no clock, no randomness.
/**
 * Remembers any number of files or objects that were read, in a text of bounded size. The text has
 * spans of time, each with the number and the sum of its hashes. Memory has the hashes themselves.
 * After a restart, the first listing must have the same sums, so an old time alone proves nothing.
 *
 * The cluster stores the text, so later versions must read it: `;FROM.LENGTH.COUNT.SUM` for each span.
 */

/** Spans of time in which a cursor has older files or objects. With more, two small ones are joined. */
export const readSpansMax = 256;
/** Files or objects of a new span. A later time starts the next span. */
const readSpanEntries = 16;

/** One content of a file or object. */
export interface Entry {
  readonly ms: number;
  /** 48 bits. */
  readonly hash: number;
}

/** What the first listing after a restart could not prove. */
export interface ListingWarnings {
  /** Entries that count as unread, because some of them are new. */
  readonly repeated: number;
  /** Entries that count as read. Others of their time are gone, so a new one would not show. */
  readonly unproven: number;
  /**
   * Entries that count as read, and are the oldest of the listing. The older ones of their span are
   * gone, as after an expiry. The span of a cursor without sums is such a span too.
   */
  readonly trusted: number;
  readonly trustedToMs: number;
  /** The times of the unproven entries, and a name that is the same after another restart. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly id: string;
}

interface Span {
  fromMs: number;
  toMs: number;
  count: number;
  sum: number;
  /** Undefined until a listing has been compared with the sum. */
  hashes: number[] | undefined;
  isSorted: boolean;
  /** The entries of the present listing. Times are kept only while `hashes` is undefined. */
  seen: number[];
  seenMs: number[];
  /** Those of `seen` that the source leaves out now. They can have been read before. */
  leftovers: number[];
}

const modulus = 2 ** 48;

export class ReadSpans {
  /** In the order of time. They do not overlap. */
  #spans: Span[];
  #text: string | undefined;

  /** `earlier` is from the last read of the same source. It gives the hashes of equal spans. */
  constructor(text: string, earlier?: ReadSpans) {
    const known = new Map(
      (earlier ? earlier.#spans : []).map((
        span,
      ) => [textOf(span), span.hashes]),
    );
    this.#spans = text.split(";").slice(1).map((part) => {
      const [fromMs = 0, length = 0, count = 0, sum = 0] = part.split(".")
        .map((each) => parseInt(each, 36));
      const hashes = known.get(`;${part}`);
      return { ...spanAt(fromMs), toMs: fromMs + length, count, sum, hashes };
    });
  }

  /** The text for a cursor that has only a time. No listing can prove its entries. */
  static textUpTo(toMs: number): string {
    return textOf({ ...spanAt(0), toMs, count: Number.MAX_SAFE_INTEGER });
  }

  get text(): string {
    return this.#text ??= this.#spans.map(textOf).join("");
  }

  /** The time of the newest entry, or -1. */
  get toMs(): number {
    return this.#spans.at(-1)?.toMs ?? -1;
  }

  get count(): number {
    return this.#spans.reduce((sum, { count }) => sum + count, 0);
  }

  /** False until the first listing has ended. Until then, `see` can take a new entry for a read one. */
  get isExact(): boolean {
    return this.#spans.every(({ hashes }) => hashes !== undefined);
  }

  has({ ms, hash }: Entry): boolean {
    const span = this.#spans[this.#indexOf(ms)];
    if (span === undefined || ms < span.fromMs) return false;
    const { hashes } = span;
    if (hashes === undefined) return true;
    if (!span.isSorted) hashes.sort((a, b) => a - b);
    span.isSorted = true;
    return hashes[firstAt(hashes.length, (at) => hashes[at]! >= hash)] === hash;
  }

  /** Notes an entry of a listing, and returns true if it was read. Equal times come in the order of reading. */
  see(entry: Entry, isLeftover = false): boolean {
    if (!this.has(entry)) return false;
    const span = this.#spans[this.#indexOf(entry.ms)]!;
    span.seen.push(entry.hash);
    if (span.hashes === undefined) span.seenMs.push(entry.ms);
    if (isLeftover) span.leftovers.push(entry.hash);
    return true;
  }

  /** Forgets what the present listing has shown. */
  dropListing(): void {
    for (const span of this.#spans) {
      span.seen = [];
      span.seenMs = [];
      span.leftovers = [];
    }
  }

  /** Ends a complete listing. Entries that it did not have are forgotten. */
  endListing(): ListingWarnings {
    let repeated = 0, unproven = 0, trusted = 0;
    const unsure: Span[] = [];
    const oldest = this.#spans.find(({ seen }) => seen.length > 0);
    for (const span of this.#spans) {
      const { seen, hashes, count } = span;
      if (hashes === undefined || seen.length !== count) {
        let read = hashes ? seen : provenPart(span);
        if (read === undefined && seen.length >= count) repeated += seen.length;
        else if (read === undefined && seen.length > 0) {
          read = seen;
          if (span === oldest && !span.seenMs.includes(span.fromMs)) {
            trusted = seen.length;
          } else {
            unsure.push({ ...span });
            unproven += seen.length;
          }
        }
        span.hashes = read ??= [];
        span.count = read.length;
        span.sum = sumOf(read);
        span.isSorted = false;
        this.#text = undefined;
      }
    }
    this.dropListing();
    this.#spans = this.#spans.filter(({ count }) => count > 0);
    const fromMs = unsure[0]?.fromMs ?? 0, toMs = unsure.at(-1)?.toMs ?? 0;
    const id = unsure[0] ? textOf(unsure[0]).slice(1) : "";
    const trustedToMs = oldest?.toMs ?? 0;
    return { repeated, unproven, trusted, trustedToMs, fromMs, toMs, id };
  }

  /** Adds an entry that was read. A listing must have ended before. */
  add({ ms, hash }: Entry): void {
    const spans = this.#spans, at = this.#indexOf(ms);
    let span = spans[at];
    if (span === undefined || ms < span.fromMs) {
      span = spans[at - 1];
      if (span && span.count < readSpanEntries) span.toMs = ms;
      else spans.splice(at, 0, span = spanAt(ms));
    }
    span.hashes!.push(hash);
    span.isSorted = false;
    span.count++;
    span.sum = (span.sum + hash) % modulus;
    this.#text = undefined;
    if (spans.length > readSpansMax) this.#joinSmallest();
  }

  #joinSmallest(): void {
    const spans = this.#spans;
    const counts = spans.slice(1).map(({ count }, at) =>
      count + spans[at]!.count
    );
    const at = counts.indexOf(Math.min(...counts));
    const first = spans[at]!, second = spans[at + 1]!;
    spans.splice(at, 2, {
      ...spanAt(first.fromMs),
      toMs: second.toMs,
      count: counts[at]!,
      sum: (first.sum + second.sum) % modulus,
      hashes: first.hashes!.concat(second.hashes!),
    });
  }

  /** The first span that does not end before this time. */
  #indexOf(ms: number): number {
    const spans = this.#spans;
    return firstAt(spans.length, (at) => spans[at]!.toMs >= ms);
  }
}

/** The listed hashes that give the sum: all, all but the leftovers, all but one, or the oldest. */
function provenPart(span: Span): number[] | undefined {
  const { seen, seenMs, count, sum } = span;
  if (seen.length < count) return undefined;
  const leftovers = new Set(span.leftovers);
  const wanted = seen.filter((hash) => !leftovers.has(hash));
  if (wanted.length === count && sumOf(wanted) === sum) return wanted;
  if (seen.length === count + 1) {
    const added = seen.indexOf((sumOf(seen) - sum + modulus) % modulus);
    if (added >= 0) return seen.toSpliced(added, 1);
  }
  const oldest = seen.length === count ? seen : Array.from(seen.keys())
    .sort((a, b) => seenMs[a]! - seenMs[b]!).slice(0, count)
    .map((at) => seen[at]!);
  return sumOf(oldest) === sum ? oldest : undefined;
}

function spanAt(ms: number): Span {
  return {
    fromMs: ms,
    toMs: ms,
    count: 0,
    sum: 0,
    hashes: [],
    isSorted: false,
    seen: [],
    seenMs: [],
    leftovers: [],
  };
}

function textOf({ fromMs, toMs, count, sum }: Span): string {
  const numbers = [fromMs, toMs - fromMs, count, sum];
  return `;${numbers.map((each) => each.toString(36)).join(".")}`;
}

function sumOf(hashes: readonly number[]): number {
  return hashes.reduce((sum, hash) => (sum + hash) % modulus, 0);
}

/** A binary search. Returns `length` if `holds` is true nowhere. */
function firstAt(length: number, holds: (at: number) => boolean): number {
  let low = 0;
  for (let high = length; low < high;) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
