// Pure: no I/O, no clock, no randomness.
/** Compares the records that a case expects with the records that arrived, and describes the difference. */
import { comparable, type Mapping, shown } from "./values.ts";

/** Lines of the diff of one sink in a failed case. Further lines are only counted. */
const caseDiffLinesMax = 40;

/** Returns a field of a record that arrived. Undefined if the record does not have it. */
export type Actual = (field: string) => unknown;

/** Only the named fields count. `reason` of a dead letter must contain the expected text. */
export function matches(expected: Mapping, actual: Actual): boolean {
  return Object.entries(expected).every(([field, value]) =>
    field === "reason"
      ? `${actual(field)}`.includes(`${value}`)
      : comparable(value) === comparable(actual(field))
  );
}

/** The lines of a diff: "-" for a missing record, "+" for an unexpected one. Empty if all is as expected. */
export function differences(
  expected: readonly Mapping[],
  actual: readonly Actual[],
  isOrdered: boolean,
): readonly string[] {
  const misplaced = expected.findIndex((each, at) =>
    at >= actual.length || !matches(each, actual[at]!)
  );
  if (misplaced < 0 && expected.length === actual.length) return [];
  const pairs = pairsOf(expected, actual);
  const found = new Set(pairs.values());
  const missing = expected.filter((_, at) => !found.has(at));
  const unexpected = actual.filter((_, at) => !pairs.has(at));
  if (missing.length > 0 || unexpected.length > 0) {
    return diffOf(missing, unexpected);
  }
  return !isOrdered ? [] : [
    `the order differs from record ${misplaced + 1} on`,
    ...diffOf([expected[misplaced]!], [actual[misplaced]!]),
  ];
}

/**
 * Pairs as many records as possible, and maps the index of each actual record to that of its expected
 * record. An expectation with few fields gives its record up if it can take another one.
 */
function pairsOf(
  expected: readonly Mapping[],
  actual: readonly Actual[],
): ReadonlyMap<number, number> {
  const pairs = new Map<number, number>();
  const pair = (wanted: number, tried: Set<number>): boolean => {
    const fits = (at: number) => matches(expected[wanted]!, actual[at]!);
    let at = actual.findIndex((_, at) => !pairs.has(at) && fits(at));
    if (at < 0) {
      at = actual.findIndex((_, at) =>
        !tried.has(at) && fits(at) && pair(pairs.get(at)!, tried.add(at))
      );
    }
    if (at >= 0) pairs.set(at, wanted);
    return at >= 0;
  };
  expected.forEach((_, wanted) => pair(wanted, new Set()));
  return pairs;
}

/** An unexpected record is shown below a missing one, with the same fields. */
function diffOf(
  missing: readonly Mapping[],
  unexpected: readonly Actual[],
): readonly string[] {
  const lines: string[] = [];
  for (let at = 0; at < Math.max(missing.length, unexpected.length); at++) {
    const expected = missing[at], actual = unexpected[at];
    const named = Object.keys(expected ?? {});
    if (expected) lines.push(`- ${lineOf(named, (name) => expected[name])}`);
    if (!actual) continue;
    const payload = actual("json") === undefined ? "text" : "json";
    const all = ["stage", "reason", payload].filter((name) =>
      actual(name) !== undefined
    );
    lines.push(`+ ${lineOf(named.length > 0 ? named : all, actual)}`);
  }
  const more = lines.splice(caseDiffLinesMax).length;
  return more > 0 ? [...lines, `and ${more} more lines`] : lines;
}

function lineOf(fields: readonly string[], valueOf: Actual): string {
  const members = fields.map((name) => `${name}: ${shown(valueOf(name))}`);
  return `{ ${members.join(", ")} }`;
}
