/** `start: end` skips only what exists at the first start. Other collectors have lost lines at restarts. */
import { Buffer } from "node:buffer";
import { gzipSync } from "node:zlib";
import { assertEquals } from "@std/assert";
import { fileSource } from "../../../lib/connectors/file/definition.ts";
import { driver } from "../../../lib/connectors/file/source.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import {
  optionsOf,
  Reading,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { append, Follower } from "../../fixtures/drivers/file_follower.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";

async function readerOf(path: string, follow = true): Promise<Reader> {
  const options = optionsOf(fileSource, { path, follow, start: "end" });
  return await driver.open(options, stageOf()) as Reader;
}

async function firstCursor(path: string, follow = true): Promise<string> {
  await using reading = new Reading(await readerOf(path, follow));
  const { skip, cursor } = await reading.next();
  assertEquals(skip, true);
  return cursor;
}

for (const follow of [true, false]) {
  Deno.test(`start: end skips the old rows of each kind of file, with follow: ${follow}`, () =>
    inFolder(async (folder) => {
      const many = "1234567\n".repeat(40_000);
      const wide = (text: string) => Buffer.from(text, "utf16le");
      const files = {
        "short.log": ["old\n", "new\n", "new"],
        "long.log": [many, "new\n", "new"],
        "half.log": [`${many}ne`, "w\n", "new"],
        "huge.log": [many + "x".repeat(70_000), "\n", "x".repeat(70_000)],
        "first.log": ["ne", "w\n", "new"],
        "empty.log": ["", "new\n", "new"],
        "rows.csv": [`n\n${many}`, "7\n", '{"n":"7"}'],
        "lines.json": ['{"n":1}\n', '{"n":2}\n', '{"n":2}'],
        "wide.txt": [wide(`\ufeff${many}`), wide("new\n"), "new"],
        "document.json": ['[{"n":1}]'],
        "packed.log.gz": [gzipSync("old\n")],
      } as const;
      for (const [name, [old]] of Object.entries(files)) {
        Deno.writeFileSync(`${folder}/${name}`, Buffer.from(old));
      }
      const cursor = await firstCursor(`${folder}/*`, follow);
      const wanted = ["later"];
      for (const [name, [, more, row]] of Object.entries(files)) {
        if (more === undefined) continue;
        const bytes = Buffer.from(more);
        Deno.writeFileSync(`${folder}/${name}`, bytes, { append: true });
        wanted.push(row!);
      }
      append(`${folder}/later.log`, "later\n");
      using source = new Follower(`${folder}/*`, cursor, { follow });
      assertEquals((await source.read()).sort(), wanted.sort());
      assertEquals(source.gaps, []);
    }));
}

Deno.test("start: end has a cursor without any file, and a restart skips nothing", () =>
  inFolder(async (folder) => {
    const cursor = await firstCursor(`${folder}/*.log`);
    append(`${folder}/a.log`, "first\n");
    await using reading = new Reading(
      await readerOf(`${folder}/*.log`),
      cursor,
    );
    assertEquals(textOf((await reading.next()).payload), "first");
  }));

Deno.test("start: end follows a rotation before the first line, and skips older rotations", () =>
  inFolder(async (folder) => {
    const path = `${folder}/app.log`;
    append(`${path}.1`, "older\n");
    Deno.utimeSync(`${path}.1`, 1, 1);
    append(path, "old\n");
    const cursor = await firstCursor(path);
    append(path, "1\n");
    Deno.renameSync(`${path}.1`, `${path}.2`);
    Deno.writeFileSync(`${path}.1.gz`, gzipSync(Deno.readFileSync(path)));
    // The new log must not get this inode within the same tick of the clock.
    using _inode = Deno.openSync(path);
    Deno.removeSync(path);
    append(path, "2\n");
    using source = new Follower(path, cursor);
    assertEquals([await source.read(), source.gaps], [["1", "2"], []]);
    assertEquals(source.records[0]!.metadata!["line"], "2");
  }));
