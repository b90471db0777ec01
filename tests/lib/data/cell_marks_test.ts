import { assertEquals } from "@std/assert";
import { BatchBuilder } from "../../../lib/data/batch_builder.ts";
import { BatchView } from "../../../lib/data/batch_view.ts";
import { isNullCell } from "../../../lib/data/cell_marks.ts";
import { rowsOf } from "../../fixtures/formats/rows.ts";

const encoder = new TextEncoder();

function batchOf(payload: string, cells?: string): BatchView {
  const batch = new BatchBuilder();
  batch.add({ payload: encoder.encode(payload), cells });
  const first = { sourceId: "in", partition: 0, sequenceNumber: 1n };
  return new BatchView(batch.serialize(first));
}

/** The NULLs of a row of CSV, after a function has made `output` of it. */
function nullsOf(line: string, output?: object): string {
  const [row] = rowsOf("csv", encoder.encode(`id,a,b\n${line}\n`));
  const json = output ?? JSON.parse(new TextDecoder().decode(row!.payload));
  const batch = batchOf(JSON.stringify(json), row!.cells);
  assertEquals(batch.hasCells(0), true);
  return Object.keys(json)
    .filter((name) => json[name] === "" && isNullCell(batch, 0, name)).join();
}

Deno.test("isNullCell() is true for the empty cells without quotes", () => {
  assertEquals(nullsOf("1,,"), "a,b");
  assertEquals(nullsOf('1,"",""'), "");
  assertEquals(nullsOf('1,"",'), "b");
  assertEquals(nullsOf('"1\n2",,""'), "a");
});

Deno.test("isNullCell() follows the fields that a function has renamed", () => {
  assertEquals(nullsOf("1,,x", { note: "" }), "note");
  assertEquals(nullsOf("1,x,y", { added: "" }), "");
  assertEquals(nullsOf('1,"",', { first: "", second: "" }), "second");
  assertEquals(nullsOf('1,"",', { second: "", a: "" }), "second");
  assertEquals(nullsOf('1,"",', { which: "" }), "");
});

Deno.test("isNullCell() is false without a mark, and for a mark that it does not know", () => {
  assertEquals(batchOf('{"a":""}').hasCells(0), false);
  for (const mark of [undefined, "x", "{}", "[1,", "[null]"]) {
    assertEquals(isNullCell(batchOf('{"a":""}', mark), 0, "a"), false);
  }
});
