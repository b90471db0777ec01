import { Buffer } from "node:buffer";
import { assertEquals } from "@std/assert";
import { ByteWriter } from "../../../lib/data/byte_writer.ts";
import { rowWriter } from "../../../lib/formats/row_writer.ts";
import { batchOf } from "../../fixtures/drivers/batches.ts";

Deno.test("CsvWriter quotes and escapes each kind of value", () => {
  const cases = [
    ["null", '""'],
    ["-5", "-5"],
    ['"-5"', "-5"],
    ['"-.5%"', "-.5%"],
    ['"-1 234,50"', '"-1 234,50"'],
    ['"-Infinity"', "-Infinity"],
    ['"-$5.50"', "-$5.50"],
    ['"-$A$1"', "'-$A$1"],
    ['"+49 30 5550100"', "'+49 30 5550100"],
    ['"-1+2"', "'-1+2"],
    ["19.90", "19.90"],
    ["0.00000010", "0.00000010"],
    ["1000000000000000000000", "1000000000000000000000"],
    ["[1.50, 1E3]", '"[1.50,1E3]"'],
    ['"\u3000@a"', "'\u3000@a"],
    ['"\\u003d1"', "'=1"],
    ['"a;b"', '"a;b"'],
    ["[1, true]", '"[1,true]"'],
    ['1,"\\u0061":2', "2"],
    ["1.5", '"1.5"', "."],
    ['"§"', '"§"', "§"],
    ['"°"', "°", "§"],
  ];
  for (const [json, cell, delimiter = ","] of cases) {
    const { row } = rowWriter("csv", {
      encoding: "utf-8",
      delimiter,
      columns: ["a"],
      escape_formulas: true,
    });
    const out = new ByteWriter();
    row(batchOf([{ payload: Buffer.from(`{"a":${json}}`) }]), 0, out);
    assertEquals(Buffer.from(out.written).toString(), `${cell}\n`);
  }
});

Deno.test("CsvWriter warns once of a column that no record of the first batch has", () => {
  const warned: unknown[] = [];
  const { row } = rowWriter(
    "csv",
    {
      encoding: "utf-8",
      columns: ["a", "b.c", "b.d", "nmae"],
      escape_formulas: true,
    },
    { warn: (_message, fields) => warned.push(fields!["column"]) },
  );
  const batch = batchOf(
    ['{"a":null}', '{"b":{"c":1},"name":2}'].map((json) => ({
      payload: Buffer.from(json),
    })),
  );
  for (const i of [0, 1, 0, 1]) row(batch, i, new ByteWriter());
  assertEquals(warned, ["b.d", "nmae"]);
});

Deno.test("CsvWriter keeps the digits at a path, and counts the cells that it guards", () => {
  const counts: unknown[] = [], out = new ByteWriter();
  const { row, close } = rowWriter(
    "csv",
    { encoding: "utf-8", columns: ["a.b", "c"], escape_formulas: true },
    { warn: (_message, fields) => counts.push(fields!["cells"]) },
  );
  const batch = batchOf([{
    payload: Buffer.from('{"a":{"b":-1.50},"c":"@"}'),
  }]);
  for (let n = 0; n < 12; n++) row(batch, 0, out);
  close!();
  close!();
  assertEquals(Buffer.from(out.written).toString(), "-1.50,'@\n".repeat(12));
  assertEquals(counts, [1, 10, 12]);
});
