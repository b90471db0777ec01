import { Buffer } from "node:buffer";
import { assertEquals, assertMatch } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import type { Format } from "../../../../../lib/connectors/shared/formats/format.ts";
import { lineBytesMax } from "../../../../../lib/connectors/shared/formats/limits.ts";
import { fileRows, rowsOf, shown } from "../../../../fixtures/formats/rows.ts";
import { testSeeds } from "../../../../fixtures/test_seed.ts";

function read(
  format: Format,
  input: string | Uint8Array,
  given = {},
): string[] {
  const bytes = typeof input === "string" ? Buffer.from(input) : input;
  return rowsOf(format, bytes, given, { rows: fileRows() }).map(shown);
}

Deno.test("RowReader reads one table in the forms that people save", () => {
  const plain = "id,name\n1,Zoë\n";
  const forms: [string | Uint8Array, object?][] = [
    [plain],
    ['\ufeff"id";"name"\r\n"1";"Zoë"'],
    ["id\tname\r1\tZoë\r"],
    ["sep=:\nid:name\n1:Zoë\n"],
    ["\nid,name,,\n,,,\n\n1,Zoë,,\n"],
    ["id, name\n1, Zoë\n"],
    [`Report\n${plain}`, { skip_lines: 1 }],
    ["1|Zoë\n", { columns: ["id", "name"], delimiter: "|" }],
    [Buffer.from(plain, "latin1"), { encoding: "windows-1252" }],
    [Buffer.from(plain, "utf16le"), { encoding: "utf-16le" }],
    [Buffer.from(`\ufeff${plain}`, "utf16le").swap16(), { encoding: "latin1" }],
  ];
  for (const [input, given] of forms) {
    assertEquals(read("csv", input, given), ['{"id":"1","name":"Zoë"}']);
  }
});

Deno.test("RowReader keeps quotes, line ends and repeated names of CSV", () => {
  assertEquals(read("csv", ',a,a\n0,"x,""y""\r\n\nz",5" disk\n'), [
    JSON.stringify({ column_1: "0", a: 'x,"y"\r\n\nz', a_3: '5" disk' }),
  ]);
});

Deno.test("RowReader loses only the line with a stray quote", () => {
  assertEquals(read("csv", 'a\n"1\n2\n"3"\n"4"x\n"5\n6'), [
    "line 2 has a quote that is not closed",
    '{"a":"2"}',
    '{"a":"3"}',
    'line 5 has "x" after a closing quote',
    "line 6 has a quote that is not closed",
    '{"a":"6"}',
  ]);
});

Deno.test("RowReader takes neither a title nor a row for the header", () => {
  assertMatch(
    read("csv", "Report,\n1,name\n")[0]!,
    /field 2 without a name.*skip_lines/,
  );
  assertMatch(read("csv", "a,b\n1\n")[0]!, /line 2 has only 1 of the 2 fields/);
  assertMatch(
    read("csv", Buffer.from("é\n1\n", "latin1"))[1]!,
    /line 2 follows a header that is not valid utf-8/,
  );
});

Deno.test("RowReader goes on after bad JSON, bad bytes and a line that is too long", () => {
  const text = `{\n"é"\n${
    "1".repeat(lineBytesMax + 1)
  }\n\n12345678901234567890`;
  const [json, ...others] = read("jsonl", Buffer.from(text, "latin1"));
  assertMatch(json!, /^line 1 is not JSON/);
  assertEquals(others, [
    'line 2 is not valid utf-8; set encoding: "windows-1252" for Excel in Western Europe or the Americas, or name another encoding',
    "line 3 must have at most 8388608 bytes, found 8388609",
    "12345678901234567890",
  ]);
});

Deno.test("RowReader reads CSV alike as bytes and as text", () => {
  // A delimiter beyond ASCII makes the parser read each row as a text.
  const pieces = [...'a é\\\t||"\n\n', '"b"'];
  for (const seed of testSeeds(200)) {
    const random = seededRandom(seed);
    const header = ["a", "a|b", "a| b", "|a|"][seed % 4];
    const body = Array.from(
      { length: 80 },
      () => pieces[Math.floor(random() * pieces.length)],
    );
    const [asBytes, asText] = ["|", "§"].map((delimiter) => {
      const text = `${header}\n${body.join("")}`.replaceAll("|", delimiter);
      return read("csv", text, { delimiter }).join("\n").replaceAll("§", "|");
    });
    assertEquals(asBytes, asText, `SEED ${seed}`);
  }
});

Deno.test("RowReader reads TSV with quoted fields, and with quotes as ordinary characters", () => {
  const rows = [
    ['"Crocodile" Dundee\t1', '"Crocodile" Dundee', "1"],
    ['"Weird Al\t2', '"Weird Al', "2"],
    ['3\t12"', "3", '12"'],
    ['"a ""b""\tc"\t"two\nlines"', 'a "b"\tc', "two\nlines"],
    ['x,y\t"open', "x,y", '"open'],
  ];
  assertEquals(
    read("tsv", `a\tb\n${rows.map(([line]) => line).join("\n")}`),
    rows.map(([, a, b]) => JSON.stringify({ a, b })),
  );
  assertEquals(read("tsv", "a,b\n1,2\n"), ['{"a,b":"1,2"}']);
});

Deno.test("RowReader does not read the table below a title as one column", () => {
  const row = ['{"a":"x","b":"2"}'];
  for (const format of ["csv", "tsv"] as const) {
    assertEquals(read(format, "# Export\n\na\tb\nx\t2\n"), row);
  }
  assertEquals(read("csv", "Report\na;b\nx;2\n"), row);
  assertEquals(read("csv", "My Report\nof May\n\na;b\nx;2\n"), row);
  assertEquals(read("csv", "Report\n\na;b\n"), []);
  const [first] = read("csv", "My Report\na;b\nc;d\nTotal\n");
  assertMatch(first!, /delimiter ";".*skip_lines/);
});

Deno.test("RowReader takes no name of a single column for a title", () => {
  for (const text of ["Name\nLee, Ann\nDoe, Jo\n", "tags\na,b\nc,d\n"]) {
    const rows = read("csv", text);
    assertEquals(rows.map((row) => /without a name/.test(row)), [true, true]);
  }
  assertEquals(read("csv", '"Net\nsum",a,b\n1,2,3\n'), [
    '{"Net\\nsum":"1","a":"2","b":"3"}',
  ]);
  assertEquals(read("csv", ",n\n\na,b\n\nc,d\n").length, 2);
});

Deno.test("RowReader takes no title for the name of a single column", () => {
  for (const top of ["Shop report\n\n", "```csv\n", "# Source: shop\n"]) {
    const bytes = Buffer.from(`${top}email\na@b.org\n`);
    const rows = rowsOf("csv", bytes);
    for (const row of rows) assertMatch(shown(row), /title.*skip_lines/);
    assertEquals(
      rowsOf("csv", bytes, {}, { from: rows[0]!.end }),
      rows.slice(1),
    );
  }
  assertEquals(read("csv", "Sent To\n\na@b.org\n"), ['{"Sent To":"a@b.org"}']);
  assertEquals(read("csv", "# of items\n3\n"), ['{"# of items":"3"}']);
});

Deno.test("RowReader reads one column whose values have other delimiters", () => {
  for (
    const [name, ...values] of [
      ["tags", "a;b", "1;2"],
      ["Tags", "red;green", "blue;black"],
      ["Product Tags", "red|green", "blue", "a|b|c"],
      ["My Notes", "a; b"],
      ["My Tags", "red", "a;b", "c;d"],
      ["Sent To", "a@b.org;c@d.org", "e@f.org;g@h.org"],
      ["Place 1", "52.5;13.4", "48.1;11.6"],
    ]
  ) {
    const bytes = Buffer.from(`${name}\n${values.join("\n")}\n`);
    const rows = rowsOf("csv", bytes);
    assertEquals(
      rows.map(shown),
      values.map((value) => JSON.stringify({ [name!]: value })),
    );
    assertEquals(
      rowsOf("csv", bytes, {}, { from: rows[0]!.end }),
      rows.slice(1),
    );
  }
});

Deno.test("RowReader repeats no row after a TSV header with an open quote", () => {
  const bytes = Buffer.from('"a\n1\n2\n');
  const [first, second] = rowsOf("tsv", bytes);
  assertEquals(rowsOf("tsv", bytes, {}, { from: first!.end }), [second]);
});

Deno.test("RowReader reads a file named .tsv whose header has commas as CSV", () => {
  const read = (text: string): string[] =>
    rowsOf("tsv or csv", Buffer.from(text)).map(shown);
  assertEquals(read("a,b\tc\n1,5\t2\n"), ['{"a,b":"1,5","c":"2"}']);
  assertEquals(read('a,b\n"1,5",2\n'), ['{"a":"1,5","b":"2"}']);
  assertEquals(read("sep=;\na;b\n1;2\n"), ['{"a":"1","b":"2"}']);
  assertEquals(read("a\n1,5\n"), ['{"a":"1,5"}']);
});

Deno.test("RowReader tells Excel's Unicode text from a log in UTF-16", () => {
  const read = (text: string, given = {}) =>
    rowsOf("text or tsv", Buffer.from(text, "utf16le"), given).map(shown);
  const table = 'id\t2024\r\n1\t"a\t""\nb"\r\n2\t5" disk\r\n';
  const rows = [{ id: "1", 2024: 'a\t"\nb' }, { id: "2", 2024: '5" disk' }];
  for (
    const found of [
      read(`\ufeff${table}`),
      read(`\ufeffSales\t\r\n${table}`, { skip_lines: 1 }),
    ]
  ) assertEquals(found.map((row) => JSON.parse(row)), rows);
  for (
    const log of [
      "\ufeffService started\r\nService stopped",
      "\ufeff2026-01-31 08:00\tstarted\r\n2026-01-31 08:01\tstopped",
      "\ufeffINFO\tstarted\r\nWARN\tdisk is full",
      "\ufeffweb1\tstarted\r\nweb1\tstopped",
      "\ufeffsetup\tstarted\r\ncopying files",
      "\ufeffsetup\tstarted",
    ]
  ) assertEquals(read(log), log.replace("\ufeff", "").split("\r\n"));
});
