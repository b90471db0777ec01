import { Buffer } from "node:buffer";
import { gzipSync } from "node:zlib";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import { lineBytesMax } from "../../../../../lib/connectors/shared/formats/limits.ts";
import {
  type Row,
  RowList,
} from "../../../../../lib/connectors/shared/formats/row_list.ts";
import { RowReader } from "../../../../../lib/connectors/shared/formats/row_reader.ts";
import { readWholeFile } from "../../../../../lib/connectors/shared/formats/whole_file.ts";
import { rowsOf, shown } from "../../../../fixtures/formats/rows.ts";
import { zipOf, zipRows } from "../../../../fixtures/formats/zips.ts";
import { testSeeds } from "../../../../fixtures/test_seed.ts";

/** The values of a row, or its fault. */
function valuesOf(row: Row): unknown {
  return row.fault ?? Object.values(JSON.parse(shown(row)));
}

function read(text: string, options = {}, chunkBytes = 65_536): unknown[] {
  return rowsOf("csv", Buffer.from(text), options, { chunkBytes }).map(
    valuesOf,
  );
}

async function readWhole(bytes: Uint8Array): Promise<Row[]> {
  const list = new RowList(), rows: Row[] = [];
  const steps = readWholeFile(
    new RowReader("csv", { skip_lines: 0 }, list),
    (byte) => bytes.subarray(byte, byte + 65_536),
  );
  for await (const _ of steps) rows.push(...list.take());
  return rows;
}

Deno.test("CsvParser reads what RFC 4180 and Spark write", () => {
  const writers = {
    quote: (cell: string) => `"${cell.replaceAll('"', '""')}"`,
    backslash: (cell: string) => `"${cell.replace(/["\\]/g, "\\$&")}"`,
  };
  for (const seed of testSeeds(300)) {
    const random = seededRandom(seed);
    const char = () => 'ab,,""\\\\\n '[Math.floor(random() * 10)];
    const cell = () => Array.from({ length: random() * 7 }, char).join("");
    const rows = Array.from({ length: 6 }, (_, n) => [`${n}`, cell(), cell()]);
    for (const [escape, write] of Object.entries(writers)) {
      const text = (first: string) =>
        `a,b,c\n${first}\n${
          rows.map((row) => row.map(write).join()).join("\n")
        }`;
      const shows = `x,${write('5" disk')},y`,
        expected = [["x", '5" disk', "y"], ...rows];
      assertEquals(read(text(shows)), expected, `SEED ${seed}`);
      const given = escape === "quote" ? {} : { quote_escape: escape };
      assertEquals(read(text(""), given, 3), rows, `SEED ${seed}`);
    }
  }
});

Deno.test("CsvParser tries the backslash only for a row that RFC 4180 cannot read", () => {
  const cells = [
    [String.raw`"C:\dir\"`, "C:\\dir\\"],
    [String.raw`"a 5\" disk"`, 'a 5" disk'],
    [String.raw`"5\""`, '5"'],
    ["plain", "plain"],
    [String.raw`"{\"a\":\"\"}"`, '{"a":""}'],
    ['"two \\"x\\" \nlines, here"', 'two "x" \nlines, here'],
    [String.raw`"\\server"`, String.raw`\\server`],
    [String.raw`"6\""`, '6"'],
  ];
  const text = `n,v\n${cells.map(([cell], n) => `${n},${cell}\n`).join("")}`;
  for (const chunkBytes of [5, 65_536]) {
    assertEquals(
      read(text, {}, chunkBytes),
      cells.map(([, value], n) => [`${n}`, value]),
    );
  }
  assertMatch(
    `${read(text, { quote_escape: "quote" })[1]}`,
    /line 3 has .* after a closing quote/,
  );
});

Deno.test("CsvParser reads a header and rows with a last comma, and an index without names", () => {
  for (const header of ["a,b,", "a,b", "a,b,,"]) {
    assertEquals(
      read(`${header}\n1,2,,,\n3,4\n"5","6"\n7,"x\ny",,,\n8\n`).slice(0, 4),
      [
        ["1", "2"],
        ["3", "4"],
        ["5", "6"],
        ["7", "x\ny"],
      ],
    );
  }
  assertMatch(`${read("a,b,\n1\n")}`, /only 1 of the 2 fields/);
  assertMatch(`${read("a,b,\n1,2,3,\n")}`, /field 3 without a name/);
  assertEquals(
    rowsOf("csv", Buffer.from("a,,b,\n1,2,3,\n5,,6,\n")).map(shown),
    [
      '{"a":"1","column_2":"2","b":"3"}',
      '{"a":"5","b":"6"}',
    ],
  );
  assertEquals(rowsOf("csv", Buffer.from(",,v\nx,0,1\n")).map(shown), [
    '{"column_1":"x","column_2":"0","v":"1"}',
  ]);
});

Deno.test("CsvParser makes no row of a line in a cell of an unreadable row", () => {
  for (
    const [row, fault] of [
      [
        '1,"x\n2,y\nz",3\n',
        /^line 4 ends a row from line 2 that has a field 3/,
      ],
      [
        '1,"x\n2,y\n\xff"\n',
        /^line 4 ends a row from line 2 that is not valid/,
      ],
    ] as const
  ) {
    const [bad, ...others] = rowsOf(
      "csv",
      Buffer.from(`a,b\n${row}4,w\n`, "latin1"),
    );
    assertMatch(bad!.fault!, fault);
    assertEquals(Buffer.from(bad!.payload).toString("latin1"), row.trimEnd());
    assertEquals(others.map(valuesOf), [["4", "w"]]);
  }
  assertEquals(read('a,b\n1,"Dear Ann\nthanks\nsorry, no\nBob'), [
    "line 5 ends a row from line 2 that has a quote that is not closed",
  ]);
});

const longLine = `7,${"x".repeat(1_021)}\n`;
const beyondLimit = longLine.repeat(lineBytesMax / longLine.length + 100);

Deno.test("CsvParser keeps the lines of a cell together, however long it is", async () => {
  const many = "7,x\n".repeat(5_000);
  assertEquals(read(`a,b\n1,"${many}"\n2,y\n`), [["1", many], ["2", "y"]]);
  const oneLine = "x".repeat(lineBytesMax);
  for (const cell of [beyondLimit, `${oneLine}""\n7,x\n`, `7,x\n${oneLine}`]) {
    const bytes = Buffer.from(`a,b\n1,"${cell}"\n2,y\n`);
    const [long, ...others] = await readWhole(bytes);
    assertMatch(
      long!.fault!,
      /from line 2 that must have at most 8388608 bytes/,
    );
    assertEquals(long!.payload.length, lineBytesMax);
    assertEquals(others.map(valuesOf), [["2", "y"]]);
    assertEquals(rowsOf("csv", bytes, {}, { from: long!.end }), others);
  }
});

Deno.test("CsvParser loses only the line of a stray quote, also in a long gzip file", async () => {
  for (const rest of [longLine.repeat(200), beyondLimit]) {
    const text = `a,b\n1,"x\n${rest}`;
    for (const bytes of [Buffer.from(text), gzipSync(text)]) {
      const [stray, ...others] = await readWhole(bytes);
      assertEquals(stray!.fault, "line 2 has a quote that is not closed");
      assertEquals(others.length, rest.length / longLine.length);
      assert(others.every(({ fault }) => fault === undefined));
    }
  }
});

Deno.test("CsvParser goes back to a stray quote in a long member of a zip", async () => {
  const { rows } = await zipRows(
    zipOf({ "a.csv": `a,b\n1,"x\n${beyondLimit}` }),
  );
  assertEquals(rows.length, 1 + beyondLimit.length / longLine.length);
});

Deno.test("CsvParser does not follow quotes that each line opens again to the end", () => {
  const rows = new RowList();
  new RowReader("csv", { skip_lines: 0 }, rows)
    .push(Buffer.from(`a,b\n${'x","y\n'.repeat(200)}`));
  assertEquals(rows.take().map(valuesOf), [
    "line 2 has a quote that is not closed",
  ]);
});

Deno.test("CsvParser keeps a cell whose second line looks like a row", () => {
  for (const cell of ["Error\n\tat a\n\tat b", "log:\nstep 1\tdone"]) {
    const text = Buffer.from(`id\tbody\n1\t"${cell}"\n2\tb\n`);
    assertEquals(rowsOf("tsv", text).map(valuesOf), [["1", cell], ["2", "b"]]);
  }
  const unquoted = Buffer.from('id\tname\n1\t"Weird\n2\t12"\n');
  assertEquals(rowsOf("tsv", unquoted).map(valuesOf), [
    ["1", '"Weird'],
    ["2", '12"'],
  ]);
});

Deno.test("CsvParser warns of a late quote of Spark, and its advice works", async () => {
  const late = '"a\\"b"\n'.repeat(2);
  const file = zipOf({ "a.csv": `v\n"\\\\"\n${"x\n".repeat(40_000)}${late}` });
  const guessed = await zipRows(file);
  assertEquals(guessed.warnings.length, 1);
  assertMatch(guessed.warnings[0]!, /quote_escape: backslash 40003$/);
  const { texts, warnings } = await zipRows(file, {
    quote_escape: "backslash",
  });
  assertEquals([JSON.parse(texts[0]!), warnings], [{ v: "\\" }, []]);
});

Deno.test("CsvParser halves doubled backslashes only in a file with a name from Spark", async () => {
  const spark = "out/part-00000-3f2b9c1e-7d4a-4c55-9a61-0e8f5b7c2d10-c000.csv";
  const cell = String.raw`"C:\\a, b"`, padding = "x\n".repeat(40_000);
  const lastOf = async (name: string, rows: string, options = {}) => {
    const file = zipOf({ [name]: `v\n${rows}${cell}\n` });
    const { texts, warnings } = await zipRows(file, options);
    return [JSON.parse(texts.at(-1)!).v, warnings.length];
  };
  const halved = String.raw`C:\a, b`, kept = String.raw`C:\\a, b`;
  assertEquals(await lastOf(spark, '""\n'), [halved, 1]);
  assertEquals(await lastOf("paths.csv", ""), [kept, 0]);
  for (const rows of ['"5"" disk"\n', String.raw`"C:\a,"` + "\n", padding]) {
    assertEquals(await lastOf(spark, rows), [kept, 1]);
  }
  const given = (quote_escape: string) =>
    lastOf(spark, padding, { quote_escape });
  assertEquals(await given("backslash"), [halved, 0]);
  assertEquals(await given("quote"), [kept, 0]);
});
