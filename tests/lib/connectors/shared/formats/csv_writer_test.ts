import { Buffer } from "node:buffer";
import { assertEquals } from "@std/assert";
import { BatchView } from "../../../../../lib/core/records/batch_view.ts";
import {
  Block,
  BlockBuilder,
  writeCellText,
} from "../../../../../lib/core/records/blocks/block.ts";
import { BlockBatch } from "../../../../../lib/core/records/blocks/block_batch.ts";
import { recordsOf } from "../../../../../lib/core/records/blocks/block_records.ts";
import {
  ByteWriter,
  constant,
} from "../../../../../lib/core/records/byte_writer.ts";
import type { CellForm } from "../../../../../lib/core/records/cell_json.ts";
import { rowWriter } from "../../../../../lib/connectors/shared/formats/row_writer.ts";
import { batchOf } from "../../../../fixtures/drivers/batches.ts";
import { Chance } from "../../../../simulation/chance.ts";
import { testSeeds } from "../../../../fixtures/test_seed.ts";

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

const texts: Record<CellForm, readonly string[]> = {
  text: [
    "",
    "a",
    "Zoë",
    "a,b",
    "a;b",
    'a"b',
    "a\tb",
    "\ta",
    "a\r\nb",
    "a\\b",
    "\x01",
    "=1",
    " @a",
    "-5",
    "§",
    " ",
    "null",
    "[1]",
  ],
  number: ["0", "-1.50", "1e+30", "NaN", "-Infinity"],
  boolean: ["t", "false"],
  json: ['{"a": 1.50}', "[1,\n2]", " null ", '""', '"=a\\n"', " -5", "true"],
  timestamp: ["2026-01-31 10:00:00.5+00", "2026-01-31 10:00:00", "-infinity"],
};

Deno.test("the rows of blocks become the same CSV as their records, with the same warnings", () => {
  for (const seed of testSeeds(300)) {
    const chance = new Chance(seed, "csv");
    const columns = ["a", "b", "c.d"].slice(chance.below(3))
      .map((name) => ({
        name,
        form: chance.pick(Object.keys(texts) as CellForm[]),
      }));
    const names = columns.map(({ name }) => name), builder = new BlockBuilder();
    const parts = [0, 1, 2].map((n) => {
      for (let row = 0; row < 5; row++) {
        for (const { form } of columns) {
          const cell = constant(chance.pick(texts[form]));
          if (chance.happens(0.2)) builder.lines.text("\\N");
          else writeCellText(builder.lines, cell, 0, cell.byteLength);
          builder.lines.byte(9);
        }
        builder.lines.bytes[builder.lines.length - 1] = 10;
        builder.end(row);
      }
      const { shape, bytes, borders, numbers } = builder.take({
        columns,
        keyStart: "",
      });
      const block = new Block(
        shape,
        bytes.slice(),
        borders.slice(),
        numbers.slice(),
      );
      const first = {
        sourceId: "s",
        partition: 0,
        sequenceNumber: BigInt(5 * n),
      };
      return chance.happens(0.2)
        ? new BatchView(recordsOf(block).serialize(first))
        : { block, first };
    });
    const format = chance.pick(["csv", "tsv"] as const);
    const options = {
      encoding: "utf-8" as const,
      delimiter: chance.pick([undefined, undefined, ";", ".", "§"]),
      columns: chance.pick([
        names,
        names,
        names,
        names.toReversed(),
        names.slice(-1),
        [...names, "x"],
      ]),
      escape_formulas: chance.happens(0.7),
      refusesOthers: chance.happens(0.5),
    };
    const written = (batch: BatchView) => {
      const said: unknown[] = [], out = new ByteWriter();
      const { row, close } = rowWriter(format, options, {
        warn: (...all) => void said.push(all),
      });
      for (let i = 0; i < batch.count; i++) {
        try {
          row(batch, i, out);
        } catch (error) {
          said.push([i, `${error}`]);
        }
      }
      close!();
      return { said, text: Buffer.from(out.written).toString() };
    };
    const batch = new BlockBatch(parts);
    assertEquals(
      written(batch),
      written(new BatchView(batch.bytes)),
      `seed ${seed}`,
    );
  }
});
