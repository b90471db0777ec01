import { assertEquals } from "@std/assert";
import {
  append,
  Follower,
} from "../../../../fixtures/drivers/file_follower.ts";
import { parquetOf } from "../../../../fixtures/formats/parquet_bytes.ts";
import { inFolder } from "../../../../fixtures/process/in_folder.ts";

/** A Delta table. The name of a file has one letter for each of its rows. */
class Table {
  readonly #folder: string;
  #version = 0;
  #cursor = "";
  gaps: string[] = [];

  constructor(folder: string) {
    this.#folder = folder;
    Deno.mkdirSync(`${folder}/_delta_log`);
  }

  async commit(removed: string[], added: string[], dataChange = true) {
    for (const name of added) {
      const bytes = await parquetOf([...name].map((n) => ({ n })));
      Deno.writeFileSync(`${this.#folder}/${name}.parquet`, bytes);
    }
    const file = (name: string) => ({ path: `${name}.parquet`, dataChange });
    const actions = [
      ...removed.map((name) => ({ remove: file(name) })),
      ...added.map((name) => ({ add: file(name) })),
    ];
    const name = `${this.#version++}`.padStart(20, "0");
    append(
      `${this.#folder}/_delta_log/${name}.json`,
      actions.map((each) => JSON.stringify(each)).join("\n"),
    );
  }

  vacuum(...names: string[]): void {
    for (const name of names) {
      Deno.removeSync(`${this.#folder}/${name}.parquet`);
    }
  }

  /** The rows of two passes after a restart. */
  async read(): Promise<string> {
    using follower = new Follower(`${this.#folder}/*.parquet`, this.#cursor);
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
