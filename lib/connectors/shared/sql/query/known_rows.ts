// Pure: no I/O, no clock, no randomness.
/**
 * Finds the rows of a pass that earlier passes have sent. A run of rows counts as sent only if it equals a
 * whole span, and each span counts once. So a changed span repeats its other rows, and never hides a row.
 */
import { querySpansMax } from "./limits.ts";
import type { RowHashes, Span } from "./spans.ts";

interface Entry {
  readonly span: Span;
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
  readonly #entries: readonly Entry[];
  /** The spans that are not found yet, by the low half of their first hash. The earliest is last. */
  readonly #open = new Map<number, Entry[]>();

  constructor(spans: readonly Span[]) {
    // Each interrupted pass can leave changed spans behind. The rows of a dropped span are sent again.
    this.#entries = spans.slice(0, 3 * querySpansMax)
      .map((span) => ({ span, foundAt: Infinity }));
    for (const entry of this.#entries.toReversed()) {
      const { firstLow } = entry.span;
      if (!this.#open.get(firstLow)?.push(entry)) {
        this.#open.set(firstLow, [entry]);
      }
    }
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
          i = to - 1;
          continue;
        }
      }
      unsent.push(i);
    }
    return { end: count, unsent };
  }

  /** The spans that were not found before the row with this number. */
  missingAt(row: number): readonly Span[] {
    return this.#entries.filter(({ foundAt }) => foundAt >= row)
      .map(({ span }) => span);
  }
}
