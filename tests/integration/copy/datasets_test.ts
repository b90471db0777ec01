/** Public tables answer the first query right in each new target. DuckDB's reading of the file is the reference. */
import { DatabaseSync } from "node:sqlite";
import { fileURLToPath } from "node:url";
import { assertEquals } from "@std/assert";
// Imported only for its data, so that the runtime downloads the package.
import "vega-datasets";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { peersMissing } from "../../fixtures/servers/parquet_peers.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { inPython, loadAll } from "./loads.ts";

interface Figures {
  readonly rows: number;
  /** The count, the minimum, the maximum and the sum. */
  readonly columns: Readonly<Record<string, readonly number[]>>;
}

const data = fileURLToPath(
  new URL("../data/", import.meta.resolve("vega-datasets")),
);

/** A sum of doubles depends on the order, so its last digits may differ. */
function isSame(found: readonly unknown[], wanted: readonly number[]): boolean {
  const [count, min, max, sum] = wanted as [number, number, number, number];
  const slack = 1e-13 * count * Math.max(-min, max);
  return found.length === 4 &&
    [count, min, max].every((each, at) => found[at] === each) &&
    Math.abs(Number(found[3]) - sum) <= slack;
}

testOrSkip(
  peersMissing ?? postgresMissing,
  "each table of vega-datasets has DuckDB's figures in SQLite, PostgreSQL and Parquet",
  () =>
    inFolder(async (folder) => {
      const files = Array.from(Deno.readDirSync(data), ({ name }) => name)
        .filter((name) => /\.[ct]sv$/.test(name));
      for (const file of files) {
        Deno.copyFileSync(data + file, `${folder}/${file}`);
      }
      const wanted = await inPython<Figures[]>("figures", folder, ...files);
      const loads = files.map((path, at) => (
        { name: path.replace(/\W/g, "_"), path, rows: wanted[at]!.rows }
      ));
      await using server = await PostgresServer.start();
      await loadAll(loads, folder, server);
      const names = loads.map(({ name }) => name);
      const lakes = await inPython<Figures[]>("figures", folder, ...names);
      const faults: string[] = [];
      let compared = 0;
      for (const [at, { name, rows }] of loads.entries()) {
        using lite = new DatabaseSync(`${folder}/${name}.db`);
        assertEquals(
          [
            lite.prepare("select count(*) n from t").get()!.n,
            await server.count(name),
            lakes[at]!.rows,
          ],
          [rows, rows, rows],
          name,
        );
        for (const [column, figures] of Object.entries(wanted[at]!.columns)) {
          const select = (cast: string) =>
            ["count", "min", "max", "sum"]
              .map((each) => `${each}("${column}")${cast} as "${each}"`).join();
          const found = {
            SQLite: lite.prepare(`select ${select("")} from t`).get()!,
            PostgreSQL: await server.sql
              .unsafe(`select ${select("::float8")} from ${name}`)
              .then(([row]) => row!, ({ message }) => ({ message })),
            Parquet: lakes[at]!.columns[column] ?? [],
          };
          for (const [target, row] of Object.entries(found)) {
            compared++;
            if (isSame(Object.values(row), figures)) continue;
            faults.push(
              `${name}.${column} in ${target}: ${
                JSON.stringify(row)
              }, not ${figures}`,
            );
          }
        }
      }
      assertEquals(faults, []);
      assertEquals([files.length, compared], [25, 3 * 83]);
    }),
);
