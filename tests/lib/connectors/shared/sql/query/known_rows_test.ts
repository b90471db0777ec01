import { assertEquals } from "@std/assert";
import { KnownRows } from "../../../../../../lib/connectors/shared/sql/query/known_rows.ts";
import { RowHashes } from "../../../../../../lib/connectors/shared/sql/query/spans.ts";

/** Each letter is a row. */
function hashesOf(rows: string): RowHashes {
  const hashes = new RowHashes();
  for (const row of rows) hashes.add(7, 1 << row.charCodeAt(0) - 97);
  return hashes;
}

function known(...spans: string[]): KnownRows {
  return new KnownRows(
    spans.map((rows) => hashesOf(rows).span(0, rows.length)),
  );
}

function unsent(known: KnownRows, rows: string, mayWait = false): string {
  const { end, unsent } = known.sort(hashesOf(rows), 0, rows.length, mayWait);
  return `${unsent.map((i) => rows[i]).join("")}|${rows.slice(end)}`;
}

Deno.test("KnownRows leaves out whole spans, and sends all rows of a changed span", () => {
  assertEquals(unsent(known("ab", "cd"), "xabycdz"), "xyz|");
  assertEquals(unsent(known("abc", "de"), "acde"), "ac|");
  assertEquals(unsent(known("abc", "de"), "axbcde"), "axbc|");
  assertEquals(unsent(known("abc", "de"), "bcde"), "bc|");
});

Deno.test("KnownRows counts each span once, so equal rows are not lost", () => {
  assertEquals(unsent(known("a", "a"), "aaab"), "ab|");
  assertEquals(unsent(known("aa", "ab"), "aaabaa"), "aa|");
});

Deno.test("KnownRows waits for the rest of a span only if more rows can come", () => {
  assertEquals(unsent(known("abc"), "xab", true), "x|ab");
  assertEquals(unsent(known("abc"), "xab"), "xab|");
});

Deno.test("KnownRows knows which spans were missing at an earlier row", () => {
  const rows = known("a", "bc", "def");
  unsent(rows, "axbc");
  assertEquals(
    [0, 2, 4].map((row) => rows.missingAt(row).map(({ count }) => count)),
    [[1, 2, 3], [2, 3], [3]],
  );
});
