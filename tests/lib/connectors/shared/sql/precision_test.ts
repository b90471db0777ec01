import { assertEquals } from "@std/assert";
import {
  days,
  decimals,
  elements,
  float32,
  float64,
  type Precision,
  seconds,
} from "../../../../../lib/connectors/shared/sql/precision.ts";

const time = (rest: string): string => `"2026-01-31T13:45:00${rest}"`;

Deno.test("Precision finds the values with more digits than their column", () => {
  // Each precision has the values that it keeps, and those that it rounds.
  const cases: [Precision, string[], string[]][] = [
    [
      decimals(2),
      ["1.25", '"-1.2500"', "1234", "1.255e1", "0.000", '"NaN"'],
      ["1.255", '"0.001"', "1e-3", "1.25E-1"],
    ],
    [decimals(0), ["100", "7.0"], ["0.5"]],
    [decimals(-2), ["300", "0"], ["310", "5"]],
    [
      float32,
      ["0.1", "16777216", "0.000123456", "0.10000000149011612"],
      ["16777217", '"3.141592653"', "52.5200066"],
    ],
    [float64, [
      "9007199254740992",
      "0.30000000000000004",
      "0.10000000000000001",
      "1.0000000000000001E-05",
    ], [
      "99999999999999.99",
      "3.14159265358979323846",
      "-9007199254740993",
      '"9007199254740993"',
    ]],
    [
      seconds(3, 10),
      [time("Z"), time(".123000+02:00"), "1718000000.123"],
      [time(".1234Z"), '"13:45:00.1234"', "1718000000.1234"],
    ],
    [seconds(0, 10), ['"31.01.2026 13:45:00"'], ['"31.01.2026 13:45:00.5"']],
    [
      elements(decimals(2)),
      ["[1.25, null]", '"{1.250,NULL}"', "[]"],
      ["[[1, 2], [3, 1.255]]", '["1.255"]', '"{1, 0.001}"'],
    ],
    [elements(days), ['["2026-01-31"]'], [`[${time("Z")}]`]],
    [days, ['"2026-01-31"', '"2026-01-31T00:00:00+02:00"'], [time("Z")]],
  ];
  for (const [{ exactBytes, rounds }, kept, changed] of cases) {
    const found = [...kept, ...changed].filter((json) =>
      json.length > exactBytes &&
      rounds(new TextEncoder().encode(`[${json},1.2345]`), 1, json.length + 1)
    );
    assertEquals(found, changed);
  }
});
