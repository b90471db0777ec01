import { assertEquals } from "@std/assert";
import {
  commonType,
  holderOf,
  storedText,
  typeOf,
  widerType,
  withColumn,
} from "../../../../../lib/connectors/clickhouse/mirror/layout.ts";

Deno.test("typeOf() is text unless ClickHouse has the type, and is wide for a key", () => {
  for (
    const [type, plain, key] of [
      ["smallint", "Int16", "Int64"],
      ["uuid", "UUID", "UUID"],
      ["numeric(76,2)", "Decimal(76, 2)", "Decimal(76, 2)"],
      ["numeric", "Decimal(38, 9)", "Int64"],
      ["real", "Float32", "String"],
      ["numeric(77,2)", "String", "String"],
      ["numeric(2,5)", "String", "String"],
      ["numeric(5,2)[]", "String", "String"],
      [
        "timestamp(3) with time zone",
        "DateTime64(6, 'UTC')",
        "DateTime64(6, 'UTC')",
      ],
    ] as const
  ) {
    assertEquals([false, true].map((is) => typeOf(["c", type], is)), [
      plain,
      key,
    ]);
  }
});

Deno.test("storedText() gives a value one text, whatever its column has become", () => {
  const time = "timestamp with time zone";
  for (
    const [type, text, stored] of [
      [time, "2026-01-31T10:00:00.25Z", "2026-01-31 10:00:00.250000"],
      [time, "2026-01-31 10:00:00+00", "2026-01-31 10:00:00.000000"],
      [time, "2026-01-31T10:00:00Z BC", "2026-01-31T10:00:00Z BC"],
      ["numeric(5,2)", "100.00", "100"],
      ["numeric(5,0)", "100", "100"],
      ["numeric", "1.50", "1.50"],
      ["boolean", "f", "false"],
    ] as const
  ) assertEquals(storedText(["c", type], text), stored);
});

Deno.test("commonType() never narrows", () => {
  for (
    const [a, b, common] of [
      ["Int16", "Int64", "Int64"],
      ["Float32", "Float64", "Float64"],
      ["Int32", "Decimal(5, 2)", "Decimal(12, 2)"],
      ["Decimal(76, 0)", "Decimal(5, 2)", "String"],
      ["Int64", "Float64", "String"],
    ] as const
  ) assertEquals([commonType(a, b), commonType(b, a)], [common, common]);
});

Deno.test("holderOf() refuses what the server would wrap or round", () => {
  for (
    const [type, held, others] of [
      ["Int16", ["-32768", "32767"], ["32768", "1.5", ""]],
      ["Decimal(4, 2)", ["-99.99", "0"], ["100", "0.001", "NaN", ""]],
      ["Decimal(2, 2)", ["0.99"], ["1"]],
      ["Date32", ["1900-01-01", "2299-12-31"], ["2300-01-01", "2000-01-01 BC"]],
    ] as const
  ) assertEquals([...held, ...others].filter(holderOf(type)!), [...held]);
  assertEquals(holderOf("DateTime"), undefined);
});

Deno.test("widerType() adds digits while ClickHouse has them", () => {
  assertEquals(
    ["0.0123456789000", "1".repeat(30), "1".repeat(68), "NaN", "007"]
      .map((text) =>
        widerType("Decimal(38, 9)", ["n", "numeric"], ["1", text])
      ),
    ["Decimal(39, 10)", "Decimal(39, 9)", "String", "String", "String"],
  );
  assertEquals(widerType("Int64", ["id", "numeric"], ["1.50"]), "String");
});

Deno.test("withColumn() leaves texts, functions and the table's name", () => {
  assertEquals(
    withColumn(
      "CREATE TABLE d.`a (b` (`day` Date32, `n` Int8 COMMENT 'day') PARTITION BY day(day) ORDER BY (day, n)",
      ["day", "Date32"],
      ["$&", "String"],
    ),
    "(`$&` String, `n` Int8 COMMENT 'day') PARTITION BY day(`$&`) ORDER BY (`$&`, n)",
  );
});
