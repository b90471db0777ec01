/** Lakes that need a decision: a table with deletes, and a sink that refuses the fields of folders. */
import { DatabaseSync } from "node:sqlite";
import { assertEquals, assertStringIncludes } from "@std/assert";
import { Follower } from "../../fixtures/drivers/file_follower.ts";
import { parquetOf } from "../../fixtures/formats/parquet_bytes.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";

function rowsIn(folder: OnceFolder, query: string): unknown[][] {
  using database = new DatabaseSync(`${folder.path}/shop.db`);
  return database.prepare(query).all().map((row) => Object.values(row));
}

Deno.test("once loads a table whose deletes it cannot apply, and fails", async () => {
  using folder = new OnceFolder();
  Deno.mkdirSync(`${folder.path}/in/_delta_log`, { recursive: true });
  Deno.writeFileSync(
    `${folder.path}/in/a.parquet`,
    await parquetOf([{ id: 1 }]),
  );
  const add = { path: "a.parquet", deletionVector: { cardinality: 1 } };
  const { code, stderr } = await folder
    .write(`in/_delta_log/${"0".repeat(20)}.json`, JSON.stringify({ add }))
    .pipeline({
      read: { connector: { file: { path: "in/" } } },
      store: { connector: { file: { path: "out.jsonl" } } },
    }).run("once p.yaml");
  assertEquals(code, 78, stderr);
  assertStringIncludes(stderr, "it has deletion vectors");
  assertEquals(folder.names().includes("out.jsonl"), false);
});

Deno.test("a table without the columns of the folders refuses the rows of a lake", async () => {
  using folder = new OnceFolder();
  Deno.mkdirSync(`${folder.path}/in/year=2026`, { recursive: true });
  folder.write("in/year=2026/a.csv", "id\n1\n").write(
    "in/_committed_1",
    "id\n2\n",
  );
  rowsIn(folder, "create table orders (id integer)");
  const load = (options: object, code = 0) =>
    folder.pipeline({
      read: { connector: { file: { path: "in", format: "csv", ...options } } },
      store: {
        connector: {
          sqlite: { path: "shop.db", table: "orders" },
        },
      },
    }).once("", code);
  assertStringIncludes(
    JSON.stringify((await load({}, 1)).reasons),
    "folder_columns: false",
  );
  await load({ folder_columns: true }, 1);
  await load({ folder_columns: false, all_files: true });
  assertEquals(rowsIn(folder, "select id from orders order by 1"), [[1], [2]]);
});

Deno.test("folders add no column to an earlier table or Parquet folder, unless asked", async () => {
  using folder = new OnceFolder();
  const out = `${folder.path}/out`;
  Deno.mkdirSync(`${folder.path}/in/year=2026`, { recursive: true });
  Deno.mkdirSync(out);
  Deno.writeFileSync(
    `${out}/20201226T195643431Z-ab65c3ac76e7.parquet`,
    await parquetOf([{ id: "0" }]),
  );
  using database = new DatabaseSync(`${folder.path}/shop.db`);
  database.exec("create table orders (id integer)");
  const sqlite = {
    path: "shop.db",
    table: "orders",
    create: true,
    require_empty: false,
  };
  const load = async (id: number, source: object, code = 0) => {
    await folder.write("in/year=2026/a.csv", `id\n${id}\n`).pipeline(
      {
        read: { connector: { file: { path: "in/", ...source } } },
        store: { connector: { sqlite } },
        write: {
          connector: {
            file: { folder: "out", format: "parquet", require_empty: false },
          },
        },
      },
      { edges: ["read -> store", "read -> write"] },
    ).once("", code);
    using files = new Follower(`${out}/*`);
    const row = database.prepare("select * from orders order by id desc").get();
    return [{ ...row }, (await files.read()).sort().at(-1)];
  };
  assertEquals(await load(1, {}, 1), [{}, '{"id":"0"}']);
  assertEquals(await load(1, { folder_columns: false }), [
    { id: 1 },
    '{"id":"1"}',
  ]);
  assertEquals(await load(2, { folder_columns: true }), [
    { id: 2, year: 2026 },
    '{"id":"2","year":2026}',
  ]);
});
