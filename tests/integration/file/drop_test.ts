/** `when_done` removes a file only when nothing of it can be lost. Other collectors have removed files before their acks. */
import { dirname } from "node:path";
import { gzipSync } from "node:zlib";
import {
  assert,
  assertEquals,
  assertMatch,
  assertObjectMatch,
  assertRejects,
} from "@std/assert";
import { fileSource } from "../../../lib/connectors/file/definition.ts";
import { openFilesMax } from "../../../lib/connectors/file/limits.ts";
import { fileRemovalRetryMs } from "../../../lib/connectors/file/done_files.ts";
import { driver } from "../../../lib/connectors/file/source.ts";
import { optionsOf, stageOf } from "../../fixtures/drivers/direct_stage.ts";
import { append, Follower } from "../../fixtures/drivers/file_follower.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";

const deleting = { when_done: { delete: true, after: "0s" } };

function namesIn(folder: string): string[] {
  return Array.from(Deno.readDirSync(folder), ({ name }) => name).sort();
}

/** Stores the last cursor, and reads again. */
function settle(source: Follower, nowMs = 0): Promise<string[]> {
  source.files.stored(source.cursor);
  return source.read(nowMs);
}

/** Calls `action` just before the next rename. */
function beforeRename(action: () => void): void {
  const { renameSync } = Deno;
  Deno.renameSync = (from, to) => {
    Deno.renameSync = renameSync;
    action();
    renameSync(from, to);
  };
}

for (const follow of [true, false]) {
  Deno.test(`a file goes when its last cursor is stored, with follow: ${follow}`, () =>
    inFolder(async (folder) => {
      const given = { ...deleting, follow }, path = `${folder}/*`;
      append(`${folder}/a.csv`, "n\n1\n2\n");
      // A new file must not get this inode within the same tick of the clock.
      using _inode = Deno.openSync(`${folder}/a.csv`);
      using source = new Follower(path, "", given);
      const rows = await source.read();
      const { cursor } = source;
      for (const record of source.records) {
        source.files.stored(record.cursor);
        await source.read();
        assertEquals(
          [namesIn(folder), source.files.isDone],
          [["a.csv"], false],
        );
      }
      await settle(source);
      assertEquals([namesIn(folder), source.files.isDone], [[], !follow]);
      // After a crash at this point, the same content is new.
      append(`${folder}/b.csv`, "n\n1\n2\n");
      using restarted = new Follower(path, cursor, given);
      assertEquals([await restarted.read(), restarted.gaps], [rows, []]);
      using third = new Follower(path, restarted.cursor, given);
      assertEquals([await third.read(), namesIn(folder)], [[], []]);
      using last = new Follower(path, restarted.cursor, given);
      assertEquals([await last.read(), last.gaps], [[], []]);
    }));
}

Deno.test("a file stays if it grows or is replaced, also at the last moment", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.log`;
    append(path, "1\n");
    using source = new Follower(path, "", deleting);
    await source.read();
    append(path, "2\nhal");
    assertEquals([await settle(source), await settle(source)], [["2"], []]);
    append(path, "f\n");
    assertEquals(await settle(source), ["half"]);
    beforeRename(() => append(path, "3\n"));
    assertEquals([await settle(source), await settle(source)], [[], ["3"]]);
    beforeRename(() => {
      append(`${folder}/.new`, "4\n");
      Deno.renameSync(`${folder}/.new`, path);
    });
    assertEquals([await settle(source), await settle(source)], [[], ["4"]]);
    await settle(source);
    assertEquals([namesIn(folder), source.gaps], [[], []]);
  }));

Deno.test("a file that a crash has left in the hidden folder is read on and removed", () =>
  inFolder(async (folder) => {
    for (const name of ["a", "b", "c"]) append(`${folder}/${name}`, "old\n");
    using first = new Follower(`${folder}/*`, "", deleting);
    await first.read();
    for (const name of ["a", "b", "c"]) {
      const own = `${folder}/.conveyor-done/${name}0`;
      Deno.mkdirSync(own, { recursive: true });
      if (name !== "a") append(`${folder}/${name}`, `more ${name}\n`);
      Deno.renameSync(`${folder}/${name}`, `${own}/${name}`);
    }
    append(`${folder}/c`, "new c\n");
    using second = new Follower(`${folder}/*`, first.cursor, deleting);
    assertEquals(await second.read(), ["more b", "new c"]);
    await settle(second);
    assertEquals(await settle(second), ["old", "more c"]);
    await settle(second);
    assertEquals([namesIn(folder), second.gaps], [[], []]);
  }));

Deno.test("delete keeps the files that are young, empty, linked, skipped or damaged", () =>
  inFolder(async (folder) => {
    append(`${folder}/.target`, "1\n");
    Deno.symlinkSync(".target", `${folder}/link`);
    append(`${folder}/empty`, "");
    append(`${folder}/book.xlsx`, "PK\x03\x04");
    append(`${folder}/rows.avro`, "Obj\x01\x01\x01");
    Deno.writeFileSync(`${folder}/cut.gz`, gzipSync("2\n").subarray(0, -3));
    const kept = namesIn(folder);
    append(`${folder}/bad.jsonl`, "{\n");
    const when_done = { delete: true, after: "1h" };
    using young = new Follower(`${folder}/*.jsonl`, "", { when_done });
    await young.read();
    await settle(young);
    assert(namesIn(folder).includes("bad.jsonl"));
    for (const follow of [true, false]) {
      const given = { ...deleting, follow, last_line_after: "0s" };
      using first = new Follower(`${folder}/*`, "", given);
      await first.read();
      await settle(first);
      using second = new Follower(`${folder}/*`, first.cursor, given);
      await second.read();
      await settle(second);
      assertEquals([namesIn(folder), second.files.isDone], [kept, !follow]);
    }
  }));

Deno.test("move_to keeps folders, overwrites nothing, and says why it fails", () =>
  inFolder(async (folder) => {
    const path = `${folder}/in/**/*.txt`, file = `${folder}/in/x/a.txt`;
    const move_to = `${folder}/in/done`;
    const given = { exclude: ["done"], when_done: { move_to, after: "0s" } };
    Deno.mkdirSync(dirname(file), { recursive: true });
    append(move_to, "");
    append(file, "1\n");
    using source = new Follower(path, "", given);
    await source.read();
    assertEquals(await settle(source), []);
    assertMatch(source.files.skipped!, /Cannot remove .*a.txt/);
    Deno.removeSync(move_to);
    await settle(source, fileRemovalRetryMs);
    append(file, "1\n");
    assertEquals(await source.read(fileRemovalRetryMs), ["1"]);
    await settle(source, fileRemovalRetryMs);
    assertMatch(namesIn(`${move_to}/x`).join(), /^a.txt,a.txt.\d+$/);
    assertEquals(namesIn(dirname(file)), []);
    assertEquals(source.files.skipped, undefined);
    const options = optionsOf(fileSource, { path, when_done: { move_to } });
    assert(fileSource.facts(options, stageOf()).uses!.paths!.includes(move_to));
    await assertRejects(
      () => driver.check!(options, stageOf()),
      Error,
      '"move_to" must not be a folder that "path" reads',
    );
  }));

Deno.test("no link makes when_done write outside the granted folders", () =>
  inFolder(async (folder) => {
    for (const name of ["in/x", "done", "out/own"]) {
      Deno.mkdirSync(`${folder}/${name}`, { recursive: true });
    }
    append(`${folder}/out/own/secret`, "secret\n");
    append(`${folder}/in/x/a`, "1\n");
    Deno.symlinkSync("../out", `${folder}/done/x`);
    Deno.symlinkSync("../../out", `${folder}/in/x/.conveyor-done`);
    const dirs = [`${folder}/in`, `${folder}/done`];
    const moving = { when_done: { move_to: dirs[1], after: "0s" } };
    for (const given of [moving, deleting]) {
      using source = new Follower(`${folder}/in/*/*`, "", given, dirs);
      assertEquals([await source.read(), await settle(source)], [["1"], []]);
      assertMatch(source.files.skipped!, /Cannot remove/);
      assertEquals(namesIn(`${folder}/out`), ["own"]);
    }
  }));

Deno.test("a drop folder with more files than may be open becomes empty", () =>
  inFolder(async (folder) => {
    const count = openFilesMax + 100;
    for (let n = 0; n < count; n++) append(`${folder}/${n}.txt`, `${n}\n`);
    using source = new Follower(`${folder}/*`, "", deleting);
    do await source.read(); while (source.files.hasBacklog);
    assertEquals(source.records.length, openFilesMax);
    for (let round = 0; round < 3; round++) await settle(source);
    assertEquals([source.records.length, namesIn(folder)], [count, []]);
  }));

Deno.test("once needs a data directory, moves its files before it ends, and fails if it cannot", async () => {
  using folder = new OnceFolder();
  const when_done = { move_to: "done", after: "200ms" };
  Deno.mkdirSync(`${folder.path}/in`);
  folder.write("in/a.csv", "n\n1\n2\n").write("done", "").pipeline({
    read: { connector: { file: { path: "in/*.csv", when_done } } },
    out: { connector: { file: { path: "out.jsonl" } } },
  });
  assertMatch(
    (await folder.run("once p.yaml")).stderr,
    /\("read"\) has "when_done", .* Add --data-dir/,
  );
  const { code, stderr } = await folder.run("once p.yaml --data-dir d");
  assertEquals(code, 78, stderr);
  assertMatch(stderr, /Cannot remove "in\/a.csv"/);
  Deno.removeSync(`${folder.path}/done`);
  folder.write("in/b.csv", "n\n3\n");
  assertObjectMatch(await folder.once("--data-dir d"), { written: 1 });
  assertEquals(folder.lines("out.jsonl").length, 3);
  assertEquals(folder.names("in"), []);
  assertEquals(folder.names("done"), ["a.csv", "b.csv"]);
});
