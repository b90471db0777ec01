import { assert, assertEquals, assertMatch } from "@std/assert";
import { openFilesMax } from "../../../lib/connectors/file/limits.ts";
import { append, Follower } from "../../fixtures/drivers/file_follower.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";

const names = Array.from(
  { length: openFilesMax + 1_000 },
  (_, n) => `${100_000 + n}`,
);

/** The files are old, and many have the same time. */
function fill(folder: string, end: string): void {
  for (const [at, name] of names.entries()) {
    append(`${folder}/${name}.txt`, name + end);
    Deno.utimeSync(`${folder}/${name}.txt`, 1, 1_000 + Math.floor(at / 700));
  }
}

async function readAll(source: Follower): Promise<string[]> {
  const lines: string[] = [];
  do {
    lines.push(...await source.read());
    assert(source.cursor.length < 120_000, "the cursor is bounded");
  } while (source.files.hasBacklog);
  return lines;
}

for (const follow of [true, false]) {
  Deno.test(`file reads more files than it may open, with follow: ${follow}`, () =>
    inFolder(async (folder) => {
      fill(folder, "");
      using first = new Follower(`${folder}/*`, "", { follow });
      assertEquals(await readAll(first), names);
      assertEquals(first.files.isDone, !follow);
      using second = new Follower(`${folder}/*`, first.records[2_345]!.cursor, {
        follow,
      });
      assertEquals(
        [await readAll(second), second.gaps],
        [names.slice(2_346), []],
      );
      assertEquals(second.keys, first.keys.slice(2_346));
    }));
}

Deno.test("file notices what happens to files that are not open", () =>
  inFolder(async (folder) => {
    fill(folder, "\n");
    using first = new Follower(`${folder}/*`);
    await first.read();
    Deno.removeSync(`${folder}/${names.at(-1)}.txt`);
    await readAll(first);
    append(`${folder}/${names[0]}.txt`, "more\n");
    Deno.removeSync(`${folder}/${names[1]}.txt`);
    assertEquals(await readAll(first), ["more"]);
    assertEquals(first.gaps.length, 1);
    assertMatch(
      first.gaps[0]!.what,
      new RegExp(`${names.at(-1)}.txt" was deleted`),
    );
    append(`${folder}/0.txt`, "late\n");
    Deno.utimeSync(`${folder}/0.txt`, 1, 1_000);
    using second = new Follower(`${folder}/*`, first.cursor);
    assertEquals([await readAll(second), second.gaps], [["late"], []]);
    assertEquals(second.stage.logged, []);
    append(`${folder}/${names[2]}.txt`, "more\n");
    assertEquals(await readAll(second), [names[2], "more"]);
    assertMatch(second.stage.logged.join(), /can repeat lines.*100002/s);
  }));
