/** Random JSON, over several runs into one folder or one file: each record loads, keeps its values, and has the same columns. */
import { globSync } from "node:fs";
import { assert, assertEquals } from "@std/assert";
import { fileSink } from "../../../lib/connectors/file/definition.ts";
import { driver } from "../../../lib/connectors/file/sink.ts";
import { changedColumns } from "../../../lib/connectors/shared/formats/parquet/column_choice.ts";
import { factsOf } from "../../../lib/connectors/shared/formats/parquet/file_facts.ts";
import {
  exactJson,
  isMembers,
  unscaledOf,
} from "../../../lib/connectors/shared/formats/typed_values.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { Chance } from "../../simulation/chance.ts";
import { rowsIn } from "./parquet_files.ts";
import { testSeeds } from "../../fixtures/test_seed.ts";

const families = [
  [
    "0",
    "-7",
    "2.5",
    "-0.125",
    "1e21",
    "9007199254740993",
    "0.30000000000000004",
  ],
  ["1", "-99999999999999999999", "1.0000000000000000000001", "1e300", "1e-400"],
  ['"2026-01-31"', '"0001-01-01"', '"a\\n\\u00e9"', '""', '"NaN"', '"007"'],
  ["true", "false"],
];

/** A field mostly keeps its kind, so that not all columns become JSON. */
function randomValues(chance: Chance, depth = 0): () => string {
  const family = chance.pick(families), kind = chance.below(depth < 2 ? 4 : 2);
  const inner = [0, 1, 2].map(() =>
    kind > 1 ? randomValues(chance, depth + 1) : () => ""
  );
  const names = chance.pick([["a", "b", "c"], ["1", "2", "3"], ["1", "b", ""]]);
  return () => {
    if (chance.happens(0.3)) return "null";
    if (chance.happens(0.04)) return randomValues(chance, depth)();
    if (kind < 2) return chance.pick(family);
    const some = [0, 1, 2].filter(() => chance.happens(0.5));
    return kind === 2
      ? `[${some.map(() => inner[0]!())}]`
      : `{${some.map((n) => `"${names[n]}":${inner[n]!()}`)}}`;
  };
}

/** A missing field counts as null. A number counts by its value, also in a column of text. */
function plain(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(plain);
  if (!isMembers(value)) {
    return value === "007" ? value : unscaledOf(value, 400) ?? value;
  }
  return Object.fromEntries(
    Object.entries(value).filter(([, each]) => each !== null)
      .map(([name, each]) => [name, plain(each)]),
  );
}

/** Puts the booleans back that have become text. That is right only in a column with other scalars. */
function withBooleans(found: unknown, sent: unknown[]): unknown {
  if (found === "true" || found === "false") {
    const isMixed = sent.some((it) => it != null && typeof it !== "boolean");
    return isMixed ? found === "true" : found;
  }
  if (Array.isArray(found)) {
    return found.map((it) => withBooleans(it, sent.flat()));
  }
  if (!isMembers(found)) return found;
  const objects = sent.filter(isMembers);
  // Objects with numbers as names can be maps, whose values share a column.
  const isMap = objects.some((it) =>
    Object.keys(it).some((name) => /^\d*$/.test(name))
  );
  return Object.fromEntries(
    Object.entries(found).map(([name, value]) => {
      const column = objects.flatMap((it) =>
        isMap ? Object.values(it) : [it[name]]
      );
      return [name, withBooleans(value, column)];
    }),
  );
}

Deno.test("random JSON keeps its values in Parquet over several runs", () =>
  inFolder(async (folder) => {
    for (const seed of testSeeds(10)) {
      const chance = new Chance(seed, "parquet"), own = `${folder}/${seed}`;
      const fields = Array.from({ length: 12 }, () => randomValues(chance));
      const options = seed % 2
        ? { folder: own, format: "parquet" }
        : { path: `${own}/out.parquet` };
      const sent: string[] = [];
      for (let night = 0; night < 3; night++) {
        await using sink = await openSink(
          driver,
          optionsOf(fileSink, { ...options, keep_types: false }),
        );
        for (const count of [1, 2]) {
          const rows = Array.from(
            { length: count },
            (_, n) =>
              `{"id":${sent.length + n},${
                fields.map((draw, n) => `"f${n}":${draw()}`)
              }}`,
          );
          assertEquals(
            await sink.write(rows),
            rows.map(() => "ok"),
            `SEED ${seed}`,
          );
          sent.push(...rows);
        }
        await sink.finish();
      }
      const paths = globSync(`${own}/*.parquet`);
      const types = await Promise.all(paths.map(async (path) => {
        const bytes = Deno.readFileSync(path);
        const readAt = (at: number, length: number) =>
          bytes.subarray(at, at + length);
        return (await factsOf({ size: bytes.length, readAt })).type;
      }));
      assert(
        types.every((a) =>
          types.every((b) => changedColumns(a, b).length === 0)
        ),
        `SEED ${seed}`,
      );
      const found = (await Promise.all(paths.map((path) => rowsIn(path))))
        .flat()
        .sort((a, b) => JSON.parse(a).id - JSON.parse(b).id);
      const values = (rows: string[]) =>
        rows.map((row) => plain(exactJson(bytesOf(row))));
      const wanted = values(sent);
      assertEquals(
        values(found).map((row) => withBooleans(row, wanted)),
        wanted,
        `SEED ${seed}`,
      );
    }
  }));
