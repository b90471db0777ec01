import { assert } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import type { DataType } from "../../../../../lib/connectors/shared/column_types/data_type.ts";
import { fits } from "../../../../../lib/connectors/shared/column_types/fitting.ts";
import { UsualValues } from "../../../../../lib/connectors/shared/column_types/usual_values.ts";

const withUsualValues: readonly DataType[] = [
  ...(["tiny", "short", "int", "long", "double", "bigDecimal"] as const).map((
    kind,
  ) => ({ kind })),
  { kind: "decimal", digits: 3, scale: 2 },
  { kind: "number", digits: 19, scale: 0, isInteger: true, isDouble: false },
  { kind: "number", digits: 30, scale: 3, isInteger: false, isDouble: true },
  { kind: "time", form: "date", digits: 0 },
  { kind: "time", form: "local", digits: 3 },
  { kind: "time", form: "instant", digits: 6 },
];
const others: readonly DataType[] = [
  ...(["utiny", "float", "boolean", "null", "uuid"] as const).map((kind) => ({
    kind,
  })),
  { kind: "decimal", digits: -1, scale: 3 },
  { kind: "decimal", digits: 3, scale: -1 },
];

Deno.test("UsualValues has only values that fit their type", () => {
  const random = seededRandom(1), encoder = new TextEncoder();
  const parts = [
    "-",
    ".",
    "0",
    "7",
    "99",
    "128",
    "99999999",
    "e",
    "Z",
    "2026-01-31",
    "2026-01-31T08:00:00",
  ];
  const texts = Array.from(
    { length: 3_000 },
    (_, n) =>
      Array.from(
        { length: n % 6 },
        () => parts[Math.floor(random() * parts.length)],
      ).join(""),
  );
  for (const type of [...withUsualValues, ...others]) {
    const usual = new UsualValues(type), name = JSON.stringify(type);
    let found = 0;
    for (const json of texts.flatMap((text) => [text, `"${text}"`])) {
      const bytes = encoder.encode(json);
      for (const isCell of [false, true]) {
        if (!usual.has(bytes, 0, bytes.length, isCell)) continue;
        assert(
          fits(type, bytes, 0, bytes.length, isCell),
          `${json} in ${name}`,
        );
        found++;
      }
    }
    assert(found > 0 || others.includes(type), name);
  }
});
