import { assertEquals } from "@std/assert";
import { ByteWriter } from "../../../../../lib/core/records/byte_writer.ts";
import {
  trimmedEnd,
  trimmedStart,
} from "../../../../../lib/connectors/shared/formats/white_space.ts";

Deno.test("trimmedStart() and trimmedEnd() remove what String.trim removes", () => {
  const out = new ByteWriter();
  for (let code = 0; code <= 0x10000; code++) {
    const text = ` ${String.fromCodePoint(code)} `;
    out.length = 0;
    const { view, length } = out.text(text);
    const removed = text.trim() === "" ? length : 1;
    assertEquals(trimmedStart(view, 0, length), removed);
    assertEquals(trimmedEnd(view, 0, length), length - removed);
  }
});
