import { assertEquals } from "@std/assert";
import { conversionOf } from "../../../../../lib/connectors/postgres/mirror/conversions.ts";
import type { TargetColumn } from "../../../../../lib/connectors/postgres/mirror/target_table.ts";

function conversion(
  from: string,
  type: string,
  isKey = false,
  time_zone?: string,
  bytes_as_text = false,
) {
  const plainType = type.replace(/\(.*\)/, "");
  const column = { type, baseType: type, plainType, labels: [], comment: null };
  return conversionOf(
    ["v", from],
    column as unknown as TargetColumn,
    isKey,
    { time_zone, bytes_as_text },
  );
}

const local = "timestamp without time zone";

Deno.test("a zone holds only for a time that has none", () => {
  const instant = "timestamp with time zone";
  const { takes, cast } = conversion(local, instant, false, "Europe/Berlin")!;
  assertEquals(cast!("v"), "v::timestamp at time zone 'Europe/Berlin'");
  assertEquals(["2026-03-29T02:30:00", "2026-03-29T03:30:00"].map(takes), [
    false,
    true,
  ]);
  assertEquals(
    conversion(instant, "timestamp(0) with time zone", false, "Europe/Berlin")!
      .cast!("v"),
    "v::timestamp at time zone 'UTC'",
  );
});

Deno.test("two instants with one local time never share a key", () => {
  const passes = ["2026-10-25T00:30:00Z", "2026-10-25T01:30:00Z"];
  const taken = (isKey: boolean) =>
    passes.map(
      conversion("timestamp with time zone", local, isKey, "Europe/Berlin")!
        .takes,
    );
  assertEquals([taken(false), taken(true)], [[true, true], [false, true]]);
});

Deno.test("conversionOf() takes only the values that stay", () => {
  const pairs: [
    from: string,
    to: string,
    taken: string[],
    refused: string[],
  ][] = [
    [
      "double precision",
      "numeric(4,2)",
      ["-99.99", "1e-02", "1e+01", "0"],
      ["100", "1e-03", "1e+02"],
    ],
    ["numeric", "numeric(2,-2)", ["9900", "0.00"], ["150", "10000"]],
    ["bigint", "real", ["16777216"], ["16777217"]],
    ["bigint", "double precision", ["9007199254740992"], ["9007199254740993"]],
    ["double precision", "real", ["NaN", "3.4e+38"], ["1e+39", "1e-50"]],
    [
      "numeric(20,0)",
      "bigint",
      ["9223372036854775807"],
      ["9223372036854775808"],
    ],
    ["character(4)", "character(2)", ["ab  "], ["abc "]],
    [
      "json",
      "jsonb",
      ['{"a:":["\\":",{"a:":1}],"\\\\":"\\\\u0000"}', "1"],
      ['[{"a":1,"\\u0061":1}]', '"\\u0000"', ""],
    ],
    [
      "timestamp with time zone",
      local,
      ["0001-01-01T00:00:00Z BC", "infinity"],
      [],
    ],
    [
      "text",
      "timestamp with time zone",
      ["2026-01-02 03:04:05"],
      ["2026-01-02 03:04:05+02", "now"],
    ],
    ["interval", "interval(1)", ["P1DT0.5S", "P1Y"], ["PT0.55S"]],
    ["interval", "interval day", [], ["PT1H"]],
    ["text[]", "character varying(2)[]", ['[0:1]={"\\"a",NULL}'], ['{"ab "}']],
    ["bytea", "character varying(9)", [], ["\\x41"]],
    ["text", "money", [], ["1.005"]],
  ];
  for (const [from, to, taken, refused] of pairs) {
    const { takes } = conversion(from, to)!;
    assertEquals([...taken, ...refused].filter(takes), taken, `${from}, ${to}`);
  }
  assertEquals(conversion("integer", "bigint"), undefined);
  assertEquals(conversion("public.vector", "public.vector(3)"), undefined);
});

Deno.test("conversionOf() merges no keys, and finds their texts again", () => {
  const hex = "a".repeat(32), uuid = "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa";
  assertEquals(
    conversion("text", "uuid", true)!.takes(hex.toUpperCase()),
    false,
  );
  assertEquals(conversion("text", "numeric", true)!.takes("1.0"), false);
  const keys = [
    ["text", "uuid", uuid, uuid, hex],
    ["bytea", "uuid", uuid, `\\x${hex}`],
    ["text", "bytea", "\\xc3a9", "é"],
    ["smallint", "boolean", "false", "0"],
    ["bigint", "numeric(5,2)", "7.00", "7"],
    ["date", local, "2026-01-02 00:00:00", "2026-01-02"],
    [local, "date", "2026-01-02", "2026-01-02 00:00:00"],
  ] as const;
  for (const [from, to, stored, ...texts] of keys) {
    assertEquals(conversion(from, to, true)!.spellings!(stored), texts);
  }
});

Deno.test("bytes become a text only if they are UTF-8 that fits", () => {
  const { takes, spellings } = conversion(
    "bytea",
    "character varying(1)",
    true,
    "UTC",
    true,
  )!;
  assertEquals(
    ["\\xc3a9", "\\x", "\\xe9", "\\x00", "\\x6162"].map(takes),
    [true, true, false, false, false],
  );
  assertEquals(spellings!("é"), ["\\xc3a9"]);
  assertEquals(conversion("bytea", "bytea", true, "UTC", true), undefined);
});
