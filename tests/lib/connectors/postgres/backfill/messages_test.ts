import { assertEquals } from "@std/assert";
import { readMessage } from "../../../../../lib/connectors/postgres/backfill/messages.ts";

function read(content: string): unknown {
  const head = `${"\0".repeat(9)}conveyor\0`;
  const bytes = new TextEncoder().encode(`${head}size${content}`);
  const view = new DataView(bytes.buffer);
  view.setUint32(head.length, content.length);
  return readMessage(view, 0);
}

Deno.test("readMessage() skips a message that is no object", () => {
  assertEquals(read('{"marker":"a"}'), { marker: "a" });
  for (const content of ["1", '"a"', "true", "null", "ping"]) {
    assertEquals(read(content), undefined, content);
  }
});
