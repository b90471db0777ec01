/** `once` is killed again and again while its schema grows. The last run leaves all records, in files that DuckDB reads at its defaults. */
import { assertEquals } from "@std/assert";
import { globSync } from "node:fs";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { peers, peersMissing } from "../../fixtures/servers/parquet_peers.ts";

const count = 60_000;
const targets = {
  out: { folder: "out", format: "parquet", partition_by: ["json.c"] },
  "out.parquet": { path: "out.parquet" },
};

for (const [path, file] of Object.entries(targets)) {
  testOrSkip(
    peersMissing,
    `kill -9 while "${path}" gets a wider schema loses no record`,
    async () => {
      const lines = Array.from(
        { length: count },
        (_, id) =>
          `{"id":${id},"c":${id % 2},"n":${id < count / 2 ? 1 : 0.5}${
            id === count - 1 ? ',"last":1' : ""
          }}\n`,
      );
      using folder = new OnceFolder().write("in.jsonl", lines.join(""))
        .pipeline({
          read: { connector: { file: { path: "in.jsonl" } } },
          write: { connector: { file }, batch: { max_records: 2_000 } },
        });
      const drafts = (kind: string) =>
        globSync([
          `${folder.path}/.*.${kind}`,
          `${folder.path}/out/.*.${kind}`,
        ]);
      // The first kill comes during a batch, and the others during the copy of a file.
      for (const kind of ["tmp", "{rewrite,merge}", "{rewrite,merge}"]) {
        const earlier = drafts(kind);
        await using run = folder.start("once p.yaml --data-dir state");
        let hasEnded = false;
        const ended = run.ended().finally(() => hasEnded = true);
        await until(
          () =>
            hasEnded || drafts(kind).some((name) => !earlier.includes(name)),
          { pollMs: 10 },
        );
        if (!hasEnded) run.signal("SIGKILL");
        await ended;
      }
      await folder.once("--data-dir state");
      assertEquals(drafts("*"), []);
      const glob = path === "out" ? "out/**/*.parquet" : path;
      const sums =
        `select count(*), sum(n), sum(last) from (select distinct * from '${glob}')`;
      assertEquals(JSON.parse(await peers(folder.path, "query", sums)), [[
        count,
        0.75 * count,
        1,
      ]]);
    },
  );
}

for (const path of ["a.parquet", "{{json.name}}.parquet"]) {
  testOrSkip(
    peersMissing,
    `a run goes on if a kill has left all rows of "${path}" in parts`,
    async () => {
      using folder = new OnceFolder()
        .write("in.jsonl", '{"name":"a","n":1}\n').pipeline({
          read: { connector: { file: { path: "in.jsonl" } } },
          write: { connector: { file: { path } } },
        });
      await folder.once("--data-dir state");
      const parts = `${folder.path}/.a.parquet.parts`;
      Deno.mkdirSync(parts);
      Deno.renameSync(`${folder.path}/a.parquet`, `${parts}/first.part`);
      folder.write("in.jsonl", '{"name":"a","n":2}\n', true);
      await folder.once("--data-dir state");
      const rows = "select n from 'a.parquet' order by n";
      assertEquals(
        JSON.parse(await peers(folder.path, "query", rows)),
        [[1], [2]],
      );
    },
  );
}
