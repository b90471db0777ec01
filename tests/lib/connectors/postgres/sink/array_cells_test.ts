import { assertEquals } from "@std/assert";
import { linesFor } from "../../../../../lib/connectors/postgres/sink/array_cells.ts";
import { BlockBuilder } from "../../../../../lib/core/records/blocks/block.ts";

Deno.test("linesFor() gives braces to plain arrays alone, and leaves the block as it is", () => {
  const decoder = new TextDecoder(),
    field = { name: "", form: "json" } as const;
  const cases = [
    ["textout", String.raw`["é]", "\"\\",""]`, true],
    ["textout", "[]", true],
    ["float8out", "[1,-2.5e-7]", true],
    ["boolout", "[true,false]", true],
    ["textout", String.raw`["a\n"]`, false],
    ["textout", '["a",null]', false],
    ["textout", '[{"a":"b"}]', false],
    ["int4out", "[[1],[2]]", false],
    ["jsonb_out", '["1"]', false],
  ] as const;
  for (const [output, json, isPlain] of cases) {
    const builder = new BlockBuilder(), cell = json.replaceAll("\\", "\\\\");
    for (const each of ["left out", "\\N", cell]) {
      builder.lines.text(`["ü"]\t${each}\n`);
      builder.end(0);
    }
    const block = builder.take({ columns: [field, field], keyStart: "" }).slice(
      1,
      3,
    );
    const lines = linesFor(block, [
      { isArray: false, output },
      { isArray: true, output },
    ]);
    const textWith = (last: string) => `["ü"]\t\\N\n["ü"]\t${last}\n`;
    assertEquals(
      lines && decoder.decode(lines),
      isPlain ? textWith(`{${cell.slice(1, -1)}}`) : undefined,
      json,
    );
    assertEquals(decoder.decode(block.lines), textWith(cell));
  }
});
