/** Goal: the changelog's steps for late texts and implied types work. Method: pipelines as the last release's manual has them. */
import { assertEquals, assertMatch } from "@std/assert";
import { rowsXml, workbookOf } from "../../fixtures/formats/zips.ts";
import { CopyFolder } from "../../fixtures/process/copy_folder.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { chain, file } from "../../fixtures/releases/pipelines.ts";
import {
  lastRelease,
  releaseMissing,
  withVersions,
} from "../../fixtures/releases/released_source.ts";
import { ClusterRouter } from "../../fixtures/routers/cluster_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";

function conveyor({ path }: CopyFolder, line: string) {
  return runInProcess("conveyor", line.split(" "), { cwd: path });
}

const table = (path: string, more = {}) => ({
  connector: { sqlite: { path, table: "t", create: true, ...more } },
});

Deno.test("a late text respells no cell under once, and its steps work", async () => {
  const rows = "7,filler filler filler filler filler\n".repeat(30_000);
  const load = async (first: string, read: object, store: object) => {
    using folder = new CopyFolder()
      .write("t.csv", `code,note\n${first},a\n${rows}A-7,c\n`)
      .pipeline({
        read: file({ path: "t.csv", ...read }),
        store: table("a.db", store),
      });
    const { code, stderr } = await conveyor(folder, "once p.yaml");
    const query = "select code from t where note in ('a', 'c') order by note";
    return {
      said: code ? stderr : "",
      cells: folder.rows("a.db", query).flat(),
    };
  };
  const float = await load("1.50", {}, {});
  assertMatch(float.said, /into text.*keep_types: false/);
  assertEquals(float.cells, [1.5]);
  assertEquals((await load("1.50", {}, { keep_types: false })).cells[1], "A-7");
  assertMatch((await load("NA", {}, {})).said, /get the type text/);
  assertEquals(await load("NA", { types: { code: "text" } }, {}), {
    said: "",
    cells: ["NA", "A-7"],
  });
});

Deno.test("a sheet's numbers in text cells take a late text, as in CSV", async () => {
  const filler = Array(3_000).fill(["7", "filler ".repeat(30)]);
  const rows = [["code", "note"], ["12", "a"], ...filler, ["A-7", "c"]];
  using folder = new CopyFolder().pipeline({
    read: file({ path: "t.xlsx" }),
    store: table("a.db"),
  });
  const book = workbookOf({ a: rowsXml(...rows) });
  Deno.writeFileSync(`${folder.path}/t.xlsx`, book);
  const { code, stderr } = await conveyor(folder, "once p.yaml");
  assertEquals(code, 0, stderr);
  assertEquals(
    folder.rows("a.db", "select code, count(*) from t group by 1"),
    [["12", 1], ["7", 3_000], ["A-7", 1]],
  );
});

Deno.test("an array in a file of JSON lines names the format", async () => {
  using folder = new CopyFolder().write("t.jsonl", '[{"a":1},{"a":2}]\n');
  for (const target of ["a.db", "a.csv", "a.parquet"]) {
    const { stderr } = await conveyor(folder, `copy t.jsonl ${target}`);
    assertMatch(stderr, /is an array.*format.*json/);
  }
  await conveyor(folder, "copy t.jsonl a.db --format json");
  assertEquals(folder.rows("a.db", "select a from t"), [[1], [2]]);
});

testOrSkip(
  await releaseMissing(lastRelease),
  "cells go into a table only when all routers read them alike",
  () =>
    withVersions(lastRelease, async ({ released, present }) => {
      await using cluster = await RouterCluster.start(2, released);
      const { folder, nodes } = cluster;
      const path = `${folder}/p.json`;
      Deno.writeTextFileSync(`${folder}/t.csv`, "n\n1\n");
      const stages = {
        read: file({ path: `${folder}/t.csv` }),
        store: table(`${folder}/a.db`),
      };
      Deno.writeTextFileSync(path, JSON.stringify(chain("p", stages)));
      const said = [];
      for (const node of nodes) {
        assertEquals(await node.stop(), 0);
        await cluster.restart([node], present);
        const router = new ClusterRouter(cluster, [node.url]);
        const { code, stderr } = await router.ctl("apply", "-f", path);
        said.push(code ? stderr : "applied");
      }
      assertMatch(said.join(), /node \d must be updated.*applied$/s);
    }),
);
