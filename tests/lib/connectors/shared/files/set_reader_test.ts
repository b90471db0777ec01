/** Goal: each table of a set has its own rows, name and types. Method: the driver of `file`, with a stage's memory. */
import { dirname } from "node:path";
import { gzipSync } from "node:zlib";
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { fileSource } from "../../../../../lib/connectors/file/definition.ts";
import { driver } from "../../../../../lib/connectors/file/source.ts";
import {
  snapshotOf,
  typeOf,
} from "../../../../../lib/connectors/shared/contract/snapshot.ts";
import { InputProgress } from "../../../../../lib/connectors/shared/source/input_progress.ts";
import { recordsOf } from "../../../../fixtures/drivers/batches.ts";
import {
  optionsOf,
  stageOf,
  textOf,
} from "../../../../fixtures/drivers/direct_stage.ts";
import { openReader } from "../../../../fixtures/drivers/open_reader.ts";
import {
  rowsXml,
  workbookOf,
  zipOf,
} from "../../../../fixtures/formats/zips.ts";
import { DownloadServer } from "../../../../fixtures/mocks/download_server.ts";
import { CopyFolder } from "../../../../fixtures/process/copy_folder.ts";

function folderOf(files: Record<string, string | Uint8Array>): CopyFolder {
  const folder = new CopyFolder();
  for (const [name, data] of Object.entries(files)) {
    Deno.mkdirSync(dirname(`${folder.path}/${name}`), { recursive: true });
    Deno.writeFileSync(`${folder.path}/${name}`, Buffer.from(data));
  }
  return folder;
}

/** Each record as `TABLE PAYLOAD`, and each table as `NAME COLUMN:KIND…`. */
async function setAt(path: string, more: object = {}, cursor?: string) {
  const texts = new Map<string, string>();
  const stage = {
    ...stageOf(),
    run: {
      id: "run",
      outputClosed: () => Promise.resolve(),
      awsKeys: () => Promise.reject(),
      input: new InputProgress(),
      wrote: () => {},
    },
    memory: {
      load: (name: string) => Promise.resolve(texts.get(name)),
      save: (name: string, text: string) =>
        Promise.resolve(void texts.set(name, text)),
    },
  };
  const given = { path, format: "auto", types: "auto", tables: ["*"], ...more };
  const reader = await openReader(driver, optionsOf(fileSource, given), stage);
  const rows: string[] = [], cursors: string[] = [], tables: string[] = [];
  const { signal } = new AbortController();
  try {
    for await (
      const event of reader.read({ partition: 0, cursor, until: "now", signal })
    ) {
      if (event.kind !== "records") continue;
      for (const [i, { metadata, payload }] of recordsOf(event).entries()) {
        rows.push(`${metadata!.table} ${textOf(payload)}`);
        cursors.push(event.cursorAfter(i));
      }
    }
  } finally {
    await reader.close?.();
  }
  for (const table of await snapshotOf(stage) ?? []) {
    const type = await typeOf(table, stage);
    const fields = type.kind === "object" ? type.fields : [];
    tables.push(
      [table.name, ...fields.map(([name, { kind }]) => `${name}:${kind}`)].join(
        " ",
      ),
    );
  }
  return { rows, cursors, tables, logged: stage.logged.join("\n") };
}

Deno.test("each file and subfolder is a table with its own types, and a read goes on behind its cursor", async () => {
  using folder = folderOf({
    "a%2Fb.csv.gz": gzipSync('n\n"1.234,50"\n'),
    "B.csv": "n\n1.234\n0.5\n",
    "head.csv": "x,y\n",
    "none.jsonl": "",
    "README.md": "hi",
    "sub/1.csv": "n\nx\n",
    "sub/2.tsv": "n\ny\n",
  });
  const { rows, cursors, tables, logged } = await setAt(folder.path);
  assertEquals(rows, [
    'B {"n":1.234}',
    'B {"n":0.5}',
    'a/b {"n":1234.50}',
    'sub {"n":"x"}',
    'sub {"n":"y"}',
  ]);
  assertEquals(tables.slice(2), ["head x:string y:string", "sub n:string"]);
  assertMatch(
    logged,
    /^.*no tables.*README.*\n.*without rows.*none.*$/,
  );
  assertEquals((await setAt(folder.path, {}, cursors[0])).rows, rows.slice(1));
  assertEquals(
    (await setAt(`${folder.path}/**/*.csv`, { tables: ["S*"] })).rows,
    [rows[3]],
  );
});

Deno.test("sheets, arrays and the files of a zip are tables, on a disk and in a download", async () => {
  const files = {
    "a.xlsx": workbookOf({
      a: rowsXml(["n"], ["x"]),
      blank: "",
      b: rowsXml(["m"], [1]),
    }),
    "a.json": '{"z":"\\"[{","a":[{"n":"x"}],"data":{"ids":[1],"b":[{"m":1}]}}',
    "a.zip": zipOf({ "a.csv": "n\nx\n", "b/a.csv": "m\n1\n" }),
    "top.zip": zipOf({
      "top/a.txt": "n\tm\n",
      "top/a.csv": "n\nx\n",
      "top/b.csv": "m\n1\n",
    }),
  };
  using folder = folderOf(files);
  await using server = new DownloadServer();
  for (const [name, body] of Object.entries(files)) {
    server.files[`/${name}`] = [{ body }];
    for (const path of [`${folder.path}/${name}`, server.url(`/${name}`)]) {
      assertEquals(
        (await setAt(path)).rows,
        ['a {"n":"x"}', 'b {"m":1}'],
        path,
      );
    }
  }
});

Deno.test("an array keeps its name on a day when its namesake is empty", async () => {
  using folder = folderOf({ "a.json": '{"a":{"x":[{"n":1}]},"b":{"x":[]}}' });
  const { rows, logged } = await setAt(`${folder.path}/a.json`);
  assertEquals(rows, ['a_x {"n":1}']);
  assertMatch(logged, /replace no old rows.*b\.x/);
});

Deno.test("a set is refused if two tables have one name, or if it lacks a table", async () => {
  using folder = folderOf({
    "two/a.csv": "n\n1\n",
    "two/a.jsonl": "{}",
    "parts/year=1/a.csv": "n\n1\n",
    "a.json": '{"a":{"x":[{}]},"b":{"x":[{}]}}',
    "lines.json": '{"a":[{}]}\n{"a":[{}]}\n',
  });
  const refused = (name: string, reason: string, tables = ["*"]) =>
    assertRejects(
      () => setAt(`${folder.path}/${name}`, { tables }),
      Error,
      reason,
    );
  await refused("two", '"a.csv" and "a.jsonl" would both be the table "a"');
  await refused("parts", "is a partition");
  await refused("a.json", 'no table "x", but "a_x", "b_x"', ["x"]);
  await refused("lines.json", "no set of tables");
});
