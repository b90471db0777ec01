/** A Delta table with more objects than a cursor names. */
import { assert, assertEquals } from "@std/assert";
import { objectsRememberedMax } from "../../../lib/connectors/s3/object_cursor.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { minioMissing, MinioServer } from "../../fixtures/servers/minio.ts";
import { DeltaBucket } from "./delta_bucket.ts";

testOrSkip(minioMissing, "s3 follows a large Delta table", async (t) => {
  await using server = await MinioServer.start();
  await server.ask("PUT", "shop");
  using table = new DeltaBucket(server, "t/");
  const names = Array.from(
    { length: objectsRememberedMax + 50 },
    (_, n) => `a${n}`,
  );
  const read = async () => [await table.read(), ...table.gaps];
  await table.commit([], names);
  await table.commit(names.slice(200, 210), []);
  await table.commit(["a400"], []);
  await table.vacuum("a400");
  assertEquals((await table.read()).length, names.length - 11);

  await t.step(
    "old deletes make no gap and no repeat after a restart",
    async () => {
      assertEquals([await read(), await read()], [[""], [""]]);
    },
  );

  await t.step(
    "it waits at a vacuumed delete, also after a restart",
    async () => {
      await table.commit(["a0"], ["b"]);
      await table.vacuum("a0");
      const id = await table.waitsAt();
      assert(id?.startsWith("delta"), `the first gap is ${id}`);
      assertEquals(await table.waitsAt(), id);
      assertEquals(
        [await read(), await read()],
        [["b", "stop Commit 3"], [""]],
      );
    },
  );

  await t.step("a crash hides no delete in an unread copy", async () => {
    await table.commit(["a2", "a3"], ["aa"], false);
    await table.vacuum("a2", "a3");
    await table.crash();
    await table.commit(["aa"], ["d"]);
    assertEquals(await read(), ["d", "stop Commit 5"]);
  });

  await t.step("it waits at an expired delete", async () => {
    await table.commit(["a1"], []);
    await table.commit([], ["c"]);
    await table.vacuum("a1");
    await table.expire(1);
    assertEquals([await read(), await read()], [["c", "stop Commits "], [""]]);
  });
});
