import { assert, assertEquals } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import { ByteWriter } from "../../../../../lib/core/records/byte_writer.ts";
import { JsonDocument } from "../../../../../lib/core/records/json/json_document.ts";
import { layoutMissesMax } from "../../../../../lib/core/records/json/json_scan.ts";
import { pick } from "../../../../fixtures/wire/mutations.ts";

Deno.test("JsonMembers copies only what JSON.stringify would write", () => {
  const random = seededRandom(1);
  const oneOf = (...all: string[]): string => pick(all, random);
  const name = (): string =>
    oneOf("a", "b", "c", "d", "é", "", "7", "__proto__");
  let earlier: unknown = null;
  for (let round = 0; round < 3_000; round++) {
    const members = Array.from(
      { length: random() * 5 },
      () =>
        `"${name()}"${oneOf(":", " : ")}${
          oneOf(
            '"x"',
            '"y"',
            '"😀 and more"',
            '"\\u0078"',
            "1",
            "null",
            '{"a": "x"}',
          )
        }`,
    );
    const source = new ByteWriter().text(
      `..{${members}${oneOf("}", " }", "}x")}`,
    );
    const document = new JsonDocument(source, 2, source.length);
    source.bytes.fill(0);
    const made = { ...document.value as object, [name()]: "y" };
    const both = random() < 0.5 ? [made, earlier] : [earlier, made];
    const out = new ByteWriter();
    document.write(out, both);
    assertEquals(new TextDecoder().decode(out.written), JSON.stringify(both));
    earlier = made;
  }
});

Deno.test("JsonMembers keeps its document while a getter reads another one", () => {
  const documentOf = (text: string): JsonDocument => {
    const source = new ByteWriter().text(text);
    return new JsonDocument(source, 0, source.length);
  };
  const document = documentOf('{"a":"mine"}');
  const out = new ByteWriter();
  document.write(out, {
    ...document.value as object,
    get b() {
      return documentOf('{"z":"other"}').value;
    },
  });
  assertEquals(
    new TextDecoder().decode(out.written),
    '{"a":"mine","b":{"z":"other"}}',
  );
});

const names = ["a", "ab", "b", "é", "ключ", "😀", "", "7", "__proto__"];
const values = [
  ...["0", "17", "-3", "1.5", "999999999999999", "null", "true", "false"],
  ...['""', '"x"', '"Grüße 😀 谢谢, and a long tail"', '"null"', '"12"'],
  ...['{"é": [1, "ü"]}', "[]", "{ }"],
];

Deno.test("JsonDocument reads a stream with few layouts as JSON.parse does", () => {
  const random = seededRandom(1);
  const someNames = (): string[] =>
    Array.from({ length: 1 + random() * 4 }, () => pick(names, random));
  for (let round = 0; round < 100; round++) {
    const usual = someNames();
    const colon = pick([":", " :\n"], random);
    for (let n = 0; n < layoutMissesMax + 40; n++) {
      const members =
        (n <= layoutMissesMax || random() < 0.7 ? usual : someNames()).map((
          name,
        ) => `"${name}"${colon}${pick(values, random)}`);
      const text = ` {${members}} `;
      const source = new ByteWriter().text(`é${text}`);
      const document = new JsonDocument(source, 2, source.length);
      assertEquals(
        JSON.stringify(document.value),
        JSON.stringify(JSON.parse(text)),
      );
      assertEquals(Object.getPrototypeOf(document.value), Object.prototype);
      assert(!document.isChanged);
    }
  }
});

Deno.test("JsonMembers reads decimals as JSON.parse does", () => {
  const random = seededRandom(1);
  for (let round = 0; round < 20_000; round++) {
    const number = random() * 10 ** (round % 17 - 4);
    const text = `{"n":${number.toFixed(random() * 15)}}`;
    const source = new ByteWriter().text(text);
    const { value } = new JsonDocument(source, 0, source.length);
    assertEquals(value, JSON.parse(text));
  }
});
