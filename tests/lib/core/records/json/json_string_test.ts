import { assertEquals } from "@std/assert";
import {
  ByteWriter,
  viewOf,
} from "../../../../../lib/core/records/byte_writer.ts";
import { writeJsonString } from "../../../../../lib/core/records/json/json_string.ts";

Deno.test("writeJsonString() escapes as JSON.stringify does, at each place in a text", () => {
  for (let code = 0; code < 300; code++) {
    for (let place = 0; place < 9; place++) {
      const text = "x".repeat(place) + String.fromCharCode(code) + "😀yz";
      const bytes = new TextEncoder().encode(`[${text}]`);
      const out = new ByteWriter();
      writeJsonString(out, viewOf(bytes), 1, bytes.length - 1);
      assertEquals(new TextDecoder().decode(out.written), JSON.stringify(text));
    }
  }
});
