import { assertEquals, assertRejects } from "@std/assert";
import { readText } from "../../../../lib/pipelines/files/files.ts";
import { ConveyorError } from "../../../../lib/base/errors.ts";

/** The text in UTF-16, as Windows writes it. */
function utf16(text: string, littleEndian: boolean): Uint8Array {
  const view = new DataView(new ArrayBuffer(2 + 2 * text.length));
  view.setUint16(0, 0xfeff, littleEndian);
  for (let i = 0; i < text.length; i++) {
    view.setUint16(2 + 2 * i, text.charCodeAt(i), littleEndian);
  }
  return new Uint8Array(view.buffer);
}

Deno.test("readText reads UTF-8, and UTF-16 with a byte order mark", async () => {
  const path = await Deno.makeTempFile();
  const text = "id: Zoë 😀\r\n";
  for (
    const bytes of [
      new TextEncoder().encode(text),
      new TextEncoder().encode(`\ufeff${text}`),
      utf16(text, true),
      utf16(text, false),
    ]
  ) {
    await Deno.writeFile(path, bytes);
    assertEquals(await readText(path), text);
  }
  await Deno.writeFile(path, Uint8Array.of(0xff, 0xfe, 0x00, 0xd8));
  const error = await assertRejects(() => readText(path), ConveyorError);
  assertEquals(
    error.message,
    `Cannot read "${path}": It is not valid UTF-16LE text. Save the file as UTF-8`,
  );
  await Deno.remove(path);
});
