import { assertEquals } from "@std/assert";
import {
  rowsXml,
  workbookOf,
  zipRows,
} from "../../../../../fixtures/formats/zips.ts";

function bookOf(rows: (string | number | null)[][], ranges: string[]) {
  const merges = ranges.map((range) => `<mergeCell ref="${range}"/>`).join("");
  return workbookOf({
    a: `${rowsXml(...rows)}<mergeCells>${merges}</mergeCells>`,
  });
}

Deno.test("each row gets a merged text, but only the first one a merged number", async () => {
  const book = bookOf(
    [
      ["region", "city", "rent"],
      ["North", "Leeds", 30],
      [null, "York", null],
      [null, "Hull", 4],
      [null, "Bath", 5],
    ],
    ["C2:C3", "A2:A4"],
  );
  const { rows, texts, warnings } = await zipRows(book);
  assertEquals(texts, [
    '{"region":"North","city":"Leeds","rent":30}',
    '{"region":"North","city":"York","rent":null}',
    '{"region":"North","city":"Hull","rent":4}',
    '{"region":null,"city":"Bath","rent":5}',
  ]);
  assertEquals(warnings, ["Merged numbers are only in their first row C2"]);
  const rest = await zipRows(book, {}, rows[0]!.end);
  assertEquals(rest.texts, texts.slice(1));
});

Deno.test("the lowest of many merged texts reaches its rows too", async () => {
  const groups = Array.from({ length: 2_500 }, (_, n) => n);
  const book = bookOf(
    [["group", "n"], ...groups.flatMap((n) => [[`g${n}`, 1], [null, 2]])],
    groups.map((n) => `A${2 * n + 2}:A${2 * n + 3}`),
  );
  const { texts, warnings } = await zipRows(book);
  assertEquals([texts.at(-1), warnings], ['{"group":"g2499","n":2}', []]);
});
