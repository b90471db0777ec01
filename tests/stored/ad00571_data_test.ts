/**
 * Goal: this version goes on from each form that release ad00571 has stored in files. Method: it opens the
 * files that the release wrote (see fixtures/releases/ad00571/write.ts), and gets more input. Cursors name an
 * inode or a path, so for them the release comes from the Git history.
 */
import { Buffer } from "node:buffer";
import {
  appendFileSync,
  existsSync,
  globSync,
  mkdirSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { dirname } from "node:path";
import { assertEquals, assertMatch } from "@std/assert";
import { LeftAssignments } from "../../lib/core/pull/left_assignments.ts";
import {
  assignmentKey,
  StoredAssignment,
} from "../../lib/core/pull/stored_assignment.ts";
import { rowsXml, workbookOf, zipOf } from "../fixtures/formats/zips.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  chain,
  conveyor,
  file,
  linesOf,
  once,
  parquetRows,
  push,
  query,
} from "../fixtures/releases/pipelines.ts";
import { inWritten, unpack } from "../fixtures/releases/released_data.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { said, untilEqual } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { StateCluster } from "../fixtures/state/state_cluster.ts";

const written = new URL("../fixtures/releases/ad00571/", import.meta.url);

function assertCells(cwd: string): void {
  assertEquals(
    query(cwd, "select id, a, b from cells order by id"),
    [[1, "x", ""], [2, null, null], [3, "", null], [4, null, "y"]],
  );
}

/** The second row repeats a key. */
async function assertPlaced(router: HostedRouter): Promise<void> {
  await push(router, "placed", 2, { id: 2 }, { id: 1 });
  assertEquals(query(router.folder, "select id from placed"), [[1], [2]]);
  assertEquals(linesOf(`${router.folder}/letters.jsonl`).length, 1);
}

Deno.test("a data directory of release ad00571", (t) =>
  inWritten("ad00571/router", async (cwd) => {
    await using router = await HostedRouter.start({ cwd });

    await t.step("replays dead letters with their NULL cells", async () => {
      await said(router, "letters", "replay", "--all");
      assertCells(cwd);
    });

    await t.step(
      "goes on with new cells after the edit for types",
      async () => {
        const { stdout } = await conveyor(
          { cwd },
          `outdated --router ${router.url}`,
        );
        assertMatch(stdout, /cells +read +always.*types: auto/);
        writeFileSync(`${cwd}/cells2.csv`, "id,a,b\n5,z,z\n");
        const stored = await said(router, "get", "cells");
        await router.apply(
          stored.replace(/( *)path: .*cells\*.*\n/, "$&$1types: auto\n"),
        );
        await untilEqual(
          router,
          () => query(cwd, "select id from cells order by id").flat(),
          [1, 2, 3, 4, 5],
        );
        await said(router, "outdated");
      },
    );

    await t.step(
      "runs a placed stage, and a sink for dead letters",
      () => assertPlaced(router),
    );

    await t.step("widens a column that the release has made", async () => {
      await push(router, "made", 2, { n: "007" });
      assertEquals(query(cwd, "select n from made"), [["1"], ["007"]]);
    });

    await t.step(
      "keeps one schema for a Parquet folder, even an emptied one",
      async () => {
        const [earlier] = globSync(`${cwd}/lake/land=DE/*.parquet`);
        await push(router, "emptied", 2, { id: 3 });
        await push(router, "lake", 2, { id: 2, land: "FR", added: true });
        await untilEqual(
          router,
          () => Deno.readTextFileSync(earlier!).includes("added"),
          true,
        );
        assertEquals(
          (await parquetRows(cwd, "**/*.parquet")).map((row) =>
            JSON.parse(row)
          ),
          [
            { id: 1, added: null, land: "DE" },
            { id: 2, added: true, land: "FR" },
            { id: 3, note: null },
          ],
        );
      },
    );
  }));

Deno.test("a router reports the loss of dead letters that release ad00571 has counted", () =>
  inWritten("ad00571/router", async (cwd) => {
    for (const path of globSync(`${cwd}/data/letters.*`)) rmSync(path);
    await using router = await HostedRouter.start({ cwd });
    assertMatch(
      await router.process.line("has lost the file"),
      /with 4 dead letters/,
    );
  }));

Deno.test("a backup of release ad00571 brings back a pipeline of level 4", () =>
  inWritten("ad00571/router", async (cwd) => {
    rmSync(`${cwd}/data`, { recursive: true });
    await using router = await HostedRouter.start({ cwd });
    await said(router, "backup", "restore", "--file", "backup");
    await assertPlaced(router);
  }));

Deno.test("the files of once of release ad00571", (t) =>
  inWritten("ad00571/once", async (cwd) => {
    writeFileSync(`${cwd}/in.csv`, "id\n4\n");

    await t.step("replays refused rows with their NULL cells", async () => {
      // The changelog's step for cells that reach a function, and keep their results.
      const pipeline = Deno.readTextFileSync(`${cwd}/cells.yaml`)
        .replace('"in.csv"', '$&,"types":{"a":"text"}');
      writeFileSync(`${cwd}/cells.yaml`, pipeline);
      const { code, stderr } = await conveyor(
        { cwd },
        "once cells.yaml --replay refused.jsonl",
      );
      assertEquals(code, 0, stderr);
      assertCells(cwd);
    });

    await t.step("adds each hidden part of a Parquet file once", async () => {
      const parts = `${cwd}/.single.parquet.parts`;
      assertEquals(globSync("*.part", { cwd: parts }).length, 2);
      // The changelog's step for a run that adds to a target with rows.
      const pipeline = Deno.readTextFileSync(`${cwd}/single.yaml`)
        .replace('"single.parquet"', '$&,"require_empty":false');
      writeFileSync(`${cwd}/single.yaml`, pipeline);
      await once({ cwd }, "single");
      assertEquals(await parquetRows(cwd, "single.parquet"), [
        '{"id":1}',
        '{"id":2}',
        '{"id":4}',
      ]);
      assertEquals(existsSync(parts), false);
    });

    await t.step("replaces a table, and drops the old draft", async () => {
      const drafts = "select name from sqlite_schema where name like '%draft%'";
      assertEquals(query(cwd, drafts).length, 1);
      await once({ cwd }, "replaced");
      assertEquals(query(cwd, "select id from replaced"), [[4]]);
      assertEquals(query(cwd, drafts), []);
    });
  }));

Deno.test("a partition of release ad00571 keeps its doubt about a crashed router, but not about a stopped one", () =>
  inWritten("ad00571/shares", async (folder) => {
    await using cluster = await StateCluster.start(1);
    const { replicated } = cluster.node(1), { signal } = new AbortController();
    const saveCheckpoint = {
      serviceId: Deno.readTextFileSync(`${folder}/key`),
      checkpointId: "released",
      data: Deno.readFileSync(`${folder}/checkpoint`),
    };
    await replicated.change("store the holders", { saveCheckpoint });
    await new LeftAssignments(replicated, folder).release(
      "new",
      () => false,
      signal,
    );
    const key = assignmentKey({ sourceId: "orders", partition: 3 });
    const from = { cursor: "17", epoch: 2 };
    assertEquals(new StoredAssignment(replicated, key).record, {
      holder: "running",
      doubts: [{ leaseId: "crashed", from, waitMs: 30_000 }],
    });
  }));

testOrSkip(
  await releaseMissing("ad00571"),
  "the cursors of release ad00571 let only new rows pass, also of touched files",
  () =>
    withVersions("ad00571", async ({ folder, released, present }) => {
      const utf16 = (text: string) => Buffer.from(text, "utf16le");
      const put = (path: string, content: string | Uint8Array) => {
        mkdirSync(dirname(`${folder}/in/${path}`), { recursive: true });
        appendFileSync(`${folder}/in/${path}`, content);
      };
      const ids = (from = 0) =>
        linesOf(`${folder}/out.jsonl`).slice(from).map((line) =>
          Number(JSON.parse(line).id)
        ).sort((a, b) => a - b);

      await unpack(new URL("once/", written), folder);
      put("one.parquet", Deno.readFileSync(`${folder}/single.parquet`));
      put("book.xlsx", workbookOf({ Orders: rowsXml(["id"], [2]) }));
      put("both.zip", zipOf({ "a.csv": "id\n3\n", "b.csv": "id\n4\n" }));
      put("wide.tsv", utf16("\ufeffid\tname\n5\tZoë\n"));
      put("land=DE/part.csv", "id\n6\n");
      query(folder, "create table events as select 7 as id union select 9");
      const sqlite = {
        path: "shop.db",
        query: "select * from events",
        cursor: "id",
        key: ["id"],
      };
      const load = chain("load", {
        files: file({ path: "in/" }),
        rows: { connector: { sqlite } },
        out: file({ path: "out.jsonl" }),
      });
      writeFileSync(
        `${folder}/load.yaml`,
        JSON.stringify({ ...load, edges: ["files -> out", "rows -> out"] }),
      );
      await once(released, "load");
      assertEquals(ids(), [1, 2, 3, 4, 5, 6, 7, 9]);

      const earlier = linesOf(`${folder}/out.jsonl`).length;
      for (const path of globSync(`${folder}/in/**/*.*`)) {
        utimesSync(path, new Date(), new Date());
      }
      // An equal file in another partition is no copy.
      put("land=FR/part.csv", "id\n6\n");
      query(folder, "insert into events values (8), (10)");
      put("wide.tsv", utf16("11\tMax\n"));
      await once(present, "load");
      assertEquals(ids(earlier), [6, 8, 10, 11]);
    }),
);
