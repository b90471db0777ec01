/** Data sets of pyarrow, polars, pandas and DuckDB, with the pipeline of the manual. */
import { DatabaseSync } from "node:sqlite";
import { assert, assertEquals } from "@std/assert";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { pageExample } from "../recipes/page_example.ts";
import { peersMissing } from "../../fixtures/servers/parquet_peers.ts";
import { serversFolder } from "../../fixtures/servers/server_program.ts";

function rowsIn(folder: OnceFolder, query: string): unknown[][] {
  using database = new DatabaseSync(`${folder.path}/shop.db`);
  return database.prepare(query).all().map((row) => Object.values(row));
}

testOrSkip(
  peersMissing,
  "file loads the partitions that real tools write",
  async () => {
    using folder = new OnceFolder();
    const { success, stderr } = await new Deno.Command(
      `${serversFolder}/parquet/bin/python`,
      { args: [`${import.meta.dirname}/lake_peers.py`], cwd: folder.path },
    ).output();
    assert(success, new TextDecoder().decode(stderr));
    await folder.write("p.yaml", pageExample("lakes")).once();
    assertEquals(
      rowsIn(
        folder,
        "select id, year, city, day, count(*) from orders group by 1, 2, 3, 4",
      ),
      [
        [1, 2025, "São/Paulo +=%", "2026-01-31", 5],
        [2, 2026, null, "2026-01-31", 5],
        [3, null, "007", "2026-01-31", 5],
      ],
    );
  },
);
