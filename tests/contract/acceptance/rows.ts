/**
 * The data of the acceptance suite. A row is a line of JSON with an integer `n`, a decimal `amount`
 * and a `text`. A subject whose target has columns makes that line from them again.
 */
import { assertEquals } from "@std/assert";

export function rowOf(
  n: number | string,
  amount = "9.5",
  text: string | null = "Zoë 東京 🚚",
): string {
  return `{"n":${n},"amount":${amount},"text":${JSON.stringify(text)}}`;
}

/** The rows from 1 to `length`. */
export function rowsTo(length: number): string[] {
  return Array.from({ length }, (_, at) => rowOf(at + 1));
}

export function numberOf(row: string): number {
  return JSON.parse(row).n;
}

/** Values that every target can hold, and that quoting or a conversion easily changes. */
export const oddRows: readonly string[] = [
  ...["0", "9007199254740993", "9223372036854775807", "-9223372036854775808"]
    .map((n) => rowOf(n)),
  ...["12345678901234567890.123456789", "-0.000000001"].map((amount) =>
    rowOf(1, amount)
  ),
  ...[
    ...[null, "", " padded ", "null", "NULL", "007", "1e3", "2024-02-30"],
    ...["\\N", "\\.", "ends with \\", "\\u0041", `it's "quoted"; -- $1 ? %s`],
    ...[
      "a\tb\nc\r\nd",
      "\x01\x1b",
      "\ufeffmark",
      "\u2028\ufffd",
      "e\u0301 עברית 👩‍👩‍👧",
    ],
    ...['{"a":[1]}', "{a,b}", "=1+1", "long 🚚é".repeat(10_000)],
  ].map((text) => rowOf(2, "0", text)),
];

/** Values that only some targets can hold. */
export const awkwardRows: readonly string[] = [
  "zero \0 byte",
  "half \ud83d pair",
]
  .map((text) => rowOf(3, "0", text));

export function linesOf(text: string): string[] {
  return text.split("\n").slice(0, -1);
}

export function fileOf(rows: readonly string[]): string {
  return rows.map((row) => `${row}\n`).join("");
}

export function* chunksOf(
  rows: readonly string[],
  size: number,
): Generator<readonly string[]> {
  for (let at = 0; at < rows.length; at += size) {
    yield rows.slice(at, at + size);
  }
}

/** Compares in order, and shows only the first difference. */
export function assertRows(
  found: readonly string[],
  expected: readonly string[],
): void {
  for (let at = 0; at < Math.max(found.length, expected.length); at++) {
    if (found[at] === expected[at]) continue;
    assertEquals(
      found[at],
      expected[at],
      `row ${at + 1} of ${found.length}, with ${expected.length} expected`,
    );
  }
}
