/** Goal: a run is refused if it would repeat earlier rows, or if the rows before a cursor are missing. Method: `once` on SQLite. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { CheckpointClient } from "../../../clients/checkpoint_client.ts";
import { readPipelines } from "../../../lib/pipelines/files/pipeline_file.ts";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { startSqlite } from "./databases.ts";

const ofSink = (warning: string) => !warning.startsWith('Stage "read"');

Deno.test("a second run neither repeats nor lacks rows", async (t) => {
  await using db = await startSqlite();
  using folder = new OnceFolder();
  folder.write("in.csv", "id,v\n1,a\n2,b\n");
  const csv = (more = {}) => ({
    connector: { file: { path: `${folder.path}/in.csv`, ...more } },
  });
  const table = (table: string, more = {}) => ({
    connector: { sqlite: { ...db.options, table, create: true, ...more } },
  });
  const upsert = { key: ["id"], on_conflict: "update" };
  const said = async (flags = "") =>
    ((await folder.once(flags)).warnings as string[]).filter(ofSink).join("\n");
  const count = async (table: string) =>
    Number(await db.rows(`select count(*) from ${table}`));
  const refusal = async (flags = "") => {
    const { code, stderr } = await folder.run(`once p.yaml ${flags}`.trim());
    assertEquals(code, 78, stderr);
    return stderr;
  };
  const follow = async (text: string) => {
    const ended = await folder.shell(
      /: conveyor (.*--data-dir .*)/.exec(text)![1]!,
    );
    assertEquals(ended.code, 0, ended.stderr);
  };

  await t.step(
    "without a cursor, it adds rows only if it is asked to",
    async () => {
      folder.pipeline({ read: csv(), out: table("a") });
      assertEquals(await said(), "");
      assertMatch(
        await refusal(),
        /"out" has rows already.*require_empty: false/,
      );
      assertMatch(await refusal("--data-dir a"), /has rows already/);
      folder.pipeline({
        read: csv(),
        out: table("a", { require_empty: false }),
      });
      assertEquals([await said(), await count("a")], ["", 4]);
      folder.pipeline({
        read: csv(),
        out: table("a", { require_empty: true }),
      });
      const { code, stderr } = await folder.run("once p.yaml");
      assertMatch(stderr, /"a" has rows already/);
      assertEquals([code, await count("a")], [78, 4]);
      folder.pipeline({ read: csv(), out: table("b", upsert) });
      assertEquals([await said(), await said()], ["", ""]);
    },
  );

  const query = { query: "select * from b", cursor: "id", key: ["id"] };
  const rows = { connector: { sqlite: { ...db.options, ...query } } };
  for (const [name, read] of Object.entries({ csv: csv(), rows })) {
    await t.step(`the target changes behind a cursor of ${name}`, async () => {
      const flags = `--data-dir ${name}`,
        lacks = /lacks the earlier/;
      folder.pipeline({ read, out: table(name + 1, upsert) });
      assertEquals([await said(flags), await said(flags)], ["", ""]);
      await db.run(`drop table ${name}1`);
      const text = await refusal(flags);
      assertMatch(text, lacks);
      await follow(text);
      assertEquals([await said(flags), await count(name + 1)], ["", 2]);
      folder.pipeline({ read, out: table(name + 2, upsert) });
      assertMatch(await refusal(flags), lacks);
    });
  }

  await t.step("a nightly job with new files is not refused", async () => {
    const path = `${folder.path}/inbox`;
    Deno.mkdirSync(path);
    const files = (more = {}) => ({
      connector: { file: { path: `${path}/*.csv`, ...more } },
    });
    folder.pipeline({ read: files(), out: table("nightly") });
    await said("--data-dir nightly");
    await db.run(
      "create table if not exists nightly (id int); insert into nightly values (0)",
    );
    for (const id of [1, 2]) {
      folder.write(`inbox/${id}.csv`, `id\n${id}\n`);
      assertEquals(
        [await said("--data-dir nightly"), await count("nightly")],
        ["", id + 1],
      );
    }
    const when_done = { delete: true, after: "0s" };
    folder.pipeline({ read: files({ when_done }), out: table("nightly") });
    await said("--data-dir queue");
    await db.run("delete from nightly");
    folder.write("inbox/3.csv", "id\n3\n");
    await said("--data-dir queue");
    assertEquals(await count("nightly"), 1);
  });

  await t.step("a download has no cursor", async () => {
    await using api = new LoopbackApi(() => new Response("id\n1\n"));
    const read = { connector: { file: { path: `${api.url}/a.csv` } } };
    folder.pipeline({ read, out: table("fetched") });
    await said("--data-dir fetched");
    assertMatch(await refusal("--data-dir fetched"), /has rows already/);
    assertEquals(await count("fetched"), 1);
  });

  await t.step("the query gets a column behind its cursor", async () => {
    const read = { sqlite: { ...rows.connector.sqlite, overlap: 0 } };
    folder.pipeline({ read: { connector: read }, out: table("e1", upsert) });
    assertEquals(await said("--data-dir e"), "");
    await db.run("alter table b add more int default 7");
    assertEquals(await said("--data-dir e"), "");
    assertEquals(await db.rows("select sum(more) from e1"), ["14"]);
  });

  await t.step("a sink that no record has reached lacks nothing", async () => {
    const pipeline = (read: object) =>
      folder.pipeline(
        { read, out: table("c") },
        {
          edges: [{
            from_stage: "read",
            to_stage: "out",
            condition: { record_type: "none" },
          }],
        },
      );
    pipeline(csv());
    await said("--data-dir c");
    assertEquals(
      [await said("--data-dir c"), await said("--data-dir c")],
      ["", ""],
    );
    await assertRejects(() => count("c"));
    pipeline(csv({ types: { id: "text" } }));
    assertMatch(await said("--data-dir c"), /before the edit of "types"/);
  });

  await t.step("a router warns of an added sink", async () => {
    await using router = await HostedRouter.start();
    await using admin = await AdminClient.connect(router.url);
    const apply = async (...names: string[]) => {
      const sinks = names.map((name) => [name, table(name, upsert)]);
      folder.pipeline(
        { read: rows, ...Object.fromEntries(sinks) },
        { enabled: true, edges: names.map((name) => `read -> ${name}`) },
      );
      const [file] = readPipelines("p.yaml", folder.lines("p.yaml").join("\n"));
      const warnings: string[] = [];
      await admin.putPipeline(file!.config, {
        onWarning: (text) => warnings.push(text),
      });
      return warnings.filter(ofSink).join();
    };
    assertEquals(await apply("d"), "");
    await using checkpoints = await CheckpointClient.connect(router.url);
    await until(async () =>
      (await checkpoints.cursorsInWords("p/read")).size > 0
    );
    assertMatch(await apply("d", "e"), /^Stage "e" has a new or empty target/);
  });
});
