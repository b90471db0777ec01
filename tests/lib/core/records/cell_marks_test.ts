import { assertEquals } from "@std/assert";
import { BatchBuilder } from "../../../../lib/core/records/batch_builder.ts";
import { BatchView } from "../../../../lib/core/records/batch_view.ts";
import {
  isNullCell,
  markAfter,
} from "../../../../lib/core/records/cell_marks.ts";
import { rowsOf } from "../../../fixtures/formats/rows.ts";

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
  const text = JSON.stringify(json);
  const mark = markAfter(row!.cells!, row!.payload, encoder.encode(text));
  const batch = batchOf(text, mark);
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

Deno.test("markAfter() follows the fields that a function has renamed", () => {
  assertEquals(nullsOf("1,,x", { note: "" }), "note");
  assertEquals(nullsOf("1,x,y", { added: "" }), "");
  assertEquals(nullsOf('1,"",', { first: "", second: "" }), "second");
  assertEquals(nullsOf('1,"",', { second: "", a: "" }), "second");
  assertEquals(nullsOf('1,"",', { which: "" }), "");
  assertEquals(nullsOf("1,,", { 'a "1"': "", "\\": "" }), 'a "1",\\');
});

Deno.test("markAfter() keeps an empty text that a function has added", () => {
  assertEquals(nullsOf("1,,x", { added: "", a: "" }), "a");
  assertEquals(nullsOf("1,,x", { a: "", b: "" }), "a");
  assertEquals(nullsOf("1,,x", { a: "none", added: "" }), "");
  assertEquals(nullsOf("1,,x", { renamed: "", added: "" }), "renamed");
});

Deno.test("isNullCell() is false without a mark, and for a mark that it does not know", () => {
  assertEquals(batchOf('{"a":""}').hasCells(0), false);
  for (const mark of [undefined, "x", "{}", "[1,", "[null]"]) {
    assertEquals(isNullCell(batchOf('{"a":""}', mark), 0, "a"), false);
  }
});

Deno.test("markAfter() reads spaced JSON, and takes any other bytes", () => {
  const after = (output: Uint8Array) =>
    markAfter("n", encoder.encode('{"a":"x"}'), output);
  assertEquals(after(encoder.encode('{ "b" : "" }')), "t");
  for (const text of ['"\\x":""', '["a:",""]', '""']) {
    assertEquals(after(encoder.encode(text)), "n");
  }
  assertEquals(after(Uint8Array.of(34, 255, 34, 58, 34, 34)), "n");
});
