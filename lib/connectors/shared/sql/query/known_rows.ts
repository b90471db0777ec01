// Pure: no I/O, no clock, no randomness.
/**
 * Finds the rows of a pass that earlier passes have sent. A run of rows counts as sent only if it equals a
 * whole span, and each span counts once. So a changed span repeats its other rows, and never hides a row.
 *
 * A pass finds the row b changed to B, sends it, and is interrupted. Its cursor has the spans `a B` that it has
 * passed, and the older spans `b c`. If B is changed back, the span b would hide that. So the older spans count only
 * after the last passed one is found.
 */
import { querySpansMax } from "./limits.ts";
import type { RowHashes, Span } from "./spans.ts";

interface Entry {
  readonly span: Span;
  /** The number of the row from which the span counts. */
  readonly countsAt: number;
  /** The number of the row at which the pass has found the span. */
  foundAt: number;
}

export interface Sorted {
  /** The rows before this index are decided. The others may belong to a span that is not complete yet. */
  readonly end: number;
  /** The indexes of the decided rows that must be sent. */
  readonly unsent: readonly number[];
}

export class KnownRows {
  readonly #entries: Entry[] = [];
  /** The spans that count only after the last entry is found. */
  #older: readonly Span[];
  /** The spans that are not found yet, by the low half of their first hash. The earliest is last. */
  readonly #open = new Map<number, Entry[]>();

  constructor(spans: readonly Span[], passed: number = spans.length) {
    // Each interrupted pass can leave changed spans behind. The rows of a dropped span are sent again.
    const kept = spans.slice(0, 3 * querySpansMax);
    this.#add(kept.slice(0, passed), 0);
    this.#older = kept.slice(passed);
  }

  /** Sorts `count` rows, numbered from `first`. Without `mayWait`, all are decided. */
  sort(
    hashes: RowHashes,
    first: number,
    count: number,
    mayWait: boolean,
  ): Sorted {
    const open = this.#open, unsent: number[] = [];
    for (let i = 0; i < count; i++) {
      const entries = open.size > 0 ? open.get(hashes.low(i)) : undefined;
      const entry = entries?.findLast(({ span }) =>
        span.firstHigh === hashes.high(i)
      );
      if (entry) {
        const { span } = entry, to = i + span.count;
        if (to > count && mayWait) return { end: i, unsent };
        if (
          to <= count && span.low === hashes.low(i, to) &&
          span.high === hashes.high(i, to)
        ) {
          entry.foundAt = first + i;
          entries!.splice(entries!.lastIndexOf(entry), 1);
          if (entries!.length === 0) open.delete(span.firstLow);
          if (entry === this.#entries.at(-1)) {
            this.#add(this.#older, first + to);
            this.#older = [];
          }
          i = to - 1;
          continue;
        }
      }
      unsent.push(i);
    }
    return { end: count, unsent };
  }

  /** The spans that count, and were not found before the row with this number. */
  missingAt(row: number): readonly Span[] {
    return this.#entries.filter((it) => it.countsAt <= row && it.foundAt >= row)
      .map(({ span }) => span);
  }

  #add(spans: readonly Span[], countsAt: number): void {
    const entries = spans.map((span) => ({
      span,
      countsAt,
      foundAt: Infinity,
    }));
    this.#entries.push(...entries);
    for (const entry of entries.reverse()) {
      const { firstLow } = entry.span;
      if (!this.#open.get(firstLow)?.push(entry)) {
        this.#open.set(firstLow, [entry]);
      }
    }
  }
}
