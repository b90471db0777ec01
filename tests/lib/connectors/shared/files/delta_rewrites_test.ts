import { assertEquals } from "@std/assert";
import { Follower } from "../../../../fixtures/drivers/file_follower.ts";
import { parquetOf } from "../../../../fixtures/formats/parquet_bytes.ts";
import { inFolder } from "../../../../fixtures/process/in_folder.ts";

/** A Delta table. The name of a file has one letter for each of its rows. */
class Table {
  readonly #folder: string;
  #version = 0;
  #cursor = "";
  options = {};
  gaps: string[] = [];

  constructor(folder: string) {
    this.#folder = folder;
    Deno.mkdirSync(`${folder}/_delta_log`);
  }

  async commit(removed: string[], added: string[], dataChange = true) {
    const seconds = 1_700_000_000 + this.#version;
    const write = (name: string, bytes: Uint8Array) => {
      Deno.writeFileSync(`${this.#folder}/${name}`, bytes);
      Deno.utimeSync(`${this.#folder}/${name}`, seconds, seconds);
    };
    for (const name of added) {
      write(`${name}.parquet`, await parquetOf([...name].map((n) => ({ n }))));
    }
    const file = (name: string) => ({ path: `${name}.parquet`, dataChange });
    const actions = [
      ...removed.map((name) => ({ remove: file(name) })),
      ...added.map((name) => ({ add: file(name) })),
    ];
    const name = `${this.#version++}`.padStart(20, "0");
    const lines = actions.map((each) => JSON.stringify(each)).join("\n");
    write(`_delta_log/${name}.json`, new TextEncoder().encode(lines));
  }

  vacuum(...names: string[]): void {
    for (const name of names) {
      Deno.removeSync(`${this.#folder}/${name}.parquet`);
    }
  }

  /** The rows of two passes after a restart. */
  async read(): Promise<string> {
    const path = `${this.#folder}/*.parquet`;
    using follower = new Follower(path, this.#cursor, this.options);
    const rows = [...await follower.read(), ...await follower.read()];
    this.#cursor = follower.cursor;
    this.gaps = [
      ...new Set(
        follower.gaps.map((it) => `${it.onGap} ${it.what.slice(0, 8)}`),
      ),
    ];
    return rows.map((row) => JSON.parse(row).n).sort().join("");
  }
}

Deno.test("a compaction of a Delta table sends only the unread rows", () =>
  inFolder(async (folder) => {
    const table = new Table(folder);
    await table.commit([], ["a", "b"]);
    await table.commit(["a", "b"], ["ab"], false);
    await table.commit([], ["c"]);
    assertEquals(await table.read(), "abc");
    await table.commit(["ab", "c"], ["abc"], false);
    assertEquals(await table.read(), "");
    table.vacuum("a", "b", "ab", "c");
    await table.commit([], ["d"]);
    await table.commit(["abc", "d"], ["abcd"], false);
    await table.commit([], ["e"]);
    await table.commit(["abcd", "e"], ["abcde"], false);
    assertEquals(await table.read(), "de");
    table.vacuum("abc", "d", "abcd", "e");
    assertEquals([await table.read(), table.gaps], ["", []]);
  }));

Deno.test("a compaction of a Delta table loses no row that a vacuum has taken unread", () =>
  inFolder(async (folder) => {
    const table = new Table(folder);
    await table.commit([], ["a"]);
    assertEquals(await table.read(), "a");
    await table.commit([], ["b"]);
    await table.commit(["a", "b"], ["ab"], false);
    table.vacuum("b");
    assertEquals(await table.read(), "ab");
  }));

Deno.test("a delete in a Delta table is a gap only if its rows were read", () =>
  inFolder(async (folder) => {
    const table = new Table(folder);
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

/**
 * Steps, and the commit of the gap that the last read must give. `a>b` changes data, `a=b` compacts, `-a` is a
 * vacuum, and `!` is a read.
 */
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
      const table = new Table(folder);
      table.options = { exclude: ["x.parquet"] };
      for (const step of `${steps} !`.split(" ")) {
        const [before, after] = step.split(/[>=-]/)
          .map((names) => names.match(/\w+/g) ?? []);
        if (step === "!") await table.read();
        else if (step[0] === "-") table.vacuum(...after!);
        else await table.commit(before!, after!, step.includes(">"));
      }
      assertEquals(table.gaps, version ? [`stop Commit ${version}`] : []);
    }));
}
