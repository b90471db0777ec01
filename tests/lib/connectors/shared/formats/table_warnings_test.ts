import { Buffer } from "node:buffer";
import { advised } from "../../../../../lib/base/problem.ts";
import { assertEquals, assertMatch } from "@std/assert";
import type { Position } from "../../../../../lib/connectors/shared/formats/row.ts";
import { summedRowsMax } from "../../../../../lib/connectors/shared/formats/table_warnings.ts";
import { fileRows, rowsOf, shown } from "../../../../fixtures/formats/rows.ts";
import {
  rowsXml,
  workbookOf,
  zipRows,
} from "../../../../fixtures/formats/zips.ts";

function csvRead(text: string, options = {}) {
  const warnings: string[] = [];
  const rows = fileRows(
    (message, details = {}, problem) =>
      warnings.push(
        `${advised(message, problem?.advice)} ${
          Object.values(details).join(" ")
        }`,
      ),
  );
  const texts = rowsOf("csv", Buffer.from(text), options, { rows }).map(shown);
  return { texts, warnings };
}

/** The same table as CSV and as a sheet. */
async function bothReads(text: string, options = {}) {
  const rows = text.split("\n").map((line) =>
    line.split(",").map((cell) =>
      cell === "" ? null : /^[\d.]+$/.test(cell) ? Number(cell) : cell
    )
  );
  const book = workbookOf({ a: rowsXml(...rows) });
  return [csvRead(text, options), await zipRows(book, options)];
}

const short = "name,city,amount\nAnn,Rome,12.5\nBob,Oslo,30\nCy,Bern,7.25\n";
const long = short + "Di,Graz,2\n".repeat(summedRowsMax);

Deno.test("a row that may be no data gets one warning, and stays a record", async () => {
  const ends: [string, RegExp][] = [
    ["Total,,1", /a total/],
    ["SUMME:,all,1", /a total/],
    ["Итого,,1", /a total/],
    ["Source: the shop,,", /a note/],
    ["Exported:,2024-05-01,", /a note/],
    ["* estimated,,", /a note/],
    ["All figures are provisional.,,", /a note/],
    [",,\nProvisional,,", /a note/],
    ["\nproduct,colour,price", /second table/],
    ["\nproduct,price,", /second table/],
  ];
  const cases: [string, RegExp][] = [
    ...[short, long].flatMap((table) =>
      ends.map(([end, warning]): [string, RegExp] => [table + end, warning])
    ),
    [
      `${short}Everyone,anywhere,49.75`,
      /a total.*Everyone, anywhere, 49.75 5$/,
    ],
    [`${short},,49.75`, /a total/],
    [`${long},,549.75`, /a total/],
    [`${long}Total sales,,549.75`, /a total/],
    [
      "id,Order date\n1,45300\n2,45301.5\n3,44000",
      /numbers of days.*Order date/,
    ],
    ["name,weight\n,kg\nAnn,60\nBob,70", /part of the header.*kg 2$/],
    ["name,price,n\n,$,-\nAnn,6,1\nBob,7,2", /part of the header/],
    ["Region,Sales,,Sum\n,2023,2024,\nNorth,1,2,3", /part of the header/],
    [
      "Who,,Where,Since\nfirst,last,city,year\nAnn,Lee,Rome,x",
      /part of the header/,
    ],
    ["id,name,,id,price\n1,Ann,,7,2\n2,Bob,,8,3", /two tables/],
    ["id,name,,item,price\n1,Ann,,a,2\n,,,b,3", /two tables/],
  ];
  for (const [text, warning] of cases) {
    const rows = text.split("\n").filter((line) => /[^,]/.test(line)).length -
      1;
    for (const { texts, warnings } of await bothReads(text)) {
      assertEquals(
        [texts.filter((each) => each[0] === "{").length, warnings.length],
        [rows, 1],
        text.slice(-80),
      );
      assertMatch(warnings[0]!, warning);
    }
  }
});

Deno.test("a value of a sheet behind the last name gets a numbered column", async () => {
  const [, sheet] = await bothReads("id,name,\n1,Ann,\n2,Bob,7");
  assertEquals(sheet!.texts[1], '{"id":2,"name":"Bob","column_3":7}');
  assertMatch(`${sheet!.warnings}`, /no name in the header.* 2, Bob, 7 3$/);
});

Deno.test("a row that a stray comma has shifted is unreadable, also after a restart", () => {
  for (
    const text of [
      "id,name,city,\n1,Ann,Rome\n2,Lee, Bob,Oslo",
      "id,name,,note\n1,Ann,,,\n2,Lee,Bob,,",
      "id,amount,note\n1,5,\n2,1,200,",
      "id,name,note\n1,Ann,,\n2,Lee, Bob,",
    ]
  ) {
    const [first, second] = rowsOf("csv", Buffer.from(text));
    assertEquals(first!.fault, undefined, text);
    assertMatch(`${second!.fault}`, /^line 3 has /, text);
    const rest = rowsOf("csv", Buffer.from(text), {}, { from: first!.end });
    assertEquals(rest.map(shown), [second!.fault]);
  }
});

Deno.test("a repeated header is unreadable", async () => {
  for (const table of [short, long]) {
    const { texts } = csvRead(
      `\ufeff${table}\ufeff"name", city,amount\nEd,Ulm,1`,
    );
    const reads = [...await bothReads(`${table}name,city,amount\nEd,Ulm,1`), {
      texts,
    }];
    for (const { texts } of reads) {
      assertMatch(texts.at(-2)!, / \d+ repeats the header/);
      assertMatch(texts.at(-1)!, /^{"name":"Ed"/);
    }
  }
  assertEquals(csvRead("name\nname\n").texts, ['{"name":"name"}']);
});

Deno.test("no row is read below a header that looks like data, also after a restart", async () => {
  for (
    const text of [
      "1,Ann,25\n2,Bob,31",
      "1,Ann,25",
      "Ann,2024-01-05\nBob,2023-04-01",
      "Ann,ann@example.com\nBob,bob@example.com",
    ]
  ) {
    for (const { texts } of await bothReads(text)) {
      assertMatch(
        texts[0]!,
        /^\w+ 1 looks like data.*"columns".*skip_lines: 1/,
      );
      assertEquals(texts.filter((each) => each[0] === "{"), []);
    }
  }
  const bytes = Buffer.from("1,Ann,25\n2,Bob,31\n3,Cy,7\n");
  const rows = rowsOf("csv", bytes);
  assertEquals(
    rows.map(({ payload }) => `${Buffer.from(payload)}\n`).join(""),
    `${bytes}`,
  );
  const rest = rowsOf("csv", bytes, {}, { from: rows[1]!.end });
  assertEquals(rest.map(shown), [rows[2]!.fault]);
});

Deno.test("clean tables get no warning", async () => {
  for (
    const text of [
      long,
      `${short}\nDi,Graz,2`,
      `${short}Total Recall,Mars,3`,
      `${short}John Smith,,`,
      `${short}Star Wars: A New Hope,,`,
      `${long}Ed,,9000`,
      "a,b,c\n\nx,y,z\n\nu,,w",
      `${short},Graz,2`,
      "id,n\n1,100\n2,101\n3,102\n4,303",
      "name,n\na,10\nb,20\nc,30\nd,60",
      "land,2023,2024\nDE,1,2",
      "land,2024\nDE,1",
      ",0,1,2\n0,5,6,7",
      "land,1/22/20,1/23/20\nDE,0,4",
      "id,weight,100\n1,5,3",
      "name,a,b\nAnn,NA,n/a\nBob,1,2\nCy,3,4\nDi,open,open",
      "id,How do you travel?,,,age\n1,bus,bike,,31\n2,bus,,,45\n3,,bike,train,27",
    ]
  ) {
    for (const { texts, warnings } of await bothReads(text)) {
      const faults = texts.filter((each) => each[0] !== "{");
      assertEquals([...warnings, ...faults], [], text.slice(-80));
    }
  }
});

Deno.test("totals with decimal commas are found", () => {
  const german =
    "Ort;Betrag\nKöln;1.200,50\nBonn;3,25\nUlm;10\nAlle;1.213,75\n";
  assertMatch(`${csvRead(german).warnings}`, /a total/);
});

Deno.test("the options that a warning advises give the clean table", () => {
  const columns = ["name", "kg"],
    texts = ['{"name":"Ann","kg":"60"}', '{"name":"Bob","kg":"70"}'];
  for (const top of ["", "name,weight\n,kg\n"]) {
    const options = { columns, skip_lines: top ? 2 : 0 };
    assertEquals(csvRead(`${top}Ann,60\nBob,70`, options), {
      texts,
      warnings: [],
    });
  }
});

Deno.test("a row with the label and the sum of a total is unreadable, also after a restart", async () => {
  const cases = [
    [`${short}Total,,49.75`, [5]],
    [`${short}Total sales,all,49.75\nDi,Graz,2`, [5]],
    [
      `${short}Subtotal,,49.75\nDi,Graz,20\nEd,Ulm,1\nWest Total,,21\nTotal,,70.75`,
      [5, 8, 9],
    ],
    ["name,n\nAnn,3\nTotal,3", [3]],
    [`${long}Total,,9000`, []],
    ["firm,rank,sales\nShell,1,500\nEni,2,300\nTotal,3,410", []],
    ["firm,year,sales\nShell,2024,5\nTotal,2024,7", []],
    [`${long}Total,Paris,9000`, []],
  ] as const;
  for (const [text, lines] of cases) {
    for (const { texts } of await bothReads(text)) {
      const totals = texts.flatMap((each) =>
        /(\d+) is a total/.exec(each)?.[1] ?? []
      );
      assertEquals(totals.map(Number), [...lines], text.slice(-80));
      assertEquals(texts.length, text.split("\n").length - 1);
    }
    const bytes = Buffer.from(text), rows = rowsOf("csv", bytes);
    for (const done of [1, rows.length - 1]) {
      const rest = rowsOf("csv", bytes, {}, { from: rows[done - 1]!.end });
      assertEquals(rest.map(shown), rows.slice(done).map(shown));
    }
  }
  const book = workbookOf({
    a: rowsXml(["a", "n"], ["x", 20], ["y", 5], ["Total", 25]),
  });
  const { rows, texts } = await zipRows(book);
  assertEquals((await zipRows(book, {}, rows[1]!.end)).texts, [texts[2]]);
});

Deno.test("trust_header confirms a header with numbers", async () => {
  for (const title of ["", "Errors by page\n\n"]) {
    const text = `${title}path,200,404,500\nhome,12,3,1`;
    for (const { texts } of await bothReads(text)) {
      assertMatch(texts[0]!, /If it is the header, set trust_header: true/);
    }
    for (const { texts } of await bothReads(text, { trust_header: true })) {
      assertEquals(texts.map(unquoted), ["{path:home,200:12,404:3,500:1}"]);
    }
  }
});

Deno.test("a title gives the same result in CSV as in a sheet, also after a restart", async () => {
  const titles = [
    "Sales",
    "Sales in May,,",
    "Sales\nMay 2024\n",
    "Sales,,\nCreated,today,\n,,",
    "\n# Source: the shop",
  ];
  const expected = csvRead(short).texts;
  for (const title of titles) {
    const text = `${title}\n${short}`, [csv, sheet] = await bothReads(text);
    assertEquals(csv!.texts, expected, title);
    assertEquals(sheet!.texts.map(unquoted), expected.map(unquoted), title);
    assertEquals(csv!.warnings, sheet!.warnings);
    const read = (from?: Position) =>
      rowsOf("csv", Buffer.from(text), {}, { from, rows: fileRows() });
    const [first, ...others] = read();
    assertEquals(read(first!.end), others);
  }
});

function unquoted(json: string): string {
  return json.replaceAll('"', "");
}
