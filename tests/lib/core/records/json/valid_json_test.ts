import { assertEquals } from "@std/assert";
import {
  ByteWriter,
  constant,
} from "../../../../../lib/core/records/byte_writer.ts";
import {
  JsonParts,
  scanJson,
} from "../../../../../lib/core/records/json/json_scan.ts";
import { ValidJson } from "../../../../../lib/core/records/json/valid_json.ts";
import { drawnRow } from "../../../../fixtures/formats/drawn_json.ts";
import { testSeed } from "../../../../fixtures/test_seed.ts";
import { Chance } from "../../../../simulation/chance.ts";

const encoder = new TextEncoder();

/** It stands before the first item. */
function arrayOf(items: string): ValidJson {
  const json = new ValidJson(encoder.encode(`[${items}]`));
  json.at = 1;
  return json;
}

Deno.test("skipValue() finds the ends that scanJson() finds", () => {
  const chance = new Chance(testSeed, "values"), parts = new JsonParts();
  const rows = Array.from({ length: 500 }, () => drawnRow(chance, 0.3));
  const json = arrayOf(rows.join(" ,\n"));
  scanJson(json.view, 0, json.bytes.length, parts);
  for (const [n, row] of rows.entries()) {
    json.skipValue();
    assertEquals(json.at, parts.valueEnds[n], row);
  }
});

Deno.test("copyString() gives the text of JSON.parse(), unless that is no Unicode", () => {
  const chance = new Chance(testSeed, "strings");
  const units = "0000 007F 0080 07ff 0800 d7ff D800 dbff dc00 DFFF e000 ffff";
  const pieces = [
    ..."a#]u¢ܐ😀",
    ...Array.from('"\\/bfnrt', (letter) => `\\${letter}`),
    ...units.split(" ").map((unit) => `\\u${unit}`),
  ];
  for (let n = 0; n < 5_000; n++) {
    const text = `"${
      Array.from({ length: n % 7 }, () => chance.pick(pieces)).join("")
    }"`;
    const json = arrayOf(text), out = new ByteWriter();
    const value: string = JSON.parse(text);
    assertEquals(
      json.copyString(out) && [out.written.toHex(), json.at],
      value.isWellFormed() &&
        [encoder.encode(value).toHex(), json.bytes.length - 1],
      text,
    );
  }
});

Deno.test("skipIf() moves only over the same bytes", () => {
  const json = arrayOf('"name"');
  const found = ['"nome"', '"names', '"name"] ', '"name"']
    .map((text) => json.skipIf(constant(text), text.length));
  assertEquals([found, json.at], [[false, false, false, true], 7]);
});
