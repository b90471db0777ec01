import { assertEquals } from "@std/assert";
import {
  BlockBuilder,
  BlockCells,
  writeCellText,
} from "../../../../../lib/core/records/blocks/block.ts";
import { constant } from "../../../../../lib/core/records/byte_writer.ts";
import { blockOf, orderShape } from "../../../../fixtures/data/blocks.ts";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";

function nextOf(cells: BlockCells): string | null {
  if (!cells.next()) return null;
  const { view: { buffer, byteOffset }, start, end } = cells;
  return new TextDecoder()
    .decode(new Uint8Array(buffer, byteOffset + start, end - start));
}

Deno.test("BlockCells reads back any texts that writeCellText has written", () => {
  const random = seededRandom(1), letters = [..."\\N\t\n\r\bnté."];
  const text = () =>
    Array.from(
      { length: random() * 6 | 0 },
      () => letters[random() * letters.length | 0],
    ).join("");
  const rows = Array.from({ length: 3_000 }, () => [text(), text()]);
  const builder = new BlockBuilder();
  for (const [i, row] of rows.entries()) {
    for (const [n, value] of row.map(constant).entries()) {
      writeCellText(builder.lines, value, 0, value.byteLength);
      builder.lines.text(n === 0 ? "\t" : "\n");
    }
    builder.end(i);
  }
  const part = builder.take(orderShape).slice(1_000, 9_000);
  const cells = new BlockCells(part);
  assertEquals([part.count, part.numbers[0]], [2_000, 1_000]);
  assertEquals(
    rows.slice(1_000).map(() => [nextOf(cells), nextOf(cells)]),
    rows.slice(1_000),
  );
});

Deno.test("BlockCells reads NULL, and the further escapes of PostgreSQL", () => {
  const cells = new BlockCells(blockOf(["1\t2", "\\N\t\\b\\f\\v\\\\N"]));
  cells.moveTo(1);
  assertEquals([nextOf(cells), nextOf(cells)], [null, "\b\f\v\\N"]);
});
