import { assert, assertEquals } from "@std/assert";
import { RowTyping } from "../../../lib/formats/cells/row_typing.ts";
import { typeSampleBytes } from "../../../lib/formats/limits.ts";
import type { Position } from "../../../lib/formats/row.ts";
import { RowList } from "../../../lib/formats/row_list.ts";
import { rowsOf, shown } from "../../fixtures/formats/rows.ts";

Deno.test("a reader that continues in the middle infers the types of the whole run", () => {
  const note = "x".repeat(2_000);
  const lines = Array.from(
    { length: 400 },
    (_, n) => `${n === 200 ? "007" : n},${n === 390 ? "none" : n},${note}\n`,
  );
  const bytes = new TextEncoder().encode(`zip,n,note\n${lines.join("")}`);
  const read = (chunkBytes: number, from?: Position) => {
    const typing = new RowTyping(new Map([["*", { type: undefined }]]));
    const rows = new RowList(typing);
    return rowsOf("csv", bytes, {}, { rows, from, chunkBytes });
  };
  const all = read(typeSampleBytes), texts = all.map(shown);
  assert(all[389]!.end.byte > typeSampleBytes);
  assertEquals(texts[0], `{"zip":"0","n":0,"note":"${note}"}`);
  assertEquals(texts[390], `{"zip":"390","n":"none","note":"${note}"}`);
  for (const [at, size] of [[3, typeSampleBytes], [300, 65_536]] as const) {
    assertEquals(read(size, all[at]!.end).map(shown), texts.slice(at + 1));
  }
});
