/**
 * Tables that real tools have written keep their types and values in each new target. The name of a load
 * ends with the seed of its table.
 */
import { assertEquals } from "@std/assert";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { calcMissing, saveAs } from "../../fixtures/servers/calc.ts";
import { peersMissing } from "../../fixtures/servers/parquet_peers.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { inPython, isLong, type Load, loadAll } from "./loads.ts";

/** The default encoding of Calc has no Japanese. */
const utf8Csv = "csv:Text - txt - csv (StarCalc):44,34,76";
const missing = peersMissing ?? postgresMissing ?? calcMissing;

testOrSkip(
  missing,
  "the files of pandas, polars, DuckDB, pyarrow and Calc keep each type",
  () => assertKept(0, 50),
);

const sizes = isLong ? [1, 7, 300, 3_000, 40_000] : [2_500];
for (const [at, rows] of sizes.entries()) {
  testOrSkip(
    missing,
    `random tables of length ${rows} keep their types and values through each format`,
    () => assertKept(100 * (at + 1), rows),
  );
}

function assertKept(seed: number, rows: number): Promise<void> {
  return inFolder(async (folder) => {
    const written = await inPython<Load[]>("writers", folder, [seed, rows]);
    const loads = await withFilesOfCalc(written, folder);
    await using server = await PostgresServer.start();
    await loadAll(loads, folder, server);
    const names = loads.map(({ name }) => name);
    for (const name of names) await saveColumns(server, name, folder);
    assertEquals(
      await inPython("targets", folder, ...names),
      Object.fromEntries(names.map((name) => [name, []])),
    );
  });
}

/** Has Calc save the workbooks that were written for it, as a workbook or as CSV. */
async function withFilesOfCalc(loads: Load[], folder: string): Promise<Load[]> {
  const saved = new Map<Load, Load>();
  for (const [writer, end] of [["calc", "xlsx"], ["calc_cells", "csv"]]) {
    const own = loads.filter(({ path }) => path.endsWith(`${writer}.xlsx`));
    await saveAs(
      end === "csv" ? utf8Csv : end!,
      folder,
      ...own.map(({ path }) => path),
    );
    for (const load of own) {
      const path = `calc/${load.path.replace(/xlsx$/, end!)}`;
      saved.set(load, { ...load, path });
    }
  }
  return loads.map((load) => saved.get(load) ?? load);
}

/** Saves the type of each column, and its values as the server prints them, for `targets.py`. */
async function saveColumns(
  { sql }: PostgresServer,
  table: string,
  folder: string,
): Promise<void> {
  const columns = await sql`
    select attname as name, format_type(atttypid, atttypmod) as type
    from pg_attribute where attrelid = ${table}::regclass and attnum > 0 and not attisdropped`;
  const entries = columns.map(async ({ name, type }) => {
    const [row] = await sql`
      select json_agg(${sql(name)}::text order by id) as texts from ${
        sql(table)
      }`;
    return [name, [type, row!.texts]];
  });
  const json = JSON.stringify(Object.fromEntries(await Promise.all(entries)));
  Deno.writeTextFileSync(`${folder}/${table}.postgres`, json);
}
