/** Goal: a replaced target keeps the types of its columns, and each change is said. Method: six nights of `once`. */
import { assertEquals } from "@std/assert";
import { diskInput } from "../../../lib/connectors/file/drafts/disk_destination.ts";
import { factsOf } from "../../../lib/connectors/shared/formats/parquet/file_facts.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import { postgresMissing } from "../../fixtures/servers/postgres.ts";
import { mysqlDatabase } from "./mysql.ts";
import { nightlyTable, runNights } from "./nights.ts";
import { databases, startPostgres } from "./postgres.ts";

for (const { name, missing, start } of databases) {
  testOrSkip(missing, `nightly types in ${name}`, async () => {
    await using db = await start();
    using folder = new OnceFolder();
    await runNights(folder, nightlyTable(db));
    assertEquals(await db.rows("select price / 2 = 3.5 from nights"), [
      db.connector === "sqlite" ? "1" : "true",
    ]);
  });
}

testOrSkip(
  postgresMissing,
  "a wide table in PostgreSQL keeps its integers",
  async () => {
    await using db = await startPostgres();
    const row = (cell: (n: number) => unknown) =>
      Array.from({ length: 400 }, (_, n) => cell(n)).join();
    const target = nightlyTable(db);
    using folder = new OnceFolder().pipeline({
      read: { connector: { file: { path: "in.csv" } } },
      out: { connector: { postgres: { ...target.options, replace: true } } },
    });
    // In the second night, most columns have no type in the draft when the others get theirs.
    for (const filled of [400, 10]) {
      folder.write(
        "in.csv",
        `${row((n) => `c${n}`)}\n${row((n) => n < filled ? n : "")}\n`,
      );
      await folder.once();
      const types = (await target.types()).map((each) => each.split(" ")[1]);
      assertEquals([...new Set(types)], ["bigint"], `${filled} values`);
    }
  },
);

for (const flavor of flavors) {
  testOrSkip(mysqlMissing(flavor), `nightly types in ${flavor}`, async () => {
    await using db = mysqlDatabase(await MySqlServer.start(flavor));
    using folder = new OnceFolder();
    await runNights(folder, nightlyTable(db));
  });
}

Deno.test("nightly types in Parquet", async () => {
  using folder = new OnceFolder();
  await runNights(folder, {
    connector: "file",
    options: { folder: `${folder.path}/out`, format: "parquet" },
    async types() {
      const name = folder.names("out").find((it) => it.endsWith(".parquet"));
      using input = diskInput(`${folder.path}/out/${name}`)!;
      const { type } = await factsOf(input);
      return ("fields" in type ? type.fields : []).map(([name, each]) =>
        `${name} ${"form" in each ? each.form : each.kind}`
      );
    },
  });
});
