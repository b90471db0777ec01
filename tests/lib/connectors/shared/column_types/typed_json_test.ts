import { assertEquals } from "@std/assert";
import { ByteWriter } from "../../../../../lib/core/records/byte_writer.ts";
import type { DataType } from "../../../../../lib/connectors/shared/column_types/data_type.ts";
import { writeTyped } from "../../../../../lib/connectors/shared/column_types/typed_json.ts";
import { cell, time } from "../../../../fixtures/table/values.ts";

Deno.test("writeTyped() writes a cell as its value", () => {
  const double: DataType = { kind: "double" };
  const samples: [DataType, string, string][] = [
    [double, "-.50", "-0.50"],
    [double, "-inf", '"-Infinity"'],
    [double, "", "null"],
    [{ kind: "boolean" }, "False", "false"],
    [{ kind: "string" }, "", '""'],
    [time("local", 0), "2024-01-02", '"2024-01-02T00:00:00"'],
  ];
  for (const [type, text, expected] of samples) {
    const out = new ByteWriter(), [bytes, start, end] = cell(text);
    writeTyped(out, type, bytes, start, end);
    assertEquals(new TextDecoder().decode(out.written), expected);
  }
});
