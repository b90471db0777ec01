import { assertEquals } from "@std/assert";
import { seededRandom } from "../../../lib/base/random.ts";
import { ByteWriter } from "../../../lib/data/byte_writer.ts";
import { JsonDocument } from "../../../lib/data/json_document.ts";

Deno.test("JsonMembers copies only what JSON.stringify would write", () => {
  const random = seededRandom(1);
  const pick = (...all: string[]): string => all[random() * all.length | 0]!;
  const name = (): string =>
    pick("a", "b", "c", "d", "é", "", "7", "__proto__");
  let earlier: unknown = null;
  for (let round = 0; round < 3_000; round++) {
    const members = Array.from(
      { length: random() * 5 },
      () =>
        `"${name()}"${pick(":", " : ")}${
          pick(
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
      `..{${members}${pick("}", " }", "}x")}`,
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
