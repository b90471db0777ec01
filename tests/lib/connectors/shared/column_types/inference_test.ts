import { assert, assertEquals } from "@std/assert";
import {
  type DataType,
  decimalType,
} from "../../../../../lib/connectors/shared/column_types/data_type.ts";
import { fits } from "../../../../../lib/connectors/shared/column_types/fitting.ts";
import {
  TypeSample,
  widened,
} from "../../../../../lib/connectors/shared/column_types/inference.ts";
import {
  cell,
  json,
  time,
  type Value,
} from "../../../../fixtures/table/values.ts";

function nameOf(type: DataType): string {
  if (type.kind === "time") return `${type.form} ${type.digits}`;
  if (type.kind === "decimal") return `decimal ${type.digits}.${type.scale}`;
  if (type.kind !== "number") return type.kind;
  return type.isInteger ? "integer" : type.isDouble ? "fraction" : "digits";
}

/** Also checks that the order does not matter, and that each value fits the result. */
function sampled(values: readonly Value[], announced?: DataType): string {
  const [type, reversed] = [values, values.toReversed()].map((each) => {
    const sample = new TypeSample(announced);
    for (const value of each) sample.add(...value);
    return sample.type;
  });
  assertEquals(type, reversed);
  for (const value of values) assert(fits(type!, ...value), nameOf(type!));
  return nameOf(type!);
}

function assertColumns(
  valueOf: (text: string) => Value,
  expected: { readonly [type: string]: readonly string[] },
): void {
  for (const [type, columns] of Object.entries(expected)) {
    for (const column of columns) {
      const values = column.split("|").map((text) => valueOf(text));
      assertEquals(sampled(values), type, column);
    }
  }
}

Deno.test("TypeSample gives cells the most useful type", () => {
  assertColumns(cell, {
    null: ["|"],
    boolean: ["true|False||TRUE"],
    integer: ["0|-5||12", "9223372036854775807|-9223372036854775808"],
    fraction: [
      "1|1.5",
      "5.0",
      ".5|-.097",
      "-0",
      "1e-05|1e+16|1.0E10|1e-320",
      "1e16|0.5",
      "19.989999999999998|0.10000000000000001|1.000000000000000056e-01",
    ],
    digits: [
      "9223372036854775808",
      "10000000000000000000",
      "9007199254740993|0.5",
      "0.12345678901234567891",
    ],
    double: ["NaN|1.5", "inf|-inf|1", "-Infinity|nan"],
    "date 0": ["2024-02-29|2000-02-29|0001-01-01|2024-08-31"],
    "clock 3": ["13:45:00|23:59:59.125"],
    "local 0": ["2024-01-02|2024-01-02 03:04", "2024-01-02T03:04:05.000000"],
    "local 9": ["2024-01-02 03:04:05.123456789"],
    "instant 1": [
      "2024-01-02 03:04:05+00|2024-01-02T03:04:05.5Z|2024-01-02T03:04:05-0130|2024-01-02 03:04:05+05:30",
    ],
  });
});

Deno.test("TypeSample keeps cells as text if a type would change them", () => {
  assertColumns(cell, {
    string: [
      ...["007|1", "+49170", "1.", " 1", "1,5", "0x1F", "-", ".", "1e", "e5"],
      ...["1e5", "12E3|17", "1|true", "tRUE", "t|f", "Nan", "inf|Rome"],
      ...["9007199254740993|NaN", "1".repeat(39), "1.0e999", "13:45"],
      ...["01/02/2024", "2023-02-29", "1900-02-29", "2024-04-31", "0000-01-01"],
      ...["2024-01-02 24:00:00", "2016-12-31 23:59:60", "2024-01-02|5"],
      ...["2024-01-02 03:04:05.1234567891", "2024-01-02 03:04:05+16:00"],
      "2024-01-02 03:04:05|2024-01-02 03:04:05Z",
      "2024-01-02|2024-01-02 03:04:05Z",
    ],
  });
});

Deno.test("TypeSample takes the kinds of JSON, and its dates", () => {
  assertColumns(json, {
    null: ["null"],
    integer: ["1|null"],
    fraction: ["5.0", "1e5", "1|2.5"],
    double: ['1.5|"NaN"'],
    bigDecimal: ["1e400"],
    string: ['"123"', '"true"', '"NaN"', '""', '"2024-01-02"|""'],
    "date 0": ['"2024-01-02"'],
    json: ["{}|[1]"],
    mixed: ['1|"1"', "true|1", '{}|"a"', '{}|"NaN"'],
  });
});

Deno.test("TypeSample takes an announced type only if it holds the values", () => {
  const bytes: DataType = { kind: "bytes" };
  const samples: [DataType, string, string][] = [
    [{ kind: "double" }, '5|"NaN"|100000000000000000000', "double"],
    [{ kind: "float" }, "0.1|16777216|3.4028235e+38", "float"],
    [{ kind: "float" }, "0.123456789", "fraction"],
    [{ kind: "long" }, "null", "long"],
    [{ kind: "long" }, "19.99|5", "fraction"],
    [{ kind: "long" }, '"5"', "string"],
    [{ kind: "utiny" }, "0|255", "utiny"],
    [{ kind: "utiny" }, "256", "integer"],
    [{ kind: "tiny" }, "-129", "integer"],
    [{ kind: "ulong" }, "18446744073709551615", "ulong"],
    [decimalType(5, 2), "123.450|0", "decimal 3.2"],
    [decimalType(5, 2), "1.234", "fraction"],
    [{ kind: "string" }, '"2024-01-02"', "string"],
    [{ kind: "string" }, "5", "integer"],
    [{ kind: "string", length: 2 }, '"2024-01-02"', "string"],
    [{ kind: "enum", labels: ["a"] }, '"a"', "enum"],
    [{ kind: "enum", labels: ["a"] }, '"b"', "string"],
    [{ kind: "uuid" }, '"123e4567-e89b-12d3-a456-426614174000"', "uuid"],
    [{ kind: "uuid" }, '"123E4567-E89B-12D3-A456-426614174000"', "string"],
    [time("instant", 6), '"2024-01-02T03:04:05Z"', "instant 6"],
    [time("instant", 6), '"2024-01-02"', "date 0"],
    [{ kind: "list", item: { kind: "int" } }, "[1,null]|[]", "list"],
    [{ kind: "list", item: { kind: "int" } }, "[1.5]", "json"],
    [bytes, '"aGVsbG8="|"cafe"|""|"AAAAAAAAAAAAAAA0"', "bytes"],
    [bytes, '"AAEC"', "bytes"],
    [bytes, '"cafe"|""', "string"],
    [bytes, '"507F1F77BCF86CD799439011"', "string"],
    [bytes, '"aGVsbG8="|"507f1f77bcf86cd799439011"', "string"],
    [bytes, '"hello"', "string"],
    [{ kind: "bytes", isHex: true }, '"\\\\x00ff"', "bytes"],
    [{ kind: "bytes", isHex: true }, '"aGVsbG8="', "string"],
  ];
  for (const [announced, column, expected] of samples) {
    const values = column.split("|").map((text) => json(text));
    assertEquals(sampled(values, announced), expected, column);
  }
});

Deno.test("widened() finds the type for a later value", () => {
  const long: DataType = { kind: "long" };
  const samples: [DataType, Value, string][] = [
    [long, cell("5"), "long"],
    [long, cell(""), "long"],
    [long, cell("1.5"), "bigDecimal"],
    [long, cell("9223372036854775808"), "bigDecimal"],
    [long, cell("007"), "string"],
    [long, cell("1e5"), "string"],
    [long, json('"5"'), "mixed"],
    [{ kind: "short" }, json("70000"), "long"],
    [{ kind: "float" }, json("0.123456789"), "double"],
    [{ kind: "double" }, json("9007199254740993"), "bigDecimal"],
    [decimalType(4, 2), json("123.456"), "decimal 3.3"],
    [decimalType(4, 2), json('"NaN"'), "bigDecimal"],
    [time("date", 0), cell("2024-01-02 03:04:05"), "local 0"],
    [time("date", 0), json('"soon"'), "string"],
    [time("local", 6), cell("2024-01-02 03:04:05.1234567"), "local 7"],
    [{ kind: "boolean" }, cell("maybe"), "string"],
    [{ kind: "uuid" }, json('"2024-01-02"'), "string"],
    [{ kind: "null" }, cell("2.5"), "fraction"],
  ];
  for (const [type, value, expected] of samples) {
    const wider = widened(type, ...value);
    assertEquals(nameOf(wider), expected, new TextDecoder().decode(value[0]));
    assert(fits(wider, ...value));
  }
});
