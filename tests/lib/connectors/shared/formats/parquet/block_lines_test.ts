/** Drawn Parquet files are read with blocks and without. The records, warnings and cursors must be the same. */
import { assert, assertEquals } from "@std/assert";
import { blockFacts } from "../../../../../../lib/connectors/shared/files/format_options.ts";
import { typesOption } from "../../../../../../lib/connectors/shared/files/types_option.ts";
import { Faults } from "../../../../../../lib/core/topology/faults.ts";
import { typeNamed } from "../../../../../../lib/connectors/shared/column_types/postgres_types.ts";
import { parquetOf } from "../../../../../fixtures/formats/parquet_bytes.ts";
import { parquetRowsInBlocks } from "../../../../../fixtures/formats/taken_rows.ts";
import { Chance } from "../../../../../simulation/chance.ts";
import { testSeeds } from "../../../../../fixtures/test_seed.ts";

/** The type of a column, its usual values as JSON, and the values that a block cannot have. */
const kinds: readonly (readonly [string, string, string?])[] = [
  ["smallint", "0|-7|32767"],
  ["bigint", "1|-4294967297|9223372036854775807"],
  ["numeric(9,2)", "12.50|-0.01|9999999.99"],
  ["numeric(30,4)", "0|-12345678901234567890.1234"],
  ["real", '0.1|-0.0|1e30|"NaN"'],
  ["double precision", '0.14285714285714285|1e-300|"-Infinity"|2'],
  ["boolean", "true|false"],
  ["date", '"2026-01-31"|"0001-01-01"', '"infinity"|"0000-01-01"'],
  ["time", '"13:45:00"|"00:00:00.125"'],
  ["timestamptz", '"2026-01-31T10:00:00.5Z"', '"-infinity"'],
  ["timestamp", '"1969-12-31T23:59:59.000001"', '"infinity"'],
  ["uuid", '"c4ca4238-a0b9-2382-0dcc-509a6f75849b"'],
  ["bytea", String.raw`"\\x"|"\\x00ff"`],
  [
    "text",
    String.raw`""|"Zoë😀"|"a\tb\n\"c\"\r"|"\\N"|"\u0001\b"`,
    '"\\u0000"',
  ],
  ["jsonb", String.raw`{"a":"\\\n"}|[1,"é"]|"x"|1.50`],
];
/** The first batch has only records. These rows fill it. */
const paddedRows = 2, padding = "p".repeat(270_000), rowCount = 300;

function drawnFile(chance: Chance, table: typeof kinds, odds: number) {
  const rows = Array.from({ length: paddedRows + rowCount }, (_, n) => {
    const members = table.map(([, usual, odd = usual], k) => {
      const texts = chance.happens(odds) ? odd : `${usual}|null`;
      return `"c\\"${k}":${chance.pick(texts.split("|"))}`;
    });
    const size = n < paddedRows ? Infinity : chance.pick([0, 9, odds && 4_000]);
    return `{${members},"pad":"${padding.slice(0, size)}"}`;
  });
  const fields = table.map(([name], k) => [`c"${k}`, typeNamed(name)] as const);
  return parquetOf(rows, { kind: "object", name: "", fields });
}

const typesOf = (given: unknown) => ({
  types: typesOption.read(given, "types", new Faults()),
});

Deno.test("the lines of Parquet stand for the same records, with the same warnings and cursors", async () => {
  let inBlocks = 0;
  // Some seeds need more files until enough rows have come in blocks.
  for (const [files, seed] of testSeeds(30).entries()) {
    if (files >= 6 && inBlocks > 2 * rowCount) break;
    const chance = new Chance(seed, "parquet");
    const file = await drawnFile(chance, chance.shuffled(kinds), 0.002);
    const options = seed % 3 ? typesOf("auto") : {};
    inBlocks += await parquetRowsInBlocks(file, `seed ${seed}`, 0, options);
  }
  assert(inBlocks > 2 * rowCount, `${inBlocks} rows in blocks`);
});

Deno.test("usual values of Parquet do not end a block, but a rule or a nested column does", async () => {
  const chance = new Chance(1, "parquet");
  const file = await drawnFile(chance, kinds, 0);
  assertEquals(await parquetRowsInBlocks(file, "usual"), rowCount);
  const rule = typesOf({ "*": "auto", 'c"0': "text" });
  assertEquals(await parquetRowsInBlocks(file, "rule", 0, rule), 0);
  const nested = await drawnFile(chance, [["integer[]", "[1]|[]"]], 0);
  assertEquals(await parquetRowsInBlocks(nested, "nested"), 0);
});

Deno.test("a read of Parquet that resumes has the same cursors in blocks", async () => {
  const rows = Array.from({ length: 2_200 }, (_, id) => ({ id }));
  const file = await parquetOf(rows);
  assertEquals(await parquetRowsInBlocks(file, "resumed", 101), 99);
});

Deno.test("a source of Parquet sends blocks without `types`", () => {
  const sends = (format?: string, path?: string) =>
    !!blockFacts({ format, path, types: undefined }).sendsBlocks;
  assertEquals(
    [sends("parquet"), sends(undefined, "*.parquet"), sends("auto", "a.csv")],
    [true, true, false],
  );
});
