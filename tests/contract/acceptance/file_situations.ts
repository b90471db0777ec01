/** The situations that every source of files or objects must pass. */
import { assertEquals, assertMatch } from "@std/assert";
import { lineBytesMax } from "../../../lib/connectors/shared/formats/limits.ts";
import { parquetOf } from "../../fixtures/formats/parquet_bytes.ts";
import type { Folder } from "./subject.ts";
import type { Trial } from "./trial.ts";

type Situation = (trial: Trial, folder: Folder) => Promise<void>;

export const fileSituations = {
  /** An export comes again with one other value, and with the same size and statistics. */
  async "corrected file"(trial, folder): Promise<void> {
    await trial.apply(folder.options);
    for (const middle of [2, 3]) {
      const rows = [1, middle, 9].map((n) => ({ n }));
      await folder.put("a.parquet", await parquetOf(rows));
      await assertNext(trial, rows);
    }
  },

  /** Folders become columns, and the leftovers of a job become no records. */
  async "folders of a lake"(trial, folder): Promise<void> {
    const files = {
      "year=2026/city=S%C3%A3o%20Paulo/part-0.parquet": await parquetOf([{
        n: 1,
      }]),
      "year=2025/city=__HIVE_DEFAULT_PARTITION__/part-0.csv": "n\n2\n",
      "year=2025/city=007/part-0.jsonl": '{"n":3,"Year":"own"}\n',
      "year=2025/_notes.txt": "{}\n",
      "_notes.csv": "n\n4\n",
      "_SUCCESS": "done\n",
      "._SUCCESS.crc": "crc\n",
      "_committed_12": "{}\n",
      "_temporary/0/year=2026/part-1.csv": "n\n5\n",
    };
    for (const [path, content] of Object.entries(files)) {
      await folder.put(path, content);
    }
    await trial.apply({ ...folder.options, types: { city: "text" } });
    await assertNext(trial, [
      { n: 1, year: 2026, city: "São Paulo" },
      { n: "2", year: 2025, city: null },
      { n: 3, Year: "own", city: "007" },
      {},
      { n: "4" },
    ]);
    await trial.router.process.line(
      `left out stage=${trial.id}/in count=4`,
    );
  },

  /** A table of Delta Lake gives only the rows of its log, once, and waits at a delete. A table of Hudi stops the source. */
  async "table with a log"(trial, folder): Promise<void> {
    const commit = (version: number, ...actions: object[]) =>
      folder.put(
        `delta/_delta_log/${`${version}`.padStart(20, "0")}.json`,
        actions.map((each) => JSON.stringify(each)).join("\n"),
      );
    const file = (n: number) => ({ path: `c=a%2520b/${n}.parquet` });
    for (const n of [1, 2, 3]) {
      await folder.put(`delta/c=a%20b/${n}.parquet`, await parquetOf([{ n }]));
    }
    await commit(0, { add: file(1) });
    await commit(1, { add: file(2) }, { remove: file(1) });
    await trial.apply(folder.options);
    await assertNext(trial, [{ n: 2, c: "a b" }]);
    await commit(2, { add: file(3) });
    await folder.put("last.jsonl", '{"n":4}\n');
    await assertNext(trial, [{ n: 3, c: "a b" }, { n: 4 }]);
    await folder.put(
      "delta/c=a%20b/4.parquet",
      await parquetOf([{ n: 2 }, { n: 3 }]),
    );
    const moved = (n: number) => ({ ...file(n), dataChange: false });
    await commit(
      3,
      { remove: moved(2) },
      { remove: moved(3) },
      { add: moved(4) },
    );
    await folder.put("delta/c=a%20b/5.parquet", await parquetOf([{ n: 5 }]));
    await commit(4, { add: file(5) });
    await assertNext(trial, [{ n: 5, c: "a b" }]);
    await folder.put("delta/c=a%20b/6.parquet", await parquetOf([{ n: 3 }]));
    await commit(5, { remove: file(4) }, { add: file(6) });
    await trial.until(async () => !!await trial.gaps());
    assertMatch((await trial.gaps())!.summary, /Commit 5 of the Delta table/);
    assertEquals(trial.receiver.rows, []);
    await trial.admin.acceptGaps(trial.id);
    await assertNext(trial, [{ n: 3, c: "a b" }]);
    await folder.put("hudi/.hoodie/hoodie.properties", "a=b\n");
    await trial.router.process.line("is a table of Hudi");
  },

  /** A cell of many lines arrives. A cell beyond the limit is one dead letter. */
  async "long cell"(trial, folder): Promise<void> {
    const line = `7,${"x".repeat(100)}\n`, cell = line.repeat(1_200);
    const tooLong = line.repeat(lineBytesMax / 100);
    await folder.put("a.csv", `n,v\n1,"${cell}"\n2,"${tooLong}"\n3,y\n`);
    await trial.apply({ ...folder.options, types: { v: "text" } });
    await assertNext(trial, [{ n: "1", v: cell }, { n: "3", v: "y" }]);
    await trial.until(async () =>
      (await trial.stages())["in"]!.recordsDeadLettered > 0n
    );
    const [letter, ...others] = await trial.takeDeadLetters();
    assertMatch(
      letter!.errorMessage,
      /row from line 1203 that must have at most/,
    );
    assertEquals(others, []);
  },
} satisfies { readonly [name: string]: Situation };

/** Waits for these rows in any order, and takes them from the receiver. */
async function assertNext(
  trial: Trial,
  rows: readonly object[],
): Promise<void> {
  const { receiver } = trial;
  await trial.until(() => receiver.rows.length >= rows.length);
  assertEquals(
    receiver.rows.splice(0).sort(),
    rows.map((row) => JSON.stringify(row)).sort(),
  );
  receiver.assertDistinctKeys();
}
