/** The reader of workbooks, with the forms of XML at which other readers have returned wrong values. */
import { Buffer } from "node:buffer";
import { assertEquals, assertMatch } from "@std/assert";
import { seededRandom } from "../../../../../fixtures/seeded_random.ts";
import { assertValues, cell } from "../../../../../fixtures/formats/cells.ts";
import {
  rowsXml,
  workbookOf,
  zipOf,
  zipRows,
} from "../../../../../fixtures/formats/zips.ts";
import { testSeeds } from "../../../../../fixtures/test_seed.ts";

Deno.test("a workbook joins rich text, and undoes each escape once", async () => {
  const pairs = [
    ["<r><rPr><b/></rPr><t>a </t></r><r><t> b</t></r>", "a  b"],
    ["<t>東京</t><rPh><t>トウキョウ</t></rPh>", "東京"],
    ["<t>&amp;lt; &#x1F600;&#233;&quot;</t>", '&lt; 😀é"'],
    ["<t>a_x000D_\r\nb _x005F_x000D_</t>", "a\r\nb _x000D_"],
    ["<t><![CDATA[<&amp;>]]></t>", "<&amp;>"],
  ] as const;
  const texts = `<si/>${pairs.map(([xml]) => `<si>${xml}</si>`).join("\n")}`;
  const cells = pairs.flatMap(([xml, text], at) =>
    [`<c t="inlineStr"><is>${xml}</is></c>`, cell(at + 1, 't="s"')]
      .map((each) => [each, JSON.stringify(text)] as const)
  );
  await assertValues(cells, { texts });
  // Microsoft's own library gives each element a prefix.
  const change = (xml: string) => xml.replace(/<(\/?)(?=[a-z])/g, "<$1x:");
  await assertValues(cells, { texts, change });
  await assertValues(cells, {
    texts,
    change: (xml) => Buffer.from(`\ufeff${xml}`, "utf16le"),
  });
});

Deno.test("a formula is its stored value, and is unreadable without one", async () => {
  const formula = (value: string, type = "n") =>
    `<c t="${type}"><f>A1</f>${value}</c>`;
  const lacks = (row: number) =>
    `sheet "a": row ${row} has a formula without a stored value in A${row}; recalculate all formulas in a spreadsheet program, and save the workbook`;
  await assertValues([
    [formula(""), lacks(2)],
    [formula("<v/>"), lacks(3)],
    [formula("<v>0</v>"), "0"],
    [formula("<v>1</v>", "b"), "true"],
    [formula("<v>007</v>", "str"), '"007"'],
    [formula("<v></v>", "str"), "null"],
    ['<c><f t="shared" si="0"/><v>2</v></c>', "2"],
  ]);
  const errors = [formula("<v>#DIV/0!</v>", "e"), cell("#N/A", 't="e"')];
  const book = workbookOf({ a: rowsXml(["a", "b"], errors) });
  const { texts, warnings } = await zipRows(book);
  assertEquals(
    [texts, warnings],
    [
      ['{"a":null,"b":null}'],
      ["Cells with an error are read as null 2 A2 #DIV/0!"],
    ],
  );
});

Deno.test("a row of totals in a workbook is unreadable", async () => {
  const formula = (text: string) => `<c><f>${text}</f><v>3</v></c>`;
  const cases = [
    ["Total", 3, true],
    ["Grand total:", 3, true],
    ["All", formula("SUM(B2:B2)"), true],
    ["Summe", formula("SUBTOTAL(9,$B$2:$B$2)"), true],
    ["Ergebnis", formula("SUBTOTAL(109,Table1[n])"), true],
    ["Total Recall", 3, false],
    ["count", formula("SUBTOTAL(3,B$1:B2)"), false],
    ["across", formula("SUM(C3:E3)"), false],
    ["running", formula("SUM(C$2:C3)"), false],
  ] as const;
  for (const [label, value, isTotal] of cases) {
    const a = rowsXml(["name", "n"], ["x", 3], [label, value]);
    const { texts, warnings } = await zipRows(workbookOf({ a }));
    assertEquals(warnings, [], label);
    assertEquals(texts.map((it) => /is a total/.test(it)), [false, isTotal]);
  }
});

Deno.test("a line break in a header becomes a space", async () => {
  const a = rowsXml(["Net \ntotal", "a  b"], ["x\ny", 1]);
  const { texts } = await zipRows(workbookOf({ a }));
  assertEquals(texts, ['{"Net total":"x\\ny","a  b":1}']);
});

Deno.test("a workbook with several sheets needs a choice, and resumes in any sheet", async () => {
  const sheet = (...values: number[]) =>
    rowsXml(["n"], ...values.map((value) => [value]));
  const book = workbookOf(
    {
      Lists: sheet(1),
      Empty: rowsXml([null]),
      "R&amp;D 1": sheet(2, 3),
      "R&amp;D 2": sheet(4),
    },
    { hidden: "Lists" },
  );
  assertMatch(
    `${(await zipRows(book)).texts}`,
    /^it has several sheets with data: "R&D 1", "R&D 2". Name one/,
  );
  const one = workbookOf({ Empty: rowsXml([null]), Full: sheet(2) });
  assertEquals((await zipRows(one)).texts, ['{"n":2}']);
  const some = await zipRows(book, { sheet: "r&d *" });
  assertEquals(
    [some.rows.map(({ part, end }) => [part?.sheet, end.line]), some.warnings],
    [[["R&D 1", 2], ["R&D 1", 3], ["R&D 2", 2]], []],
  );
  const all = await zipRows(book, { sheet: "*" });
  assertEquals(all.texts.length, 4);
  for (const [at, { end }] of all.rows.entries()) {
    const { texts } = await zipRows(book, { sheet: "*" }, end);
    assertEquals(texts, all.texts.slice(at + 1));
  }
  assertEquals((await zipRows(book, { sheet: "May" })).texts, [
    'it has no sheet "May"; set "sheet" to one of "Lists", "Empty", "R&D 1", "R&D 2"',
  ]);
});

Deno.test("a hidden sheet counts only if no visible one has data", async () => {
  const Lists = rowsXml(["state"], ["open"]), hidden = { hidden: "Lists" };
  const book = workbookOf({ Lists, Orders: rowsXml(["id"], [1]) }, hidden);
  const { texts, warnings } = await zipRows(book);
  assertEquals(texts, ['{"id":1}']);
  assertMatch(`${warnings}`, /^Hidden sheets are left out.*"Lists"$/);
  const alone = workbookOf({ Lists, Empty: rowsXml([null]) }, hidden);
  for (const read of [zipRows(alone), zipRows(book, { sheet: "Lists" })]) {
    assertEquals((await read).texts, ['{"state":"open"}']);
  }
});

Deno.test("a workbook beyond its limits is refused", async () => {
  const long = "a".repeat(9 << 20);
  const cases: [Uint8Array, RegExp][] = [
    [workbookOf({ a: " ".repeat(33 << 20) }), /more than 200 times its size/],
    [workbookOf({ a: rowsXml([long]) }), /a text of more than 8388608 bytes/],
    [workbookOf({ a: "<a>".repeat(200) }), /more than 100 levels/],
    [workbookOf({ a: "<row><c></row>" }), /is not XML/],
    [workbookOf({ a: '<row r="2"/><row r="1"/>' }), /row 1 follows row 2/],
    [workbookOf({ a: '<row><c r="ZZZZ1"/></row>' }), /in a wrong place/],
    [workbookOf({ a: rowsXml([long.slice(-2_000)]) }), /more than 1024 char/],
    [
      workbookOf(
        { a: rowsXml(["a", "b"], Array(300).fill(cell(0, 't="s"'))) },
        {
          texts: `<si><t>${long.slice(-32_000)}</t></si>`,
        },
      ),
      /row 2 has more than 8388608 characters/,
    ],
    [
      workbookOf(
        { a: rowsXml(["a"], ...Array(3_000).fill([cell(0, 't="s"')])) },
        { texts: `<si><t>${"x".repeat(1e6)}</t></si>` },
      ),
      /^the cells of sheet "a" have more than 2147483648 characters[^{]*$/,
    ],
    [
      workbookOf(
        Object.fromEntries(Array.from({ length: 4_001 }, (_, n) => [n, ""])),
      ),
      /more than 4000 sheets/,
    ],
    [
      workbookOf(
        {},
        { styles: `<numFmts>${"<numFmt/>".repeat(4_001)}</numFmts>` },
      ),
      /more than 4000 formats/,
    ],
    [zipOf({ "[Content_Types].xml": "<Types/>" }), /no \.xlsx workbook/],
  ];
  for (const [book, fault] of cases) {
    assertMatch((await zipRows(book)).texts.join(), fault);
  }
});

Deno.test("a workbook with changed XML gives JSON or a fault", async () => {
  const sheets = { a: rowsXml(["a", "b"], [1.5, cell(0, 't="s" s="0"')]) };
  const texts = "<si><t>x&amp;</t></si>";
  const styles = '<cellXfs><xf numFmtId="14"/></cellXfs>';
  for (const seed of testSeeds(100)) {
    const random = seededRandom(seed);
    const change = (xml: string) =>
      xml.replace(
        /./g,
        (char) => random() < 0.002 ? '<>"&/9'[seed % 6]! : char,
      );
    const { rows } = await zipRows(
      workbookOf(sheets, { texts, styles, change }),
    );
    for (const { payload } of rows) {
      const row = JSON.parse(new TextDecoder().decode(payload));
      assertEquals(typeof row, "object", `seed ${seed}`);
    }
  }
});
