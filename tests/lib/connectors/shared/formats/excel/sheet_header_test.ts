import { assertEquals, assertMatch } from "@std/assert";
import {
  rowsXml,
  workbookOf,
  zipRows,
} from "../../../../../fixtures/formats/zips.ts";

const merged = (...ranges: string[]) =>
  `<mergeCells>${
    ranges.map((range) => `<mergeCell ref="${range}"/>`).join("")
  }</mergeCells>`;

Deno.test("a sheet of a report has its header below labels, and with years", async () => {
  const heading = [["Report"], ["Created", "today"]];
  const cases: [(string | number)[][], string[]][] = [
    [
      [["Sales"], ["land", 2023, 2024], ["DE", 1, 2]],
      ['{"land":"DE","2023":1,"2024":2}'],
    ],
    [[...heading, [], ["a", "b", "c"], [1, 2, 3]], ['{"a":1,"b":2,"c":3}']],
    [
      [...heading, ["a", "b", "c", "d"], [1, 2, 3, 4]],
      ['{"a":1,"b":2,"c":3,"d":4}'],
    ],
    // A wide note below a table is no header.
    [
      [["a", "b"], [1, 2], [], ["w", "x", "y", "z"]],
      ['{"a":1,"b":2}', '{"a":"w","b":"x","column_3":"y","column_4":"z"}'],
    ],
  ];
  for (const [rows, expected] of cases) {
    const { texts } = await zipRows(workbookOf({ a: rowsXml(...rows) }));
    assertEquals(texts, expected);
  }
});

Deno.test("a sheet has its header below its titles", async () => {
  const table = [["id", "name"], [1, "a"]], row = '{"id":1,"name":"a"}';
  const read = (sheet: string, options = {}) =>
    zipRows(workbookOf({ a: sheet }), options);
  for (
    const titles of [
      [["Sales"]],
      [["Sales"], ["May 2024"], []],
      [[], [null, "Sales"], []],
    ]
  ) {
    const { texts, warnings } = await read(rowsXml(...titles, ...table));
    assertEquals(texts, [row]);
    assertMatch(`${warnings}`, /^Rows above the header are skipped.*"Sales"$/);
  }
  const cases: [string, object, string[]][] = [
    [rowsXml(["By", "Ann"], ...table), { skip_lines: 1 }, [row]],
    [rowsXml([], [], table[0]!, [], table[1]!, [null]), {}, [row]],
    [rowsXml([1, "a"]), { columns: ["id", "name"] }, [row]],
    [rowsXml([null, 1, "a"]), { columns: ["id", "name"] }, [row]],
    [rowsXml(["a"], ["b"]), {}, ['{"a":"b"}']],
    [rowsXml(["a", "b"]), {}, []],
    ["<sheetData/>", {}, []],
    // A series of pandas, whose index has no name.
    [rowsXml([null, "n"], ["a", "b"]), {}, ['{"column_1":"a","n":"b"}']],
    [rowsXml([" a ", "a", null, 2024], [1], [1, 2, 3, 4]), {}, [
      '{"a":1,"a_2":null,"2024":null}',
      '{"a":1,"a_2":2,"column_3":3,"2024":4}',
    ]],
    [rowsXml(["a", null, "b"], [1, 2, 3]) + merged("A1:B1"), {}, [
      '{"a":1,"a_2":2,"b":3}',
    ]],
    [
      rowsXml(["id", 2024], [null, "Q1", "Q2"], [1, 2, 3]) +
      merged("A1:A2", "B1:C1"),
      {},
      ['{"id":1,"2024 Q1":2,"2024 Q2":3}'],
    ],
    [
      rowsXml(["id", "Sales"], [null, 2023, 2024], [1, 2, 3]) +
      merged("A1:A2", "B1:C1"),
      {},
      ['{"id":1,"Sales 2023":2,"Sales 2024":3}'],
    ],
    [rowsXml(["id", "name"], ["a", "b", "c"]) + merged("B1:C1"), {}, [
      '{"id":"a","name":"b","name_3":"c"}',
    ]],
  ];
  for (const [sheet, options, expected] of cases) {
    const { texts, warnings } = await read(sheet, options);
    assertEquals([texts, warnings], [expected, []], sheet);
  }
  const { texts } = await read(rowsXml(["Sales"], [1, 2]) + merged("A1:B1"));
  assertMatch(`${texts}`, /row 2 has a value in column B .*"skip_lines"/);
});
