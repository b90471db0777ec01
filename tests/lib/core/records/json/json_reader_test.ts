import { assertEquals } from "@std/assert";
import { ByteWriter } from "../../../../../lib/core/records/byte_writer.ts";
import { readJson } from "../../../../../lib/core/records/json/json_reader.ts";

Deno.test("readJson() gives the caller the text of each odd number", () => {
  const source = new ByteWriter().text(
    'x{"é😀":[1.10,"1.10",2],"a":1e1,"a":-0,"b":0.30000000000000004,"__proto__":1000000000000000}',
  );
  assertEquals(
    JSON.stringify(readJson(source, 1, source.length, (text) => "#" + text)),
    '{"é😀":["#1.10","1.10",2],"a":"#-0","b":0.30000000000000004,"__proto__":"#1000000000000000"}',
  );
  assertEquals(readJson(source, 0, source.length, Number), undefined);
});
