import { assertEquals } from "@std/assert";
import {
  changedColumns,
  columnFor,
  widerColumn,
  wordsFor,
} from "../../../../../../lib/connectors/shared/formats/parquet/column_choice.ts";
import {
  type DataType,
  decimalType,
} from "../../../../../../lib/connectors/shared/column_types/data_type.ts";

const plain = (kind: string) => ({ kind }) as DataType;
const object = (fields: Record<string, DataType>): DataType => (
  { kind: "object", fields: Object.entries(fields) }
);
const [long, double, text] = [plain("long"), plain("double"), plain("string")];
const date: DataType = { kind: "time", form: "date", digits: 0 };
const local: DataType = { kind: "time", form: "local", digits: 6 };
const columns: readonly DataType[] = [
  ...["null", "boolean", "utiny", "int", "ulong", "float", "uuid", "bytes"].map(
    plain,
  ),
  ...[long, double, text, plain("json"), date, local],
  ...[decimalType(9, 2), decimalType(38, 0), decimalType(38, 10)],
  { kind: "time", form: "instant", digits: 9 },
  ...[long, text].flatMap((item): DataType[] => [
    { kind: "list", item },
    { kind: "map", item },
    object({ a: item }),
    object({ b: item }),
  ]),
];

Deno.test("widerColumn() gives the same column in both orders, and a second join changes nothing", () => {
  for (const a of columns) {
    for (const b of columns) {
      const wide = widerColumn(a, b), pair = JSON.stringify([a, b]);
      for (
        const other of [
          widerColumn(b, a),
          widerColumn(wide, a),
          widerColumn(wide, b),
        ]
      ) {
        assertEquals(changedColumns(wide, other), [], pair);
      }
    }
  }
});

Deno.test("widerColumn() keeps numbers as numbers, within the 38 digits that readers have", () => {
  for (
    const [a, b, words] of [
      [plain("utiny"), plain("tiny"), "int16"],
      [long, plain("float"), "double"],
      [long, plain("ulong"), "decimal(38, 0)"],
      [double, decimalType(9, 2), "decimal(38, 2)"],
      [decimalType(38, 1), decimalType(38, 2), "decimal(38, 2)"],
      [date, local, "timestamp(6)"],
      [long, date, "text"],
      [text, object({}), "json"],
    ] as const
  ) assertEquals(wordsFor(widerColumn(a, b)), words);
});

Deno.test("columnFor() takes the first type that holds all digits", () => {
  const numbers = {
    kind: "number",
    isInteger: false,
    isDouble: false,
  } as const;
  assertEquals(
    [20, 37].map((digits) =>
      wordsFor(columnFor({ ...numbers, digits, scale: 2 }))
    ),
    ["decimal(38, 2)", "text"],
  );
});

Deno.test("changedColumns() names new and wider columns, in any order of fields", () => {
  assertEquals(
    changedColumns(
      object({ a: object({ n: long }), b: text, c: plain("null") }),
      object({ c: text, b: text, a: object({ n: double }), d: date }),
    ),
    [
      { column: "c", from: undefined, to: "text" },
      { column: "a.n", from: "int64", to: "double" },
      { column: "d", from: undefined, to: "date" },
    ],
  );
});
