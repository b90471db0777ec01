import { assertEquals, assertThrows } from "@std/assert";
import { Buffer } from "node:buffer";
import { typedText, withoutLoneCr } from "../../../lib/base/typed_text.ts";

Deno.test("typedText() reads UTF-8 and UTF-16, and refuses other bytes", () => {
  const marked = "\ufeffBüro";
  const forms = [
    Buffer.from(marked),
    Buffer.from(marked, "utf16le"),
    Buffer.from(marked, "utf16le").swap16(),
  ];
  for (const bytes of forms) assertEquals(typedText(bytes), "Büro");
  assertThrows(
    () => typedText(Buffer.from("Büro", "latin1")),
    Error,
    "It is not valid UTF-8 text",
  );
});

Deno.test("withoutLoneCr() keeps CRLF", () => {
  assertEquals(withoutLoneCr("a\rb\r\nc\r"), "a\nb\r\nc\n");
});
