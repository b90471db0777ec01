/** Goal: data that is left out opens a problem, and its advice helps. Method: a real router, files and SQLite. */
import { gzipSync } from "node:zlib";
import { assertEquals } from "@std/assert";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { SqliteFile } from "../sqlite/file.ts";

Deno.test("data that is left out is a problem", async (t) => {
  using db = new SqliteFile();
  await using router = await HostedRouter.start();
  const folder = `${router.folder}/in`;
  const files = { path: "in/*", follow: true };
  const apply = (source: object, sink: object = {}, id = "p") =>
    router.apply(JSON.stringify({
      id,
      enabled: true,
      edges: ["read -> write"],
      stages: [
        { id: "read", connector: source },
        {
          id: "write",
          connector: { sqlite: { path: db.path, table: "t", ...sink } },
        },
      ],
    }));
  const openAre = async (...subjects: string[]) => {
    await using admin = await AdminClient.connect(router.url);
    await until(async () => {
      const { open, undecidedMs } = await admin.problems();
      const found = open.map(({ subject, kind }) => subject || kind);
      return `${found}` === `${subjects}` && undecidedMs === 0;
    });
    return (await admin.problems()).open;
  };
  const arrived = (where: string) =>
    until(() => db.values(`select 1 from t where ${where}`).length > 0);
  Deno.mkdirSync(folder);
  db.exec("create table t (id int, remark text)");
  await apply({ file: files });

  await t.step("but not a compressed file, which is read", async () => {
    Deno.writeFileSync(`${folder}/b.jsonl.gz`, gzipSync('{"id":2}\n'));
    await arrived("id = 2");
    await openAre();
  });

  await t.step(
    "but not a query's new column, which a reset fills",
    async () => {
      db.exec(
        "create table s (id integer primary key); insert into s values (7), (8)",
      );
      const query = { query: "select * from s", cursor: "id", key: ["id"] };
      await apply(
        { sqlite: { path: db.path, ...query, overlap: 0, every: "1s" } },
        {},
        "q",
      );
      await arrived("id = 8");
      db.exec("alter table s add remark text default 'late'");
      const warning = () =>
        router.process.lines.find((it) => it.includes("Query has new columns"));
      await until(() => warning() !== undefined);
      db.exec("insert into s values (9, 'new')");
      await arrived("id = 9 and remark = 'new'");
      await arrived("id = 8 and remark = 'late'");
      await openAre();
      const [, command] = /conveyor (.* --yes)/.exec(warning()!)!;
      assertEquals((await router.ctl(...command!.split(" "))).code, 0);
      await arrived("id = 7 and remark = 'late'");
      await openAre();
    },
  );
});
