/** Neither a vacuum nor an expired commit hides or feigns a delete of a Delta table in a bucket. */
import { assertEquals } from "@std/assert";
import { expiries } from "../../fixtures/formats/delta_table.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { minioMissing, MinioServer } from "../../fixtures/servers/minio.ts";
import { DeltaBucket } from "./delta_bucket.ts";

testOrSkip(minioMissing, "s3 follows a Delta table", async (t) => {
  await using server = await MinioServer.start();
  await server.ask("PUT", "shop");

  await t.step("it finds a vacuumed delete", async () => {
    using table = new DeltaBucket(server, "t/", "c=1/");
    const commit = async (removed: string[], added: string[]) => {
      await table.commit(removed, added);
      await table.vacuum(...removed);
    };
    const read = async () => [await table.read(), ...table.gaps];
    await commit([], ["c=1/a", "c=1/old", "c=2/x"]);
    await commit(["c=1/old"], []);
    assertEquals([await read(), await read()], [["a"], [""]]);
    await commit(["c=1/a"], ["c=1/b"]);
    assertEquals(await read(), ["b", "stop Commit 2"]);
    await commit(["c=2/x"], []);
    assertEquals(await read(), [""]);
  });

  for (
    const [at, [name, [steps, rows, waits]]] of Object.entries(expiries)
      .entries()
  ) {
    await t.step(`commits expire: ${name}`, async () => {
      using table = new DeltaBucket(server, `t${at}/`);
      assertEquals(
        [await table.play(steps), table.gaps],
        [rows, waits ? ["stop Commits "] : []],
      );
      assertEquals([await table.read(), table.gaps], ["", []]);
    });
  }
});
