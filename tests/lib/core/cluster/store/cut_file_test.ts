import { assertEquals } from "@std/assert";
import { isCut } from "../../../../../lib/core/cluster/store/cut_file.ts";
import { inMemoryDirectory } from "../../../../fixtures/process/memory_directory.ts";
import { copyAsKilled } from "../../../../fixtures/store/damaged_files.ts";

/** Writes values that take several pages each. */
async function fill(kv: Deno.Kv, count: number): Promise<void> {
  for (let n = 0; n < count; n++) await kv.set([n], new Uint8Array(50_000));
}

Deno.test("isCut() detects a database whose end is missing, and no other", async () => {
  await inMemoryDirectory(async (directory) => {
    const path = `${directory}/a.kv`;
    assertEquals(await isCut(path), false);
    (await Deno.openKv(path)).close();
    assertEquals(await isCut(path), false);
    // The write-ahead log has pages that are in the file, and pages that are not there yet.
    using kv = await Deno.openKv(path);
    await fill(kv, 60);
    const copy = await copyAsKilled(directory);
    assertEquals(await isCut(`${copy}/a.kv`), false);
    const { size } = await Deno.stat(`${copy}/a.kv`);
    await Deno.truncate(`${copy}/a.kv`, size - 1);
    await Deno.remove(`${copy}/a.kv-wal`);
    assertEquals(await isCut(`${copy}/a.kv`), true);
    await Deno.remove(copy, { recursive: true });
  });
});
