import { assert, assertEquals } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import {
  ByteWriter,
  viewOf,
} from "../../../../../lib/core/records/byte_writer.ts";
import { syntaxFault } from "../../../../../lib/core/records/json/json_reader.ts";
import {
  JsonFlag,
  JsonParts,
  layoutMissesMax,
  scanJson,
} from "../../../../../lib/core/records/json/json_scan.ts";
import { decodeUtf8 } from "../../../../../proto/utf8.ts";

function scan(text: string, parts?: JsonParts): number {
  const { view, length } = new ByteWriter().text(text);
  return scanJson(view, 0, length, parts);
}

function assertAgrees(bytes: Uint8Array, start = 0, end = bytes.length): void {
  const text = decodeUtf8(bytes, start, end);
  const isJson = text !== undefined && syntaxFault(text) === undefined;
  if (isJson === scanJson(viewOf(bytes), start, end) > 0) return;
  throw new Error(`Expected ${isJson} for ${bytes.slice(start, end).toHex()}`);
}

Deno.test("scanJson() agrees with JSON.parse for every range and every changed byte", () => {
  const bytes = new TextEncoder().encode(
    '{"a" :[-0.5e+1, 10,true,false,null,{}],"é\\n":"\\u00aF€😀x"}',
  );
  for (let at = 0; at < bytes.length; at++) {
    for (let end = at; end <= bytes.length; end++) assertAgrees(bytes, at, end);
    for (let byte = 0; byte < 256; byte++) assertAgrees(bytes.with(at, byte));
  }
  for (const text of ["[1,]", '{"a":1,}', "\ufeff1"]) {
    assertEquals(scan(text), 0);
  }
});

Deno.test("scanJson() knows the borders of UTF-8", () => {
  for (let first = 0xbf; first < 0xf9; first++) {
    for (const second of [0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc0]) {
      for (const rest of [[], [0x80], [0xbf, 0xbf]]) {
        assertAgrees(Uint8Array.of(0x22, first, second, ...rest, 0x22));
      }
    }
  }
});

Deno.test("scanJson() accepts any depth", () => {
  assert(scan('[{"a":'.repeat(50_000) + 1 + "}]".repeat(50_000)));
});

Deno.test("scanJson() reports what the text has", () => {
  const texts = {
    Valid: "1.5",
    Object: '{"a":[]}',
    Array: "[{}]",
    Escapes: '"\\n"',
    NonAscii: '"é"',
    OddNumbers: "1.50",
    Spaces: " 1",
  };
  const { LineEnds, ...others } = JsonFlag;
  assertEquals(scan("1\r"), LineEnds | JsonFlag.Spaces | JsonFlag.Valid);
  for (const [name, flag] of Object.entries(others)) {
    assertEquals(scan(Reflect.get(texts, name)), flag | JsonFlag.Valid, name);
  }
});

Deno.test("scanJson() calls each number odd that JavaScript prints differently", () => {
  const random = seededRandom(1);
  const pieces = ["-", "0", "0.", ".", "000", "7", "9999", "1234567", "e"];
  for (let round = 0; round < 20_000; round++) {
    let text = "";
    while (random() < 0.8) text += pieces[random() * pieces.length | 0];
    if (scan(text) === JsonFlag.Valid) assertEquals(`${Number(text)}`, text);
  }
});

Deno.test("scanJson() finds the outermost members and elements", () => {
  const parts = new JsonParts();
  const partsOf = (text: string): string[] => {
    scan(text, parts);
    return Array.from(
      { length: parts.count },
      (_, i) =>
        text.slice(parts.nameStarts[i], parts.nameEnds[i]) + "=" +
        text.slice(parts.valueStarts[i], parts.valueEnds[i]),
    );
  };
  assertEquals(partsOf('{ "a" : {"b":[1]} ,"c":"x", "a":[ ] }'), [
    'a={"b":[1]}',
    'c="x"',
    "a=[ ]",
  ]);
  assertEquals(partsOf("[1 ,[2,3]]"), ["=1", "=[2,3]"]);
  assertEquals([partsOf("{}"), partsOf("1")], [[], []]);
});

/** All that a scan reports. */
function findings(
  view: DataView,
  start: number,
  end: number,
  parts: JsonParts,
): unknown {
  const odd = [-1];
  const flags = scanJson(view, start, end, parts, odd);
  const { count, nameStarts, nameEnds, valueStarts, valueEnds } = parts;
  const ranges = [nameStarts, nameEnds, valueStarts, valueEnds];
  return flags && `${flags} ${odd} ${ranges.map((all) => all.slice(0, count))}`;
}

for (
  const text of [
    '{"":1.10,"delivery_at":"é","n":[1e3,{"a":null}],"t":true}',
    ' {"é\\n" : -0,\n"b":{} } ',
    "{}",
  ]
) {
  Deno.test(`scanJson() reports the same with and without the layout of ${JSON.stringify(text)}`, () => {
    const bytes = new TextEncoder().encode(text), parts = new JsonParts();
    for (let n = 0; n <= layoutMissesMax; n++) scan(text, parts);
    const { layout } = parts;
    assert(layout);
    const check = (view: DataView, start: number, end: number): void => {
      parts.misses = 0;
      const found = findings(view, start, end, parts);
      if (found === findings(view, start, end, new JsonParts())) return;
      throw new Error(
        `Found ${found} in ${start} to ${end} of ${
          new Uint8Array(view.buffer).toHex()
        }`,
      );
    };
    for (let at = 0; at < bytes.length; at++) {
      check(viewOf(bytes), 0, at);
      check(viewOf(bytes), at, bytes.length);
      for (let byte = 0; byte < 256; byte++) {
        check(viewOf(bytes.with(at, byte)), 0, bytes.length);
      }
    }
    assertEquals(parts.expected, layout);
  });
}

Deno.test("scanJson() gives a layout only to objects with its names, and follows a change of them", () => {
  const parts = new JsonParts();
  const layoutAfter = (count: number, text: string): unknown => {
    for (let n = 0; n < count; n++) assert(scan(text, parts));
    return parts.layout;
  };
  const first = layoutAfter(layoutMissesMax + 1, '{"é":1,"ab":2}');
  assert(first && first === layoutAfter(1, '{"é":"😀","ab":[5]}'));
  for (const other of ['{"ab":1,"é":1}', '{"é":1,"ac":1}', '{"é":1}', "[1]"]) {
    assertEquals(layoutAfter(1, other), undefined, other);
  }
  const second = layoutAfter(layoutMissesMax, '{"c":1}');
  assert(second && second !== first);
});
