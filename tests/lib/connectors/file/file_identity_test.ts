import { assert, assertEquals, assertNotEquals } from "@std/assert";
import type { System } from "../../../../lib/base/systems.ts";
import {
  bookmarksOf,
  bookmarkText,
  firstBookmark,
} from "../../../../lib/connectors/file/file_cursor.ts";
import {
  createdMsOf,
  hasIdentity,
  identityOf,
  recognizer,
} from "../../../../lib/connectors/file/file_identity.ts";
import { append, Follower } from "../../../fixtures/drivers/file_follower.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";

const systems: readonly System[] = ["unix", "macos", "windows"];
const info = (ino: number, ms: number) => ({ ino, birthtime: new Date(ms) });
const rounded = info(40 * 2 ** 48, 5);

Deno.test("an identity has the form of stored cursors", () => {
  for (const system of systems) {
    assertEquals(identityOf(info(812, 5), "a", system), "812-5");
  }
  assertEquals(identityOf(rounded, "a", "unix"), "11258999068426240-5");
});

Deno.test("two files with one rounded number have two identities on Windows", () => {
  const id = identityOf(rounded, "C:\\my files\\a~1", "windows");
  assertNotEquals(id, identityOf(rounded, "C:\\my files\\b~1", "windows"));
  assert(hasIdentity(rounded, id, "windows"));
  assert(!hasIdentity(info(rounded.ino, 6), id, "windows"));
  assertEquals(createdMsOf(id), 5);
  const cursor = `file:0${bookmarkText(firstBookmark(id))}`;
  assertEquals([...bookmarksOf(cursor, false).keys()], [id]);
});

Deno.test("only on macOS, a file stays the same when its creation moves back", () => {
  for (const system of systems) {
    const recognized = recognizer([["812-5"]], system);
    const isMac = system === "macos";
    assertEquals(hasIdentity(info(812, 1), "812-5", system), isMac);
    assertEquals(recognized({ id: "812-1" }).id, isMac ? "812-5" : "812-1");
    assert(!hasIdentity(info(812, 6), "812-5", system));
    for (const id of ["812-6", "81-1"]) assertEquals(recognized({ id }).id, id);
  }
});

Deno.test("a source repeats no line of a file that is renamed or set back in time", () =>
  inFolder(async (folder) => {
    const pattern = `${folder}/*.log`;
    append(`${folder}/a.log`, "1\n");
    using running = new Follower(pattern);
    await running.read();
    // A stored identity can lack the path.
    const cursor = running.cursor.replace(/\+\w+/, "");
    append(`${folder}/a.log`, "2\n");
    Deno.renameSync(`${folder}/a.log`, `${folder}/b.log`);
    Deno.utimeSync(`${folder}/b.log`, 1e9, 1e9);
    using restarted = new Follower(pattern, cursor);
    for (const source of [running, restarted]) {
      assertEquals(
        [await source.read(), await source.read(), source.gaps],
        [["2"], [], []],
      );
    }
  }));

Deno.test("a source reads all files that were created at once", () =>
  inFolder(async (folder) => {
    const names = Array.from({ length: 20 }, (_, n) => `part-${10 + n}`);
    for (const name of names) append(`${folder}/${name}`, `${name}\n`);
    using source = new Follower(`${folder}/*`, "", {
      follow: false,
      format: "text",
    });
    assertEquals((await source.read()).sort(), names);
    assertEquals(new Set(source.keys).size, names.length);
  }));
