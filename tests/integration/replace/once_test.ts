/** Goal: only a whole run of `once` replaces a table, and it says so. Method: its own process. */
import {
  assertEquals,
  assertMatch,
  assertObjectMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { readPipelines } from "../../../lib/pipelines/files/pipeline_file.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { startSqlite } from "./databases.ts";

Deno.test("once replaces a table only by all of its input", async (t) => {
  await using db = await startSqlite();
  using folder = new OnceFolder();
  await db.run(
    "create table t (n int check (n > 0)); insert into t values (9)",
  );
  const out = {
    connector: { sqlite: { ...db.options, table: "t", replace: true } },
  };
  folder.pipeline({ read: { connector: { file: { path: "in*.csv" } } }, out });
  const assertRows = async (...rows: string[]): Promise<void> =>
    assertEquals(
      [await db.rows("select n from t order by n"), await db.drafts()],
      [rows, []],
    );

  await t.step("no input leaves the old rows", async () => {
    const { code, stderr } = await folder.run("once p.yaml");
    assertEquals(code, 0);
    assertMatch(stderr, /Warning: .*"t" keeps its old rows, because no record/);
    await assertRows("9");
  });

  await t.step(
    "a dead letter leaves them too, and no replay replaces them",
    async () => {
      folder.write("in1.csv", "n\n1\n-2\n");
      const { code, stderr } = await folder.run("once p.yaml");
      assertEquals(code, 1);
      assertMatch(stderr, /"t" keeps its old rows/);
      assertMatch(stderr, /run it again/);
      assertEquals(stderr.includes("--replay"), false);
      const file = folder.names().find((name) => name.includes("refused"));
      const replay = await folder.run(`once p.yaml --replay ${file}`);
      assertEquals(replay.code, 64);
      assertStringIncludes(replay.stderr, "would leave only the replayed rows");
      await assertRows("9");
    },
  );

  await t.step("each run reads all, also with a data directory", async () => {
    folder.write("in1.csv", "n\n1\n2\n");
    await folder.once("--data-dir d");
    await assertRows("1", "2");
    folder.write("in2.csv", "n\n3\n");
    assertObjectMatch(await folder.once("--data-dir d"), {
      replace: [{ stage: "out", table: "t", outcome: "replaced", rows: 3 }],
    });
    await assertRows("1", "2", "3");
  });

  await t.step("one source without input leaves the old rows", async () => {
    folder.write("empty.csv", "n\n").pipeline(
      {
        some: { connector: { file: { path: "in2.csv" } } },
        none: { connector: { file: { path: "empty.csv" } } },
        out,
      },
      { edges: ["some -> out", "none -> out"] },
    );
    assertObjectMatch(await folder.once(), {
      replace: [{ outcome: "no input", source: "none" }],
    });
    await assertRows("1", "2", "3");
  });

  await t.step("a signal leaves the old rows, and no draft", async () => {
    const generate = { rate: 100, count: 1e6, template: '{"n":{{n}}}' };
    folder.pipeline({ read: { connector: { generate } }, out });
    await using run = folder.start("once p.yaml");
    await until(async () => (await db.drafts()).length === 2);
    run.signal("SIGTERM");
    assertEquals(await run.ended(), 69);
    assertMatch(run.lines.join("\n"), /"t" keeps its old rows/);
    await assertRows("1", "2", "3");
  });

  await t.step("a router refuses the pipeline", async () => {
    await using router = await HostedRouter.start();
    await using admin = await AdminClient.connect(router.url);
    const [file] = readPipelines("p.yaml", folder.lines("p.yaml").join("\n"));
    await assertRejects(
      () => admin.putPipeline(file!.config),
      Error,
      'only "conveyor once"',
    );
  });
});
