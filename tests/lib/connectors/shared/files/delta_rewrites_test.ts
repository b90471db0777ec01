import { assertEquals } from "@std/assert";
import { DeltaFolder } from "../../../../fixtures/formats/delta_folder.ts";
import { expiries } from "../../../../fixtures/formats/delta_table.ts";
import { inFolder } from "../../../../fixtures/process/in_folder.ts";

Deno.test("a compaction of a Delta table sends only the unread rows", () =>
  inFolder(async (folder) => {
    const table = new DeltaFolder(folder);
    await table.commit([], ["a", "b"]);
    await table.commit(["a", "b"], ["ab"], false);
    await table.commit([], ["c"]);
    assertEquals(await table.read(), "abc");
    await table.commit(["ab", "c"], ["abc"], false);
    assertEquals(await table.read(), "");
    await table.vacuum("a", "b", "ab", "c");
    await table.commit([], ["d"]);
    await table.commit(["abc", "d"], ["abcd"], false);
    await table.commit([], ["e"]);
    await table.commit(["abcd", "e"], ["abcde"], false);
    assertEquals(await table.read(), "de");
    await table.vacuum("abc", "d", "abcd", "e");
    assertEquals([await table.read(), table.gaps], ["", []]);
  }));

Deno.test("a compaction of a Delta table loses no row that a vacuum has taken unread", () =>
  inFolder(async (folder) => {
    const table = new DeltaFolder(folder);
    await table.commit([], ["a"]);
    assertEquals(await table.read(), "a");
    await table.commit([], ["b"]);
    await table.commit(["a", "b"], ["ab"], false);
    await table.vacuum("b");
    assertEquals(await table.read(), "ab");
  }));

Deno.test("a delete in a Delta table is a gap only if its rows were read", () =>
  inFolder(async (folder) => {
    const table = new DeltaFolder(folder);
    await table.commit([], ["ab"]);
    assertEquals(await table.read(), "ab");
    await table.commit([], ["cd"]);
    await table.commit(["cd"], ["c"]);
    assertEquals([await table.read(), table.gaps], ["c", []]);
    await table.commit(["ab", "c"], ["abc"], false);
    await table.commit(["abc"], ["ac"]);
    assertEquals([await table.read(), table.gaps], ["ac", ["stop Commit 4"]]);
    assertEquals([await table.read(), table.gaps], ["", []]);
  }));

/** Steps, and the commit of the gap that the last read must give. */
const vacuums: Readonly<Record<string, readonly [string, number?]>> = {
  "some rows of a file": [">ab,c ! ab>a -ab", 1],
  "a whole file": [">a,b ! a> -a", 1],
  "all files": [">a ! a>b -a", 1],
  "all rows": [">a ! a> -a", 1],
  "a delete before newer rows": [">a >b ! b> >c -b", 2],
  "a compacted file": [">a,b,c ! a,b=ab ab>b2 -a,b", 2],
  "a compacted file with unread rows": [">a ! >b a,b=ab ab>b2 -b", 3],
  "a delete before the first read": [">a,b b> -b !"],
  "a delete of unread rows": [">a ! >b b> -b"],
  "a delete that the source has passed": [">ab ab>a >c -ab ! a,c=ac -a,c"],
  "a file that the source leaves out": [">a,b,x ! a,b=ab ! x> -a,b,x"],
};

for (const [name, [steps, version]] of Object.entries(vacuums)) {
  Deno.test(`a vacuum of a Delta table neither hides nor makes a gap: ${name}`, () =>
    inFolder(async (folder) => {
      const table = new DeltaFolder(folder);
      table.options = { exclude: ["x.parquet"] };
      await table.play(steps);
      assertEquals(table.gaps, version ? [`stop Commit ${version}`] : []);
    }));
}

for (const [name, [steps, rows, waits]] of Object.entries(expiries)) {
  Deno.test(`an expired commit of a Delta table neither hides nor makes a gap: ${name}`, () =>
    inFolder(async (folder) => {
      const table = new DeltaFolder(folder);
      assertEquals(
        [await table.play(steps), table.gaps],
        [rows, waits ? ["stop Commits "] : []],
      );
      assertEquals([await table.read(), table.gaps], ["", []]);
    }));
}
