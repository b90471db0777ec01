import { gzipSync } from "node:zlib";
import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { fileSource } from "../../../../lib/connectors/file/definition.ts";
import { FileSet } from "../../../../lib/connectors/file/file_set.ts";
import {
  fileQuietMs,
  lastRowOnceQuietMs,
  lastRowQuietMs,
} from "../../../../lib/connectors/file/limits.ts";
import { outputRows } from "../../../../lib/connectors/shared/formats/limits.ts";
import { recordsOf } from "../../../fixtures/drivers/batches.ts";
import {
  optionsOf,
  stageOf,
  textOf,
} from "../../../fixtures/drivers/direct_stage.ts";
import { append, Follower } from "../../../fixtures/drivers/file_follower.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";

Deno.test("FileSet continues from each cursor with the same keys", () =>
  inFolder(async (folder) => {
    append(`${folder}/a.csv`, "n\n1\n2");
    Deno.utimeSync(`${folder}/a.csv`, 1, 1);
    Deno.writeFileSync(`${folder}/b.csv.gz`, gzipSync("m\n3\n"));
    Deno.writeFileSync(`${folder}/b.csv.gz`, gzipSync("4\n"), { append: true });
    append(`${folder}/.hidden`, "5\n");
    using first = new Follower(`${folder}/*`, "generate:7", { follow: false });
    const all = await first.read();
    assertEquals(all, ['{"n":"1"}', '{"n":"2"}', '{"m":"3"}', '{"m":"4"}']);
    for (const [at, { cursor }] of first.records.entries()) {
      using next = new Follower(`${folder}/*`, cursor, { follow: false });
      assertEquals(await next.read(), all.slice(at + 1));
      assertEquals(next.keys, first.keys.slice(at + 1));
    }
  }));

Deno.test("FileSet reads a rotated file to its end, also after a restart", () =>
  inFolder(async (folder) => {
    const path = `${folder}/app.log`;
    append(path, "same\nha");
    using running = new Follower(path);
    assertEquals(await running.read(), ["same"]);
    Deno.renameSync(path, `${path}.1`);
    append(`${path}.1`, "lf\n");
    append(path, "same\n");
    using restarted = new Follower(path, running.cursor);
    assertEquals(await restarted.read(), ["half", "same"]);
    assertEquals(await running.read(), ["half", "same"]);
    assertEquals(new Set(running.keys).size, 3);
    append(`${path}.1`, "late\nlast");
    Deno.removeSync(`${path}.1`);
    assertEquals(await running.read(), ["late"]);
    assertEquals(await running.read(fileQuietMs), ["last"]);
    assertEquals(running.cursor.split(" ").length, 2);
  }));

Deno.test("FileSet starts again with new keys in a truncated or overwritten file", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a`;
    const long = "x".repeat(2_000);
    append(path, `${long}\nold\n`);
    using running = new Follower(path);
    await running.read();
    Deno.truncateSync(path);
    assertEquals(await running.read(), []);
    append(path, `${long}\nold\n`);
    assertEquals(await running.read(), [long, "old"]);
    assertNotEquals(running.keys[0], running.keys[2]);
    Deno.writeTextFileSync(path, `${long}\nnew\n`);
    using restarted = new Follower(path, running.cursor);
    assertEquals(await restarted.read(), [long, "new"]);
    assertMatch(restarted.stage.logged[0]!, /truncated or overwritten/);
  }));

Deno.test("FileSet keeps only the positions of matching files after an edit of the path", () =>
  inFolder(async (folder) => {
    append(`${folder}/a`, "1\n");
    append(`${folder}/b`, "2\n");
    using first = new Follower(`${folder}/a`);
    await first.read();
    append(`${folder}/a`, "3\n");
    using other = new Follower(`${folder}/b`, first.cursor);
    assertEquals(await other.read(), ["2"]);
    using wider = new Follower(`${folder}/*`, first.cursor);
    assertEquals((await wider.read()).sort(), ["2", "3"]);
  }));

Deno.test("FileSet warns about a last line without an end, and takes it when told to", () =>
  inFolder(async (folder) => {
    append(`${folder}/a`, "1");
    using files = new Follower(`${folder}/a`, "", { last_line_after: "60s" });
    assertEquals([await files.read(), await files.read(fileQuietMs)], [[], []]);
    assertMatch(files.stage.logged[0]!, /last_line_after/);
    assertEquals(await files.read(60_000), ["1"]);
  }));

Deno.test("FileSet reports a damaged gzip file, and reads the next one", () =>
  inFolder(async (folder) => {
    Deno.writeFileSync(`${folder}/a.gz`, gzipSync("lost\n").subarray(0, 12));
    append(`${folder}/b`, "1\n");
    using files = new Follower(`${folder}/*`, "", { follow: false });
    assertMatch(
      (await files.read()).join(),
      /a.gz": the gzip data is damaged.*,1$/,
    );
  }));

Deno.test("FileSet reads a file of many batches, and continues at their borders", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a`;
    const lines = Array.from(
      { length: 2 * outputRows + 9 },
      (_, n) => `${n}`.padEnd(80, "é"),
    );
    append(path, `${lines.join("\r\n")}\n`);
    using first = new Follower(path);
    assertEquals(await first.read(), lines);
    for (const at of [outputRows - 1, 2 * outputRows]) {
      using next = new Follower(path, first.records[at]!.cursor);
      await next.read();
      assertEquals(next.keys, first.keys.slice(at + 1));
    }
  }));

Deno.test("FileSet takes the last row of a followed file only if the row looks whole", () =>
  inFolder(async (folder) => {
    const files = {
      "a.csv": "a,b\n1,2",
      "b.csv": "a,b\n1",
      "c.jsonl": "{}",
      "d.jsonl": '{"a":',
      "e.txt": "last",
      "f.log": "ha",
      "g.json": "[12",
    };
    for (const [name, text] of Object.entries(files)) {
      append(`${folder}/${name}`, text);
    }
    using running = new Follower(`${folder}/*`);
    assertEquals(
      [await running.read(), await running.read(lastRowQuietMs - 1)],
      [[], []],
    );
    assertEquals(await running.read(lastRowQuietMs), [
      '{"a":"1","b":"2"}',
      "{}",
      "last",
    ]);
    const { cursor } = running;
    append(`${folder}/a.csv`, "5,0\n");
    append(`${folder}/e.txt`, "\nnext\n");
    append(`${folder}/f.log`, "lf\n");
    using restarted = new Follower(`${folder}/*`, cursor);
    for (const files of [running, restarted]) {
      const [rest, ...others] = await files.read(lastRowQuietMs + 1);
      assertMatch(rest!, /a.csv": line \d is the rest of a line/);
      assertEquals(others, ["next", "half"]);
    }
  }));

Deno.test("FileSet without follow waits for the last row of a file that is being written", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.csv`;
    append(path, "n\n12");
    using files = new Follower(`${folder}/*`, "", { follow: false });
    assertEquals(await files.read(), []);
    append(path, "5\n34");
    append(`${folder}/later`, "1\n");
    assertEquals(await files.read(1), ['{"n":"125"}']);
    assertEquals(await files.read(1 + lastRowOnceQuietMs), []);
    assertEquals(await files.read(1 + lastRowQuietMs), ['{"n":"34"}']);
  }));

Deno.test("FileSet continues inside a JSON array with the same keys", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a`;
    append(path, '{"data":[{"n":1},{"n":1},\n7]}');
    using first = new Follower(path, "", { records_at: "data" });
    const all = await first.read();
    assertEquals(
      [all, new Set(first.keys).size],
      [['{"n":1}', '{"n":1}', "7"], 3],
    );
    for (const [at, { cursor }] of first.records.entries()) {
      using next = new Follower(path, cursor, { records_at: "data" });
      assertEquals(await next.read(), all.slice(at + 1));
      assertEquals(next.keys, first.keys.slice(at + 1));
    }
  }));

Deno.test("FileSet refuses a binary file once, and reads the next one", () =>
  inFolder(async (folder) => {
    append(`${folder}/a.pdf`, "%PDF-1.7\n1\n2\n");
    append(`${folder}/b`, "1\n");
    using first = new Follower(`${folder}/*`);
    assertMatch(
      (await first.read()).join(),
      /a.pdf": it is a binary file \(PDF.*input,1$/,
    );
    using next = new Follower(`${folder}/*`, first.cursor);
    assertEquals(await next.read(), []);
  }));

Deno.test("FileSet holds the files that are rotated away while a read waits", () =>
  inFolder(async (folder) => {
    const path = `${folder}/app.log`;
    append(path, "0\n");
    using files = new FileSet(
      optionsOf(fileSource, { path, follow: true }),
      "",
      stageOf(),
    );
    const waiting = files.read(0);
    await waiting.next();
    for (const n of [1, 2, 3]) {
      Deno.renameSync(path, `${path}-${n}`);
      append(path, `${n}\n`);
      await files.holdNewFiles();
    }
    assertEquals(await Array.fromAsync(waiting), []);
    const records = (await Array.fromAsync(files.read(1))).flatMap(recordsOf);
    assertEquals(records.map(({ payload }) => textOf(payload)), [
      "1",
      "2",
      "3",
    ]);
  }));

Deno.test("FileSet reads the rest of a file that was compressed while it was stopped", async () => {
  for (const name of ["app.log", "app.log*"]) {
    await inFolder(async (folder) => {
      const path = `${folder}/app.log`;
      append(path, Array.from({ length: 20_000 }, (_, n) => `${n}\n`).join(""));
      using first = new Follower(`${folder}/${name}`);
      await first.read();
      append(path, `a\n${"b".repeat(300_000)}\n`);
      Deno.writeFileSync(
        `${path}.1.gz`,
        gzipSync(Deno.readFileSync(path), { level: 0 }),
      );
      Deno.writeFileSync(`${path}.2.gz`, gzipSync("other\n".repeat(30_000)));
      Deno.utimeSync(`${path}.1.gz`, 1, 1);
      Deno.utimeSync(`${path}.2.gz`, 2, 2);
      Deno.removeSync(path);
      append(path, "c\n");
      const starts = async (files: Follower) =>
        (await files.read()).map((line) => line[0]).filter((it) => it !== "o");
      using second = new Follower(`${folder}/${name}`, first.cursor);
      assertEquals(await starts(second), ["a", "b", "c"]);
      assertEquals(second.records.length, name === "app.log" ? 3 : 30_003);
      using third = new Follower(
        `${folder}/${name}`,
        second.records[0]!.cursor,
      );
      assertEquals(await starts(third), ["b", "c"]);
    });
  }
});

Deno.test("FileSet gives JSON lines in a .json file the keys and cursors of jsonl", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.json`;
    for (
      const text of ['{"a":1} \r\n{"a":\n  {"a":2}\n[3]\n', "[1,2]\n[3]\n"]
    ) {
      Deno.writeTextFileSync(path, text);
      using named = new Follower(path);
      using lines = new Follower(path, "", { format: "jsonl" });
      assertEquals(await named.read(), await lines.read());
      assertEquals([named.keys, named.cursor], [lines.keys, lines.cursor]);
    }
    for (const text of ["[{},{}]\n", "{}{}\n", "{}\n{\n}\n", "[\n{},\n{}\n]"]) {
      Deno.writeTextFileSync(path, text);
      using named = new Follower(path);
      assertEquals(await named.read(), ["{}", "{}"]);
    }
  }));

Deno.test("FileSet skips the zeros that copytruncate leaves under a writer", () =>
  inFolder(async (folder) => {
    for (
      const [name, zeros] of [["a.log", 20], ["b.jsonl", 200_000]] as const
    ) {
      const path = `${folder}/${name}`;
      append(path, `${"\0".repeat(zeros)}1\n2\n`);
      using first = new Follower(path);
      assertEquals(await first.read(), ["1", "2"]);
      using next = new Follower(path, first.records[0]!.cursor);
      assertEquals(
        [await next.read(), next.keys],
        [["2"], first.keys.slice(1)],
      );
    }
  }));
