import { gzipSync } from "node:zlib";
import { assertEquals, assertMatch } from "@std/assert";
import {
  fileQuietMs,
  lastRowOnceQuietMs,
  lastRowQuietMs,
  openFilesMax,
} from "../../../../lib/connectors/file/limits.ts";
import { rotatedArchivesMax } from "../../../../lib/connectors/file/rotation.ts";
import { append, Follower } from "../../../fixtures/drivers/file_follower.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";

Deno.test("follow reads each archive once, unless it has read its content", () =>
  inFolder(async (folder) => {
    append(`${folder}/app.log`, "1\n");
    using source = new Follower(`${folder}/*`);
    const afterRestart = async (given = {}): Promise<string[]> => {
      using next = new Follower(`${folder}/*`, source.cursor, given);
      return [...await next.read(), ...await next.read(lastRowQuietMs)];
    };
    await source.read();
    Deno.writeFileSync(`${folder}/app-monday.log.gz`, gzipSync("1\n"));
    Deno.writeFileSync(`${folder}/empty.gz`, gzipSync(""));
    Deno.removeSync(`${folder}/app.log`);
    assertEquals(
      [await source.read(), await source.read(fileQuietMs)],
      [[], []],
    );
    assertEquals(await afterRestart(), []);

    Deno.writeFileSync(`${folder}/sales-2024.gz`, gzipSync("2\n"));
    assertEquals(await afterRestart({ exclude: ["*.gz"] }), []);
    assertEquals(await afterRestart(), ["2"]);
    assertEquals(await source.read(fileQuietMs), ["2"]);
    assertEquals(
      [await source.read(lastRowQuietMs), await afterRestart()],
      [[], []],
    );

    Deno.writeFileSync(`${folder}/sales-2024.gz`, gzipSync("30\n"));
    assertEquals(await source.read(lastRowQuietMs), []);
    assertEquals(await afterRestart(), ["30"]);
    assertEquals(await source.read(2 * lastRowQuietMs), ["30"]);
    assertEquals(await afterRestart(), []);
  }));

Deno.test("follow waits for the rest of an archive, and reports one that stays cut", () =>
  inFolder(async (folder) => {
    const bytes = gzipSync("1\n");
    for (const name of ["a", "b"]) {
      Deno.writeFileSync(`${folder}/${name}.gz`, bytes.subarray(0, 12));
    }
    Deno.writeFileSync(`${folder}/c.gz`, new Uint8Array());
    using source = new Follower(`${folder}/*`);
    assertEquals(
      [await source.read(), await source.read(lastRowOnceQuietMs)],
      [[], []],
    );
    Deno.writeFileSync(`${folder}/a.gz`, bytes.subarray(12), { append: true });
    Deno.writeFileSync(`${folder}/c.gz`, gzipSync("3\n"));
    const read = [
      ...await source.read(lastRowOnceQuietMs + 1),
      ...await source.read(2 * lastRowOnceQuietMs + 1),
    ];
    assertEquals(read.sort(), ["1", "3"]);
    assertMatch((await source.read(lastRowQuietMs)).join(), /b\.gz/);
    assertEquals(await source.read(3 * lastRowQuietMs), []);
  }));

Deno.test("follow reads more archives than can be open", () =>
  inFolder(async (folder) => {
    const count = openFilesMax + 10;
    for (let n = 0; n < count; n++) {
      Deno.writeFileSync(`${folder}/${n}.gz`, gzipSync(`${n}\n`));
    }
    using source = new Follower(`${folder}/*`);
    do await source.read(); while (source.files.hasBacklog);
    using next = new Follower(`${folder}/*`, source.cursor);
    source[Symbol.dispose]();
    do await next.read(); while (next.files.hasBacklog);
    assertEquals([source.records.length, next.records.length], [count, 0]);
  }));

Deno.test("follow reads only the new rows of an archive that grows", () =>
  inFolder(async (folder) => {
    const add = (bytes: Uint8Array) =>
      Deno.writeFileSync(`${folder}/a.csv.gz`, bytes, { append: true });
    const given = { format: "csv", types: "text" };
    const twice = async (source: Follower, step: number) => [
      ...await source.read(step * lastRowQuietMs),
      ...await source.read((step + 1) * lastRowQuietMs),
    ];
    add(gzipSync("n\n1\n"));
    using source = new Follower(`${folder}/*`, "", given);
    assertEquals(await twice(source, 0), ['{"n":"1"}']);

    const member = gzipSync("2\n");
    add(member.subarray(0, 12));
    assertEquals(await source.read(2 * lastRowQuietMs), []);
    add(member.subarray(12));
    assertEquals(await twice(source, 3), ['{"n":"2"}']);

    add(gzipSync("3\n"));
    assertEquals(await source.read(5 * lastRowQuietMs), []);
    using next = new Follower(`${folder}/*`, source.cursor, given);
    assertEquals(await twice(next, 0), ['{"n":"3"}']);
    assertEquals(await twice(next, 2), []);
    assertEquals(new Set([...source.keys, ...next.keys]).size, 3);

    add(gzipSync("4\n"));
    assertEquals(await next.read(4 * lastRowQuietMs), []);
    Deno.writeFileSync(`${folder}/a.csv.gz`, gzipSync("n\n5\n6\n7\n8\n"));
    const read = [...await twice(next, 5), ...await twice(next, 7)];
    assertEquals(read.map((row) => JSON.parse(row).n).join(""), "5678");
  }));

Deno.test("follow skips the archive of a short log that has grown since", () =>
  inFolder(async (folder) => {
    append(`${folder}/app.log`, "1\n");
    using source = new Follower(`${folder}/*`);
    await source.read();
    Deno.writeFileSync(`${folder}/app.log.1.gz`, gzipSync("1\n"));
    append(`${folder}/app.log`, "2\n");
    assertEquals(
      [await source.read(), await source.read(lastRowQuietMs)],
      [["2"], []],
    );
  }));

Deno.test("follow reads nothing again if many files were compressed while it was down", () =>
  inFolder(async (folder) => {
    const names = Array.from({ length: 3 * rotatedArchivesMax }, (_, n) => n);
    for (const n of names) {
      append(`${folder}/f${n}`, `${n}\n`);
      Deno.utimeSync(`${folder}/f${n}`, n + 1, n + 1);
    }
    using source = new Follower(`${folder}/*`);
    await source.read();
    for (const n of names) {
      Deno.writeFileSync(`${folder}/f${n}.gz`, gzipSync(`${n}\n`));
      Deno.utimeSync(`${folder}/f${n}.gz`, n + 1_000, n + 1_000);
      Deno.removeSync(`${folder}/f${n}`);
    }
    using next = new Follower(`${folder}/*`, source.cursor);
    assertEquals([await next.read(), next.gaps], [[], []]);
  }));

Deno.test("follow skips an archive that is finished after its log was closed, unless it has other lines", async (t) => {
  // Longer than a fingerprint.
  const text = `${"x".repeat(999)}\n`.repeat(100);
  const cases = [
    ["the same lines", "app.log.1.gz", `${text}1\n`, 0],
    ["one more line", "app.log.1.gz", `${text}1\n2\n`, 102],
    ["another last line", "app.log.1.gz", `${text}2\n`, 101],
    ["another name", "sales.gz", `${text}1\n`, 101],
  ] as const;
  for (const [what, name, content, lines] of cases) {
    await t.step(what, () =>
      inFolder(async (folder) => {
        append(`${folder}/app.log`, `${text}1\n`);
        using source = new Follower(`${folder}/*`);
        assertEquals((await source.read()).length, 101);
        Deno.removeSync(`${folder}/app.log`);
        await source.read();
        await source.read(fileQuietMs);
        Deno.writeFileSync(`${folder}/${name}`, gzipSync(content));
        const read = [
          ...await source.read(fileQuietMs),
          ...await source.read(fileQuietMs + lastRowQuietMs),
        ];
        assertEquals(read.length, lines);
      }));
  }
});
