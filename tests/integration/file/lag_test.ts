/** The lag of `file` if files are rotated, cut or compressed. */
import { gzipSync } from "node:zlib";
import { assertEquals } from "@std/assert";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { sourceOf } from "../hosting/lag_source.ts";

Deno.test("the lag of file follows a rotation, and counts a cut file from its start", () =>
  inFolder(async (folder) => {
    const path = `${folder}/app.log`;
    await Deno.writeTextFile(path, "one\ntwo\nthree\n");
    await using source = await sourceOf("file", { path, follow: true });
    const [cursor] = await source.cursors(1);
    assertEquals(
      [await source.lagAfter(), await source.lagAfter(cursor)],
      [14, 10],
    );
    await Deno.rename(path, `${path}.1`);
    await Deno.writeTextFile(path, "four\n");
    assertEquals(await source.lagAfter(cursor), 15);
    await Deno.writeTextFile(`${path}.1`, "x\n");
    assertEquals(await source.lagAfter(cursor), 7);
  }));

Deno.test("the lag of file counts a compressed file whole, unless the source skips it", () =>
  inFolder(async (folder) => {
    const bytes = gzipSync("line\n".repeat(1_000)), path = `${folder}/*`;
    await Deno.writeFile(`${folder}/old.log.gz`, bytes);
    await using once = await sourceOf("file", { path, follow: false });
    await using following = await sourceOf("file", { path, follow: true });
    const cursor = (await once.cursors(500)).at(-1);
    assertEquals(
      [await once.lagAfter(cursor), await following.lagAfter()],
      [bytes.length, 0],
    );
  }));
