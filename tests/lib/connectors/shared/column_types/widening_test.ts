/** Which type holds two others. */
import { assert, assertEquals } from "@std/assert";
import { basicType } from "../../../../../lib/connectors/shared/column_types/basic_type.ts";
import {
  type DataType,
  decimalType,
  typeAt,
} from "../../../../../lib/connectors/shared/column_types/data_type.ts";
import {
  holds,
  joined,
} from "../../../../../lib/connectors/shared/column_types/widening.ts";
import {
  extremeValue,
  isValueOf,
  randomTypes,
} from "../../../../fixtures/table/random_types.ts";
import { typeText } from "../../../../fixtures/table/type_text.ts";
import { Chance } from "../../../../simulation/chance.ts";
import { testSeeds } from "../../../../fixtures/test_seed.ts";

const plain = (kind: string) => ({ kind }) as DataType;
const time = (digits: number, form = "instant") =>
  ({ kind: "time", form, digits }) as DataType;
const number = (digits: number, scale: number, isDouble: boolean): DataType => (
  { kind: "number", digits, scale, isInteger: false, isDouble }
);
const object = (name: string, fields: Record<string, DataType>): DataType => (
  { kind: "object", name, fields: Object.entries(fields) }
);

Deno.test("joined() gives the narrowest type for both, or mixed", () => {
  const cases = [
    [plain("null"), plain("bytes"), "bytes"],
    [plain("int"), plain("long"), "long"],
    [plain("utiny"), plain("uint"), "uint"],
    [plain("ushort"), plain("tiny"), "int"],
    [plain("ulong"), plain("tiny"), "decimal/20/0"],
    [plain("short"), decimalType(3, 2), "decimal/5/2"],
    [plain("bigDecimal"), plain("ulong"), "bigDecimal"],
    [decimalType(99, 2), decimalType(9, 2), "decimal/97/2"],
    [plain("uuid"), { kind: "enum", labels: ["a"] }, "string"],
    [plain("float"), plain("double"), "double"],
    [plain("long"), plain("double"), "mixed"],
    [plain("string"), plain("bytes"), "mixed"],
    [plain("mixed"), plain("bytes"), "mixed"],
    [plain("long"), decimalType(9, 2), "decimal/19/2"],
    [decimalType(76, 0), decimalType(9, 2), "mixed"],
    [time(3), time(6), "time/instant/6"],
    [time(6), time(6, "local"), "mixed"],
    [number(20, 1, false), number(1, 9, true), "number/20/9/false/false"],
    [number(20, 1, false), number(1, 30, true), "mixed"],
  ] as const;
  for (const [a, b, wanted] of cases) {
    assertEquals([joined(a, b), joined(b, a)].map(typeText), [wanted, wanted]);
  }
});

Deno.test("joined() keeps the order of fields, and lets the caller settle a conflict", () => {
  const list: DataType = { kind: "list", item: plain("int") };
  const a = object("A", { x: plain("int"), y: list });
  const b = object("B", {
    z: plain("json"),
    y: plain("long"),
    x: plain("long"),
  });
  assertEquals(typeText(joined(a, b)), "{x:long y:mixed z:json}");
  const both = joined(a, b, (first) => first);
  assertEquals(typeText(both), "{x:long y:[int] z:json}");
  assertEquals("name" in both && both.name, undefined);
  assertEquals(
    [["y", "0"], ["x", "more"], ["none"]].map((path) =>
      typeAt(both, path).kind
    ),
    ["int", "null", "null"],
  );
});

/** The order of fields and labels follows the first type, and means nothing for the values. */
function sortedText(type: DataType): string {
  return JSON.stringify(
    type,
    (name, part) =>
      name === "fields" || name === "labels" ? part.toSorted() : part,
  );
}

Deno.test("joined() keeps its laws for random types", () => {
  for (const seed of testSeeds(3_000)) {
    const draw = randomTypes(new Chance(seed, "types"));
    const [a, b, c] = [draw(), draw(), draw()], both = joined(a, b);
    const hint = `SEED ${seed}: ${[a, b, c].map(typeText).join(", ")}`;
    const same = (x: DataType, y: DataType) =>
      assertEquals(sortedText(x), sortedText(y), hint);
    same(joined(a, a), a);
    same(joined(a, plain("null")), a);
    same(both, joined(b, a));
    assert(holds(both, a) && holds(both, b), hint);
    // Routers join the stored entries in any order.
    const [x, y, z] = [basicType(a), basicType(b), basicType(c)];
    same(joined(joined(x, y), z), joined(x, joined(y, z)));
    same(basicType(joined(x, y)), joined(x, y));
  }
});

Deno.test("joined() and basicType() lose no value of random types", () => {
  let exact = 0;
  for (const seed of testSeeds(3_000)) {
    const chance = new Chance(seed, "values"), draw = randomTypes(chance);
    const types = [draw(), draw(), draw()];
    const all = types.reduce((all, each) => joined(all, each));
    if (!typeText(all).includes("mixed")) exact++;
    for (const type of [...types, ...types]) {
      const value = extremeValue(type, chance);
      for (const wide of [type, all, basicType(all)]) {
        assert(
          isValueOf(wide, value),
          `SEED ${seed}: ${typeText(wide)} lacks ${JSON.stringify(value)}`,
        );
      }
    }
  }
  // "mixed" has every value, so it must not be the usual answer.
  assert(exact > 1_500, `${exact}`);
});
