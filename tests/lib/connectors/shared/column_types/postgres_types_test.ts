/** PostgreSQL's types in the model, and at each target. */
import { assertEquals } from "@std/assert";
import {
  type DataType,
  decimalType,
} from "../../../../../lib/connectors/shared/column_types/data_type.ts";
import {
  columnType,
  isTypeName,
  nameOfType,
  typeNamed,
  typeWithId,
  withoutSize,
} from "../../../../../lib/connectors/shared/column_types/postgres_types.ts";
import { recordedTypes } from "../../../../fixtures/table/recorded_types.ts";
import { targetTypes } from "../../../../fixtures/table/target_types.ts";
import { typeText } from "../../../../fixtures/table/type_text.ts";

Deno.test("with keep_text, each target makes of each type what d4ace07 made of it", async () => {
  let count = 0;
  for (const [released, names] of recordedTypes("target_types.txt")) {
    for (const name of names) {
      const [type, base] = name.split(" = ");
      const found = await targetTypes(base ? ["c", type!, base] : ["c", type!]);
      // The sink casts `json` as it does `jsonb`, because a member would turn JSON's null into NULL.
      const wanted = name === "json"
        ? released.replace("| member |", "| json |")
        : released;
      assertEquals(found, wanted, name);
      count++;
    }
  }
  assertEquals(count, 184);
});

Deno.test("columnType() reads sizes and arrays, and the base of a type that is not built in", () => {
  for (
    const [wanted, type, base] of [
      ["short", "smallint"],
      ["bigDecimal", "numeric"],
      ["decimal/20/0", "numeric(20)"],
      ["decimal/7/-2", "numeric(5,-2)"],
      ["string/40", "character varying(40)"],
      ["[time/instant/3]", "timestamp(3) with time zone[]"],
      ["zonedClock/6", "time with time zone"],
      ["other/character/5", "character(5)"],
      ["[[decimal/7/2]]", "public.prices[]", "numeric(9,2)[][]"],
      ["string", "public.mood", "text"],
      ["[other/ltree/ltree]", "public.ltree[]", "text[]"],
      ["int", "public.ltree", "integer"],
    ] as const
  ) {
    const found = columnType(base ? ["c", type, base] : ["c", type]);
    assertEquals(typeText(found), wanted);
  }
});

Deno.test("typeWithId() reads the modifier of a decimal, whose scale has a sign", () => {
  const numeric = (precision: number, scale: number) =>
    typeWithId(1700, (precision << 16 | scale & 0x7ff) + 4);
  assertEquals(numeric(9, 2), decimalType(9, 2));
  assertEquals(numeric(1000, -1000), decimalType(1000, -1000));
  assertEquals(typeWithId(1700, -1), typeNamed("numeric"));
  assertEquals(typeWithId(1184, 3), typeNamed("timestamp with time zone"));
  assertEquals(typeWithId(1007, -1), typeNamed("text"));
});

Deno.test("nameOfType() gives the columns of create: true", () => {
  const kinds = ["string", "bigDecimal", "boolean", "json", "mixed", "null"];
  assertEquals(
    kinds.map((kind) => nameOfType({ kind } as DataType)),
    ["text", "numeric", "boolean", "jsonb", "text", "text"],
  );
});

Deno.test("withoutSize() keeps a size if the type would mean less without it", () => {
  for (
    const [type, wanted = type] of [
      ["numeric(5,-2)[]", "numeric[]"],
      ["character varying(5)", "character varying"],
      ["time(3) with time zone", "time with time zone"],
      ["character(5)"],
      ["bit(4)"],
      ['public."a(1)"'],
    ]
  ) assertEquals(withoutSize(type!), wanted);
});

Deno.test("isTypeName() refuses a text with more than a type", () => {
  const names = ["interval day to second(3)[]", '"a ""b"""."c;"', "s.t(P,-4)"];
  const others = ["", "text; select 1", "text default f()", '"a"b"', "t(1) x"];
  assertEquals([...names, ...others].filter(isTypeName), names);
});

Deno.test("no other file has the name of a type that only PostgreSQL spells so", () => {
  const names =
    /"smallint"|double precision|character varying|time zone["'`$)]|numeric\\?\(|endsWith\("\[\]"\)/;
  const found: string[] = [];
  const search = (folder: URL): void => {
    for (const { name, isDirectory } of Deno.readDirSync(folder)) {
      const url = new URL(isDirectory ? `${name}/` : name, folder);
      if (isDirectory) search(url);
      else if (
        name.endsWith(".ts") &&
        names.test(
          Deno.readTextFileSync(url).replace(/\/\*\*.*?\*\/|\/\/ [^\n]*/gs, ""),
        )
      ) found.push(url.href.replace(/.*\/lib\//, "lib/"));
    }
  };
  search(new URL("../../../../../lib/", import.meta.url));
  assertEquals(found, ["lib/connectors/shared/column_types/postgres_types.ts"]);
});
