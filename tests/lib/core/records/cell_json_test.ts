import { assertEquals } from "@std/assert";
import {
  ByteWriter,
  constant,
} from "../../../../lib/core/records/byte_writer.ts";
import { writeCellJson } from "../../../../lib/core/records/cell_json.ts";

Deno.test("writeCellJson() keeps the digits of numbers and times", () => {
  for (
    const [form, text, json] of [
      ["text", 'a"\\', '"a\\"\\\\"'],
      ["number", "-1.50", "-1.50"],
      ["number", "-Infinity", '"-Infinity"'],
      ["boolean", "t", "true"],
      ["boolean", "false", "false"],
      ["json", '{"a":\r\n1}', '{"a":  1}'],
      ["timestamp", "2026-01-31 10:00:00.5+00", '"2026-01-31T10:00:00.5Z"'],
      ["timestamp", "0001-01-31 10:00:00+00 BC", '"0001-01-31T10:00:00Z BC"'],
      ["timestamp", "2026-01-31T10:00:00Z", '"2026-01-31T10:00:00Z"'],
      ["timestamp", "infinity", '"infinity"'],
    ] as const
  ) {
    const out = new ByteWriter();
    writeCellJson(out, form, constant(text), 0, text.length);
    assertEquals(new TextDecoder().decode(out.written), json);
  }
});
