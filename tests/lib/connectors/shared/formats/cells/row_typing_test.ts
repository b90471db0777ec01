import { assertEquals } from "@std/assert";
import { typesOption } from "../../../../../../lib/connectors/shared/files/types_option.ts";
import { RowTyping } from "../../../../../../lib/connectors/shared/formats/cells/row_typing.ts";
import type { InputFormat } from "../../../../../../lib/connectors/shared/formats/format.ts";
import { RowList } from "../../../../../../lib/connectors/shared/formats/row_list.ts";
import { Faults } from "../../../../../../lib/core/topology/faults.ts";
import { typeAt } from "../../../../../../lib/connectors/shared/column_types/data_type.ts";
import { rowsOf, shown } from "../../../../../fixtures/formats/rows.ts";

function read(types: unknown, text: string, format: InputFormat = "tsv") {
  const faults = new Faults();
  const typing = new RowTyping(typesOption.read(types, "types", faults));
  assertEquals(faults.none, true);
  const rows = rowsOf(
    format,
    new TextEncoder().encode(text),
    {},
    { rows: new RowList(typing) },
  );
  return { typing, rows, texts: rows.map(shown) };
}

/** The JSON of each cell of a column, or "!" for an unreadable row. */
function column(rule: unknown, cells: string): string {
  const lines = cells.split("|").map((cell) => `x\t${cell}`);
  const { rows } = read({ c: rule }, `id\tc\n${lines.join("\n")}`);
  return rows.map((row) => row.fault ? "!" : shown(row).slice(14, -1)).join(
    "|",
  );
}

Deno.test("a given type takes the usual spellings of its values, and no others", () => {
  const german = { type: "decimal", decimal_comma: true, thousands: "." };
  const samples: [unknown, string, string][] = [
    ["text", '007||""', '"007"|null|""'],
    [{ type: "text", keep_empty: true }, '|""', '""|""'],
    [{ type: "date", keep_empty: true }, '|""', "null|null"],
    ["integer", ' 007|+5|-3.0|""| |1.5|1,000|x', "7|5|-3|null|null|!|!|!"],
    [
      "integer",
      "9223372036854775807|9223372036854775808",
      "9223372036854775807|!",
    ],
    ["decimal", "1.50|-.5|5.|00.5|1e3|1,5", "1.50|-0.5|5|0.5|1e3|!"],
    ["decimal(4,2)", "12.345|123|12.3", "!|!|12.3"],
    [
      "double",
      "inf|0.12345678901234567891",
      '"Infinity"|0.12345678901234567891',
    ],
    [german, "1.234,5|-0,5|1.234|1.5|12.34,5", "1234.5|-0.5|1234|!|!"],
    [{ type: "double", decimal_comma: true }, "1,5|1.234", "1.5|!"],
    [{ type: "integer", thousands: " " }, "1\u00a0234 567|1 23", "1234567|!"],
    ["boolean", "Yes|f|0|TRUE|2", "true|false|false|true|!"],
    ["date", "2024-02-29|2023-02-29|1.2.2024", '"2024-02-29"|!|!'],
    [
      { type: "date", format: "%d.%m.%Y" },
      "1.2.2024|30.2.2024",
      '"2024-02-01"|!',
    ],
    ["time", "13:45|25:00", '"13:45:00"|!'],
    [
      "timestamp",
      "2024-01-02 03:04|2024-01-02|2024-01-02 03:04:05Z",
      '"2024-01-02T03:04:00"|"2024-01-02T00:00:00"|!',
    ],
    [
      "timestamptz",
      "2024-01-02 03:04:05.5+01|2024-01-02 03:04:05",
      '"2024-01-02T03:04:05.5+01:00"|!',
    ],
    [
      "uuid",
      "123E4567-E89B-12D3-A456-426614174000|123",
      '"123e4567-e89b-12d3-a456-426614174000"|!',
    ],
    ["json", '{"a": 1.0}|{', '{"a": 1.0}|!'],
    [
      { type: "integer", nulls: ["\\N", -999] },
      "\\N|-999|-9999",
      "null|null|-9999",
    ],
  ];
  for (const [rule, cells, expected] of samples) {
    assertEquals(column(rule, cells), expected, JSON.stringify(rule));
  }
});

Deno.test("infer gives all cells of a column one type", () => {
  const samples: [unknown, string, string][] = [
    ["infer", '1|.5||""', "1|0.5|null|null"],
    ["infer", '10115||""|01067', '"10115"|null|""|"01067"'],
    ["infer", "True|False", "true|false"],
    ["infer", '|""', 'null|""'],
    ["infer", "2024-01-02 03:04:05+00", '"2024-01-02T03:04:05+00:00"'],
    [{ nulls: ["NA"] }, "NA|3", "null|3"],
    [{ decimal_comma: true }, "1,5|2", "1.5|2"],
    [{ decimal_comma: true }, "1,5|1.5", '"1,5"|"1.5"'],
    [{ decimal_comma: true }, "a,b|1,5", '"a,b"|"1,5"'],
  ];
  for (const [rule, cells, expected] of samples) {
    assertEquals(column(rule, cells), expected, cells);
  }
});

Deno.test("a row that does not fit keeps its cells, and its fault has column, rule and value", () => {
  const { rows: [row] } = read({ a: "integer", b: "date" }, "a\tb\n1\tsoon\n");
  assertEquals(
    row!.fault,
    'line 2 does not fit "types": the column "b" must be a date such as "2026-01-31", found "soon"',
  );
  assertEquals(new TextDecoder().decode(row!.payload), '{"a":"1","b":"soon"}');
});

Deno.test("types change only the columns that they name, and announce only those", () => {
  const text = "id\tprice\tnote\n1\t\t\n";
  const some = read({ id: "integer", prize: "double" }, text);
  assertEquals(some.texts, ['{"id":1,"price":"","note":""}']);
  assertEquals(some.rows[0]!.cells, "n");
  assertEquals(some.typing.missing, ['"prize"; did you mean "price"?']);
  assertEquals(some.typing.typeOver(), {
    kind: "object",
    name: "",
    fields: [["id", { kind: "long" }]],
  });
  const all = read("text", text);
  assertEquals(all.texts, ['{"id":"1","price":null,"note":null}']);
  assertEquals(all.rows[0]!.cells, undefined);
  assertEquals(typeAt(all.typing.typeOver(), ["id"]), { kind: "string" });
});

Deno.test("types convert the named fields of JSON, and infer none of its strings", () => {
  const types = { a: "integer", b: "text", "*": { nulls: ["-"] } };
  const lines = '{"a":"5", "b":1.0, "c":"7"}\n{"c":"-","a":6}\n[1]\n{"a":{}}';
  assertEquals(read(types, lines, "jsonl").texts, [
    '{"a":5, "b":"1.0", "c":"7"}',
    '{"c":null,"a":6}',
    "[1]",
    'line 4 does not fit "types": the column "a" must be an integer of 64 bits, found {}',
  ]);
});

Deno.test("the option types names each rule that cannot work", () => {
  const samples = [
    ["int", 'types["*"].type'],
    [5, "types"],
    [{ a: 5 }, 'types["a"]'],
    [{ a: "decimal(2,5)" }, 'types["a"].type'],
    [{ a: { format: "%Y" } }, 'types["a"].format'],
    [{ a: { type: "date", format: "%Y" } }, 'types["a"].format'],
    [{ a: { thousands: "." } }, 'types["a"].thousands'],
  ] as const;
  for (const [types, field] of samples) {
    const faults = new Faults();
    typesOption.read(types, "types", faults);
    assertEquals(faults.withoutValues().map(({ field }) => field), [field]);
  }
});
