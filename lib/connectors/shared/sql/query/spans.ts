// Pure: no I/O, no clock, no randomness.
/**
 * Describes any number of rows in a bounded text, so that a later pass recognises them. A span is a run
 * of rows: their number, the hash of the first row, and the sum of all hashes. Few rows have a span each.
 */
import { ByteWriter, viewOf } from "../../../../core/records/byte_writer.ts";

/** A hash has two halves of 32 bits. */
export interface Span {
  readonly count: number;
  readonly firstLow: number;
  readonly firstHigh: number;
  readonly low: number;
  readonly high: number;
}

/** The hashes of some rows. It keeps running sums, so the span of any range costs the same. */
export class RowHashes {
  readonly #lows: number[] = [0];
  readonly #highs: number[] = [0];

  add(low: number, high: number): void {
    const last = this.#lows.length - 1;
    this.#lows.push(this.#lows[last]! + low | 0);
    this.#highs.push(this.#highs[last]! + high | 0);
  }

  low(from: number, to: number = from + 1): number {
    return this.#lows[to]! - this.#lows[from]! | 0;
  }

  high(from: number, to: number = from + 1): number {
    return this.#highs[to]! - this.#highs[from]! | 0;
  }

  span(from: number, to: number): Span {
    return {
      count: to - from,
      firstLow: this.low(from),
      firstHigh: this.high(from),
      low: this.low(from, to),
      high: this.high(from, to),
    };
  }
}

export function rowsIn(spans: readonly Span[]): number {
  return spans.reduce((sum, { count }) => sum + count, 0);
}

/** The spans of the earlier rows and of those from `from` to before `to`. All but the last have one size. */
export function extended(
  spans: readonly Span[],
  hashes: RowHashes,
  from: number,
  to: number,
  spansMax: number,
): readonly Span[] {
  const total = rowsIn(spans) + to - from;
  let size = 1;
  while (size * spansMax < total) size *= 2;
  const all: Span[] = [];
  const room = (): number => size - (all[all.length - 1]?.count ?? size);
  const add = (span: Span): void =>
    void all.push(span.count <= room() ? merged(all.pop()!, span) : span);
  spans.forEach(add);
  for (let at = from, end; at < to; at = end) {
    end = Math.min(at + (room() || size), to);
    add(hashes.span(at, end));
  }
  return all;
}

function merged(a: Span, b: Span): Span {
  return {
    count: a.count + b.count,
    firstLow: a.firstLow,
    firstHigh: a.firstHigh,
    low: a.low + b.low | 0,
    high: a.high + b.high | 0,
  };
}

/** Base64 of each count as a varint, the first hash, and for several rows the sum. */
export function spansText(spans: readonly Span[]): string {
  const out = new ByteWriter();
  const hash = (low: number, high: number): void => {
    out.reserve(8);
    out.view.setInt32(out.length, low);
    out.view.setInt32(out.length + 4, high);
    out.length += 8;
  };
  for (const { count, firstLow, firstHigh, low, high } of spans) {
    out.varint(count);
    hash(firstLow, firstHigh);
    if (count > 1) hash(low, high);
  }
  return out.written.toBase64();
}

export function spansIn(text: string): readonly Span[] {
  const view = viewOf(Uint8Array.fromBase64(text));
  const spans: Span[] = [];
  let at = 0;
  const half = (): number => view.getInt32((at += 4) - 4);
  while (at < view.byteLength) {
    let count = 0;
    for (let byte = 128, unit = 1; byte > 127; unit *= 128) {
      byte = view.getUint8(at++);
      count += (byte & 127) * unit;
    }
    const firstLow = half(), firstHigh = half();
    const [low, high] = count > 1 ? [half(), half()] : [firstLow, firstHigh];
    spans.push({ count, firstLow, firstHigh, low, high });
  }
  return spans;
}
