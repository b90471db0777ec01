// Pure: no I/O, no clock, no randomness.
/** Reads the mappings of a source map, as ECMA-426 defines them. */
import type { Span } from "../../core/topology/bundle_lines.ts";

const digits =
  "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/** One span for each run of code from one line. `names` has the name of each source that counts. */
export function spansOf(
  mappings: string,
  names: readonly (string | undefined)[],
): Span[] {
  const spans: Span[] = [];
  let source = 0, sourceLine = 0, last: string | undefined;
  for (const [line, segments] of mappings.split(";").entries()) {
    let column = 0;
    for (const segment of segments ? segments.split(",") : []) {
      const [toColumn = 0, toSource, toLine = 0] = numbersIn(segment);
      column += toColumn;
      source += toSource ?? 0;
      sourceLine += toLine;
      const name = toSource === undefined ? undefined : names[source];
      const origin = name && `line ${sourceLine + 1} of ${name}`;
      if (origin === last) continue;
      last = origin;
      spans.push(
        origin ? [line + 1, column + 1, origin] : [line + 1, column + 1],
      );
    }
  }
  return spans;
}

/** Each digit has five bits, and a sixth if another digit follows. The lowest bit of a number is its sign. */
function numbersIn(segment: string): number[] {
  const numbers: number[] = [];
  let value = 0, shift = 0;
  for (const char of segment) {
    const digit = digits.indexOf(char);
    value |= (digit & 31) << shift;
    shift += 5;
    if (digit & 32) continue;
    numbers.push(value & 1 ? -(value >>> 1) : value >>> 1);
    value = shift = 0;
  }
  return numbers;
}
