import { assertEquals, assertMatch } from "@std/assert";
import {
  csvOf,
  jsonOf,
  offersOf,
  TypedSource,
} from "../../../../../fixtures/formats/typed_source.ts";
import { rowsXml, workbookOf } from "../../../../../fixtures/formats/zips.ts";

async function read(file: string | Uint8Array, types: unknown = "auto") {
  const source = new TypedSource(types), all = await source.read(file);
  const { notes, warnings } = source;
  return { all, values: all.join("|"), notes, warnings };
}

const asText = (cells: string): string =>
  cells.split("|").map((cell) => JSON.stringify(cell)).join("|");

Deno.test("auto reads a column that has one reading, and says what it has assumed", async () => {
  const samples = [
    ["9.9|NA||55.9", "9.9|null|null|55.9"],
    ["1|n/a|#DIV/0!|-|NaN", "1|null|null|null|null"],
    ["2024-01-31|NULL", '"2024-01-31"|null'],
    ["true|NA", "true|null"],
    [" 12 |7| ", "12|7|null"],
    ["950.00|75,300.25", "950.00|75300.25"],
    ["1,234,567|12", "1234567|12"],
    ["9,5|1.234,5|-0,25", "9.5|1234.5|-0.25"],
    ["1\u202f234,5|7", "1234.5|7"],
    ["1’234.5|7", "1234.5|7"],
    ["+1.5|-2", "1.5|-2"],
    [" .01138| .06450|-.03950", "0.01138|0.06450|-0.03950"],
    ["$1,234.50|($7.00)|-$3.10", "1234.50|-7.00|-3.10"],
    ["12,50 €|3,00- €", "12.50|-3.00"],
    ["−3|4", "-3|4"],
    ["1,00,000|12,34,567.5|1,200", "100000|1234567.5|1200"],
    ["R$ 1.200,50|-R$ 3,00", "1200.50|-3.00"],
    ["9:05:00|13:45:00", '"09:05:00"|"13:45:00"'],
    ["12.500|980", "12500|980", "9,5", ";"],
    ["1,234|12", "1234|12", "0.5"],
    ["1,234|12", "1.234|12", "0,5", ";"],
    ["31/01/2024|04/03/2024", '"2024-01-31"|"2024-03-04"'],
    ["1/31/2024|4/3/2024", '"2024-01-31"|"2024-04-03"'],
    ["01/02/2024", '"2024-02-01"', "31/01/2024"],
    ["2024/01/02|NA", '"2024-01-02"|null'],
    ["3 Feb 2024|1 March 2024", '"2024-02-03"|"2024-03-01"'],
    ["Feb 3, 2024", '"2024-02-03"'],
    ["31.01.2024 7:05", '"2024-01-31T07:05:00"'],
    ["1/31/2024 1:05:09 PM", '"2024-01-31T13:05:09"'],
    [
      "01/31/1990|2010-02-23T02:58:41Z",
      '"1990-01-31T00:00:00Z"|"2010-02-23T02:58:41Z"',
    ],
    ["1:05 PM|9:00 AM", '"13:05:00"|"09:00:00"'],
  ];
  for (const [cells, expected, ...form] of samples) {
    const file = csvOf(cells!, ...form);
    const { values, notes, warnings } = await read(file);
    assertEquals([values, warnings], [expected, []], cells);
    assertMatch(
      notes.join(),
      /Feb|^\d:05/.test(cells!)
        ? /^$/
        : /^Assumed that column "c"(, like "d",)? has /,
      cells,
    );
    // Without the option, the cells stay.
    const plain = await read(file, null);
    assertEquals(plain.values, asText(cells!));
  }
});

Deno.test("auto says nothing about clean columns, codes and texts", async () => {
  const numbers = [
    "1|-2",
    "1.234|45.125|7",
    "1.500|2.250",
    "4.10|4.20",
    "5|5.0",
  ];
  const texts = [
    "NA|DE|US",
    "007|12|NA",
    "+49|+1",
    "C536|537|538",
    "12e3|45",
    "1.2.10|1.10.2|2.0.1",
    "10.0.0.1|192.168.1.20",
    "1:45|12:30",
    "1:05 PM +01:00",
    "1,2,3|4,5,6",
    "Room 1|Room 2",
    "1984|Dune|Emma",
    "2024-01|2024-02",
    "2024-01-31|2024-02-01",
    "2024-01-31T13:45:00Z",
  ];
  for (const cells of [...numbers, ...texts, "12345678901234567890123|1"]) {
    const { values, notes, warnings } = await read(csvOf(cells));
    const expected = texts.includes(cells) ? asText(cells) : cells;
    assertEquals([values, notes, warnings], [expected, [], []]);
    assertEquals((await read(csvOf(cells), null)).warnings, [], cells);
  }
});

Deno.test("auto leaves a doubtful column as text, and each line of its warning works", async () => {
  const samples = [
    ["01/02/2024|NA", "two readings", '"2024-02-01"|null "2024-01-02"|null'],
    ["1,234|12", "two readings", "1234|12 1.234|12"],
    ["12.500|980", "two readings", "12.500|980 12500|980"],
    ["1.234|5.678", "two readings", "1.234|5.678 1234|5678", "x", ";"],
    ["1,234", "two readings", "1234 1.234", "4.1", ";"],
    ["4.1|4.10", "the same number", "4.1|4.10 text"],
    ["31/01/55|28/02/99", "no century", '"2055-01-31"|"1999-02-28" text'],
    ["12.5%|7%", "a unit", "12.5|7 text"],
    ["1,5 kg|7 kg", "a unit", "1.5|7 text"],
    ["kr. 9,50|kr. 150,00", "a unit", "9.50|150.00 text"],
    ["1200円|35円", "a unit", "1200|35 text"],
    ["1985|1990-", "not be negative", "1985|-1990 text"],
    ["612 345 678|699 000 111", "a code", "612345678|699000111 text"],
    ["007.50|010.25", "unlike", "7.50|10.25 text"],
    ["1|2|about 3", "unlike", "1|2|null text"],
    ["2024-01-31|soon", "unlike", '"2024-01-31"|null text'],
    [
      "31.01.1990 7:05|2010-02-23T02:58:41Z",
      "an offset",
      '"1990-01-31T07:05:00Z"|"2010-02-23T02:58:41Z" text',
    ],
    ["NA|NA", "a text or NULL", "null|null text"],
    ["3. März 2024|15. Mai 2024", "a date", "text"],
    ["3 févr. 2024|1 mars 2024", "a date", "text"],
    ["3 de marzo de 2024", "a date", "text"],
    ["Monday, March 4th, 2024", "a date", "text"],
    ["Mar-24|Apr-24", "a date", "text"],
    ["31.01.2024 13.45", "a date", "text"],
    ["04MAR2024", "a date", "text"],
    ["2024年3月4日", "a date", "text"],
  ];
  for (const [cells, cause, results, ...form] of samples) {
    const file = csvOf(cells!, ...form), text = asText(cells!);
    const { values, warnings } = await read(file);
    assertEquals([values, warnings.length], [text, 1], cells);
    assertMatch(warnings[0]!, new RegExp(`^Column "c" stays text: .*${cause}`));
    const offers = offersOf(warnings[0]), pasted = [];
    for (const types of offers) {
      const { values, warnings } = await read(file, types);
      assertEquals(warnings, [], cells);
      pasted.push(values === text ? "text" : values);
    }
    assertEquals(pasted.join(" "), results);
  }
});

Deno.test("auto never changes a cell after the sample in silence", async () => {
  const filler = "x".repeat(20_000);
  const samples = [
    ["7", "NA", "null", "note"],
    ["2024-01-31", "n/a", "null", "note"],
    ["7", "1.5", "1.5", ""],
    ["7.5", "1,200.5", "1200.5", "note"],
    ["7.5", "1,200", "1200", "note"],
    ["7", "1.200", "1200", "note", "0,5", ";"],
    ["7", "1.234", '"1.234"', "warning", "x", ";"],
    ["7", "1,234", '"1,234"', "warning"],
    ["7", "007", '"007"', "warning"],
    ["7.5", "9,5", '"9,5"', "warning"],
    ["4.1", "4.10", '"4.10"', "warning"],
    ["$5", "€5", "refused", "warningwarning"],
    ["2024-01-31", "soon", '"soon"', "warning"],
    ["2024-01-31", "2024-01-31 13:45", '"2024-01-31T13:45:00"', ""],
    ["", "9,5", "9.5", "note"],
    ["", "Ann", '"Ann"', ""],
    ["", "01/02/2024", '"01/02/2024"', "warning"],
    ['""', "5", '"5"', "warning"],
    ["Ann", "NA", '"NA"', ""],
    ["31/01/2024", "01/31/2024", "refused", "warning"],
    ["31/01/2024", "2024-02-01T02:58:41Z", '"2024-02-01T02:58:41Z"', "warning"],
    ["9,5", "1.5", "refused", "warning"],
  ];
  for (const [first, late, expected, told, beside, delimiter] of samples) {
    const fileOf = (cells: string): string =>
      csvOf(cells, beside, delimiter)
        .replace(/$/gm, `${delimiter ?? ","}${filler}`).replace(filler, "e");
    const start = Array(30).fill(first).join("|");
    const before = await read(fileOf(start));
    const file = fileOf(`${start}|${late}|${late}`);
    const { all, notes, warnings } = await read(file);
    const last = all.at(-1)!.replace(/.*line 33 .* "c" .*/, "refused");
    const said = warnings.length > 0
      ? "warning".repeat(warnings.length)
      : "note".repeat(notes.length - before.notes.length);
    assertEquals([last, said], [expected, told], `${first}, then ${late}`);
    assertEquals(all.slice(0, 30), before.all);
    if (last === "refused" || told !== "warning") continue;
    const [offer] = offersOf(warnings[0]);
    assertEquals((await read(file, offer)).warnings, [], warnings[0]);
  }
});

Deno.test("auto names files of one source that get different readings, and says each thing once", async () => {
  const source = new TypedSource("auto");
  for (const cells of ["9,5|12.500", "9,5|12.500", "12.500", "1.25"]) {
    await source.read(csvOf(cells));
  }
  assertEquals(source.notes, [
    'Assumed that column "c" has a decimal comma and "." between thousands',
  ]);
  assertEquals(source.warnings.length, 1);
  assertMatch(source.warnings[0]!, /"c" is read with "\.", but with ","/);
});

Deno.test("auto writes clean rows in one pass, with the values of infer", async () => {
  const columns = [
    "TRUE|False||true",
    '-1.50|0.5|""|-0|1e3|.5',
    'a||""',
    "2024-01-31 13:45:00|2024-01-31T13:45:00.5|2024-01-31 13:45|2024-01-31",
    "2024-01-31 13:45:00Z|2024-01-31 13:45:00+01|2024-01-31 13:45Z",
    "13:45:00|",
  ];
  for (const file of columns.map((cells) => csvOf(cells))) {
    assertEquals(await read(file), await read(file, "infer"));
  }
});

Deno.test("auto follows the options beside it, and its warning keeps them", async () => {
  const german = { type: "auto", decimal_comma: true, nulls: [-999] };
  const { values } = await read(csvOf("1.234|-999"), { "*": german });
  assertEquals(values, "1234|null");
  const { warnings } = await read(csvOf("NA"), { d: "text", c: "auto" });
  assertEquals(offersOf(warnings[0])[1], { "*": "auto", d: "text", c: "text" });
});

Deno.test("auto reads the texts of a sheet, and keeps its numbers", async () => {
  const book = (...cells: (string | number)[]) =>
    workbookOf({ a: rowsXml(["c", "d"], ...cells.map((cell) => [cell, 1])) });
  const mixed = book(1.234, "NA", "9,5", "7", "31.000");
  assertEquals((await read(mixed)).values, "1.234|null|9.5|7|31000");
  assertEquals(
    (await read(mixed, "infer")).values,
    '1.234|"NA"|"9,5"|"7"|"31.000"',
  );
  const texts = book("1", "2");
  assertEquals((await read(texts)).values, "1|2");
  const late = await read(book(...Array(2_500).fill(1), "NA", "about 2"));
  assertMatch(late.all.slice(-2).join(), /^null,.*type text, found "about 2"/);
  assertMatch(late.warnings[0]!, /"c" has a late text/);
  for (const news of ["2", "1.5", "NA", "1,200,300"]) {
    const { all } = await read(book(...Array(2_500).fill("1"), news, "A-7"));
    const isRespelled = /[A,]/.test(news);
    assertMatch(all.at(-1)!, isRespelled ? /found "A-7"/ : /^"A-7"$/, news);
  }
  // Excel shows the first as 3.3.
  const sums = await read(book(1.1 * 3, 3.333), { c: "decimal(10,2)" });
  assertMatch(sums.values, /^3\.3\|.*found 3\.333$/);
});

/** What a source has said: a warning, a note, or nothing. */
function toldBy({ notes, warnings }: Pick<TypedSource, "notes" | "warnings">) {
  return warnings.length > 0 ? "warning" : notes.length > 0 ? "note" : "";
}

Deno.test("auto judges the values of JSON, in its sample and after it", async () => {
  // The first value, the next one, what that becomes, and what the source says.
  const samples = [
    ["9.9", '"n/a"', "null", "note"],
    ["9.9", '""', "null", "note"],
    ["9.9", '"NaN"', "null", "note"],
    ["true", '"-"', "null", "note"],
    ['"2024-01-31"', '""', "null", "note"],
    ['"31/01/2024"', '"01/02/2024"', '"2024-02-01"', "note"],
    ["null", '"Jan 3, 2024"', '"2024-01-03"', ""],
    ['"1565"', '"1,570"', '"1,570"', "note"],
    ["9.9", '"55.9"', '"55.9"', "warning"],
    ["9.9", '"pending"', '"pending"', "warning"],
    ["9.9", "true", "true", "warning"],
    ["9.9", "[1]", "[1]", "warning"],
    ['"2024-01-31"', "20240131", "20240131", "warning"],
    ['"31/01/2024"', '"soon"', '"soon"', "warning"],
    ["null", '"01/02/2024"', '"01/02/2024"', "warning"],
    ["9.9", '"Infinity"', '"Infinity"', ""],
    ["1", "1e400", "1e400", ""],
    ['"none"', '"-"', '"-"', ""],
    ['"Ann"', '"n/a"', '"n/a"', ""],
    ['"007"', '"12"', '"12"', ""],
    ['"true"', '"false"', '"false"', ""],
    ['{"v":1}', '""', '""', ""],
    ['"2024-01-31"', '"2024-01-31 13:45"', '"2024-01-31 13:45"', ""],
  ];
  for (const [first, next, expected, told] of samples) {
    for (const count of [1, 30]) {
      const values = [...Array(count).fill(first), next].join("|");
      const file = jsonOf(values, "x".repeat(20_000));
      const found = await read(file), name = `${count} × ${first}, ${next}`;
      assertEquals([found.all.at(-1), toldBy(found)], [expected, told], name);
      if (told !== "warning") continue;
      // A type refuses the values that no rule reads.
      const { warnings } = await read(file, offersOf(found.warnings[0]).at(-1));
      assertEquals(warnings, [], name);
    }
  }
  const late = await read(
    jsonOf(`${'"n/a"|'.repeat(30)}5`, "x".repeat(20_000)),
  );
  assertMatch(late.warnings.join(), /"n\/a" has come before its first value/);
});

Deno.test("a source leaves JSON alone without auto, and a note names the rule for numbers in quotes", async () => {
  const file = jsonOf('9.9|"n/a"'), plain = await read(file, null);
  assertEquals([plain.values, plain.warnings], ['9.9|"n/a"', []]);
  const keeping = new TypedSource("auto", { keep_values: true });
  assertEquals(
    [await keeping.read(file), toldBy(keeping)],
    [["9.9", '"n/a"'], ""],
  );
  const quoted = jsonOf('"1,200.5"|""'), { notes } = await read(quoted);
  const [rule] = offersOf(notes[0]!.replace("For numbers, set", "Set"));
  assertEquals((await read(quoted, rule)).values, "1200.5|null");
  assertEquals(toldBy(await read(jsonOf('"Emma"|"Dune"|1984'))), "note");
});

Deno.test("one decision holds for all files of a run, and fits its target", async () => {
  const money = { kind: "decimal", digits: 9, scale: 2 };
  // The first file or the type of the target, the next file, its values, and what the source says of it.
  const samples = [
    ["1.234,50", "1.234", "1234", ""],
    ["31/01/2024", "01/02/2024", '"2024-02-01"', ""],
    ["9.9", "NA", "null", "note"],
    ["DE|US", "NA", '"NA"', ""],
    ["9.9", "soon", '"soon"', "warning"],
    ["A7|B8", "9,5", '"9,5"', "warning"],
    ["9,5", "1.25", "1.25", "warning"],
    [money, "1.234", '"1.234"', "warning"],
    [money, "2.5|3|soon", '2.5|3|"soon"', "warning"],
    [money, "1.234|0.5", "1.234|0.5", ""],
    [{ ...money, scale: 3 }, "1.234", "1.234", ""],
  ] as const;
  for (const [before, cells, expected, told] of samples) {
    const isFile = typeof before === "string";
    const target_types = new Map(isFile ? [] : [["C", before]]);
    const source = new TypedSource("auto", { target_types });
    if (isFile) await source.read(csvOf(before));
    source.notes.length = 0;
    const values = (await source.read(csvOf(cells))).join("|");
    assertEquals([values, toldBy(source)], [expected, told], cells);
  }
  const source = new TypedSource("auto", {});
  await source.read(jsonOf("9.9"));
  assertEquals(await source.read(jsonOf('"n/a"')), ["null"]);
  for (const [first, told] of [['"n/a"', "warning"], ['"soon"', "note"]]) {
    const later = new TypedSource("auto", {});
    await later.read(jsonOf(first!));
    await later.read(jsonOf("9.9"));
    assertEquals(toldBy(later), told, first);
  }
});
