import { assertEquals } from "@std/assert";
import {
  base64Text,
  encodedWords,
  unescaped,
} from "../../../lib/base/encoded_text.ts";

Deno.test("unescaped() removes one layer of escapes, and knows where each character was", () => {
  const { text, placeOf } = unescaped("a%C3%A9\\n&#x41;\\u0042&lt;%2541%");
  assertEquals(text, "aé\nAB<%41%");
  assertEquals([0, 1, 2, 3, 4, 10].map(placeOf), [0, 1, 7, 9, 15, 31]);
});

Deno.test("unescaped() takes escapes that stand for no character", () => {
  assertEquals(
    unescaped("%ff %zz &#999999; \\").text,
    "\ufffd %zz \u{f423f} \\",
  );
});

Deno.test("encodedWords() reads Base64 behind other characters, and hex", () => {
  const found = [...encodedWords(`- x${btoa("hello")} 68656c6c6f`)]
    .filter(({ decoded }) => decoded === "hello");
  assertEquals(found.map(({ start, end }) => [start, end]), [
    [2, 11],
    [12, 22],
  ]);
});

Deno.test("base64Text() reads the alphabet of URLs, and a cut word", () => {
  assertEquals(["Pz8_Pj4-", "YWJjZ", "!"].map(base64Text), [
    "???>>>",
    "abc",
    "",
  ]);
});
