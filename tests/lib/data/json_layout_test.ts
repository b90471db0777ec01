import { assert, assertEquals } from "@std/assert";
import { ByteWriter } from "../../../lib/data/byte_writer.ts";
import { JsonLayout } from "../../../lib/data/json_layout.ts";
import { JsonParts, scanJson } from "../../../lib/data/json_scan.ts";

function readBy(layout: JsonLayout, text: string): unknown {
  const { view, length } = new ByteWriter().text(`ü${text}`);
  const parts = new JsonParts();
  assert(scanJson(view, 2, length, parts));
  const values = layout.valuesIn(text, view, 2, parts, false);
  return values && layout.objectOf(values);
}

Deno.test("JsonLayout reads an object with its names, and no other", () => {
  const layout = new JsonLayout(["é", "ab"]);
  assertEquals(readBy(layout, '{"é":"😀", "ab" : 5}'), { é: "😀", ab: 5 });
  for (
    const other of [
      '{"ab":1,"é":1}',
      '{"é":1,"a":1}',
      '{"é":1,"abc":1}',
      '{"é":1,"ac":1}',
      '{"é":1}',
    ]
  ) assertEquals(readBy(layout, other), undefined, other);
});

Deno.test("JsonLayout compares each byte of a long name", () => {
  const name = "delivery_at";
  const layout = new JsonLayout([name]);
  assertEquals(readBy(layout, `{"${name}":1}`), { [name]: 1 });
  for (let i = 0; i < name.length; i++) {
    const other = [...name].with(i, "X").join("");
    assertEquals(readBy(layout, `{"${other}":1}`), undefined, other);
  }
});
