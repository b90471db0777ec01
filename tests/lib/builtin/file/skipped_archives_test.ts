import { gzipSync } from "node:zlib";
import { assertEquals } from "@std/assert";
import {
  fileQuietMs,
  openFilesMax,
} from "../../../../lib/builtin/file/limits.ts";
import { append, Follower } from "../../../fixtures/drivers/file_follower.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";

Deno.test("only an archive with unread content is an omission, also after a restart", () =>
  inFolder(async (folder) => {
    append(`${folder}/app.log`, "1\n");
    using source = new Follower(`${folder}/*`);
    const afterRestart = async (given = {}): Promise<string[]> => {
      using next = new Follower(`${folder}/*`, source.cursor, given);
      assertEquals(await next.read(), []);
      return [...next.stage.omitted];
    };
    await source.read();
    Deno.writeFileSync(`${folder}/app-monday.log.gz`, gzipSync("1\n"));
    Deno.writeFileSync(`${folder}/empty.gz`, gzipSync(""));
    Deno.removeSync(`${folder}/app.log`);
    await source.read();
    await source.read(fileQuietMs);
    assertEquals([source.stage.omitted, await afterRestart()], [[], []]);

    Deno.writeFileSync(`${folder}/sales-2024.gz`, gzipSync("2\n"));
    assertEquals(await source.read(fileQuietMs), []);
    assertEquals(source.stage.omitted, ["compressed_file"]);
    assertEquals(await afterRestart(), ["compressed_file"]);
    assertEquals(await afterRestart({ exclude: ["*.gz"] }), []);
  }));

Deno.test("half an archive is an omission once nobody writes it", () =>
  inFolder(async (folder) => {
    Deno.writeFileSync(`${folder}/a.gz`, gzipSync("1\n").subarray(0, 12));
    using source = new Follower(`${folder}/*`);
    await source.read(fileQuietMs);
    assertEquals(source.stage.omitted, []);
    await source.read(2 * fileQuietMs);
    assertEquals(source.stage.omitted, ["compressed_file"]);
  }));

Deno.test("an archive stays an omission among more files than can be open", () =>
  inFolder(async (folder) => {
    Deno.writeFileSync(`${folder}/a.gz`, gzipSync("unread\n"));
    Deno.utimeSync(`${folder}/a.gz`, 1, 1);
    for (let n = 0; n < openFilesMax; n++) append(`${folder}/${n}.log`, "1\n");
    let cursor = "";
    for (const count of [openFilesMax, 0]) {
      using source = new Follower(`${folder}/*`, cursor);
      do await source.read(); while (source.files.hasBacklog);
      assertEquals(source.records.length, count);
      assertEquals(new Set(source.stage.omitted), new Set(["compressed_file"]));
      cursor = source.cursor;
      source[Symbol.dispose]();
      assertEquals(source.stage.omitted.at(-1), "end of compressed_file");
    }
  }));
