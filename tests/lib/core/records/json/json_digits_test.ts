import { assertEquals, assertThrows } from "@std/assert";
import { ByteWriter } from "../../../../../lib/core/records/byte_writer.ts";
import { JsonDocument } from "../../../../../lib/core/records/json/json_document.ts";

// deno-lint-ignore no-explicit-any
type Change = (json: any) => unknown;

function after(text: string, change: Change): string {
  const source = new ByteWriter().text(text);
  const document = new JsonDocument(source, 0, source.length);
  const out = new ByteWriter();
  document.write(out, change(document.value));
  return new TextDecoder().decode(out.written);
}

Deno.test("JsonDigits keeps a number in its place, in a part, in a spread and in a later record", () => {
  for (
    const n of [
      "1.10",
      "1e400",
      "1e-400",
      "-0",
      "5.0",
      "1E3",
      "1.234567890123456789",
      "1.00000000000000000001",
      "12345678901234567890",
    ]
  ) {
    const text = `{"a":${n}}`;
    assertEquals(after(text, (j) => (j.b = 1, j)), `{"a":${n},"b":1}`);
    assertEquals(
      after(text, (j) => ({ ...j, b: 1, c: 5, d: 0 })),
      `{"a":${n},"b":1,"c":5,"d":0}`,
    );
    assertEquals(after(text, (j) => j.a), n);
    assertEquals(after(text, structuredClone), text);
    assertEquals(after(text, (j) => ({ ...j, a: 7 })), '{"a":7}');
    assertEquals(after(`[2,${n}]`, (j) => j.slice(1)), `[${n}]`);
    let kept: unknown;
    after(`[${text}]`, (j) => kept = j[0]);
    assertEquals(after("1", () => kept), text);
  }
  assertEquals(after('{"a":1.10}', (j) => ({ b: j.a })), '{"b":1.10}');
});

Deno.test("JsonDigits keeps the spellings of one decimal apart", () => {
  assertEquals(
    after(
      '[{"n":1,"p":1.0},{"n":2,"p":1.00}]',
      (j) => [{ ...j[1] }, { ...j[0] }],
    ),
    '[{"n":2,"p":1.00},{"n":1,"p":1.0}]',
  );
});

Deno.test("JsonDigits keeps decimals of one double apart, or fails", () => {
  const long = "0.10000000000000000001";
  const text = `{"a":0.1,"b":${long}}`;
  assertEquals(after(text, (j) => j.a > 0 && j), text);
  assertEquals(after(text, (j) => ({ ...j })), text);
  assertEquals(after(text, (j) => ({ a: j.b })), `{"a":${long}}`);
  assertEquals(after(text, (j) => (j.a = j.b, j)), `{"a":${long},"b":${long}}`);
  const unclear: Change[] = [
    (j) => ({ a: j.b, b: j.a }),
    (j) => ({ b: j.a, a: j.b }),
    (j) => ({ ...j, a: j.b }),
    (j) => ([j.a, j.b] = [j.b, j.a], j),
    (j) => [j.b, j.a],
  ];
  for (const change of unclear) {
    assertThrows(() => after(text, change), TypeError, "same double");
  }
  assertThrows(
    () => after(`[0.1,${long}]`, (j) => j.reverse()),
    TypeError,
    "same double",
  );
});

Deno.test("JsonDigits keeps the digits of a document that is only a number", () => {
  const n = "1.234567890123456789";
  assertEquals(after(n, (v) => ({ v })), `{"v":${n}}`);
});
