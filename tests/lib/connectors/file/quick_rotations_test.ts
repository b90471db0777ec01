/** A running source and a log that is rotated several times between two scans. */
import { existsSync, readdirSync } from "node:fs";
import { basename, dirname } from "node:path";
import { gzipSync } from "node:zlib";
import { assertEquals, assertMatch } from "@std/assert";
import { fileQuietMs } from "../../../../lib/connectors/file/limits.ts";
import { rotationScans } from "../../../../lib/connectors/file/quick_rotations.ts";
import { append, Follower } from "../../../fixtures/drivers/file_follower.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import { testSeed } from "../../../fixtures/test_seed.ts";
import {
  linksMissing,
  unlinkMissing,
} from "../../../fixtures/process/system_lacks.ts";
import { testOrSkip } from "../../../fixtures/process/test_or_skip.ts";

interface Method {
  readonly copies: boolean;
  /** The number of the rotated file that is compressed, or zero. */
  readonly packs: number;
}

const methods: readonly Method[] = [false, true]
  .flatMap((copies) => [0, 1, 2].map((packs) => ({ copies, packs })));

/** The steps of logrotate. A scan can come at each `yield`. */
function* rotation(path: string, { copies, packs }: Method, keeps = 32) {
  const names = new Set(readdirSync(dirname(path)));
  for (let age = keeps; age > 0; age--) {
    for (const end of ["", ".gz"]) {
      const old = `${path}.${age}${end}`;
      if (!names.has(basename(old))) continue;
      if (age === keeps) Deno.removeSync(old);
      else Deno.renameSync(old, `${path}.${age + 1}${end}`);
    }
  }
  (copies ? Deno.copyFileSync : Deno.renameSync)(path, `${path}.1`);
  yield;
  Deno.writeTextFileSync(path, "");
  const plain = `${path}.${packs}`;
  if (!existsSync(plain)) return;
  const packed = gzipSync(Deno.readFileSync(plain));
  for (const length of [0, 12, packed.length]) {
    Deno.writeFileSync(`${plain}.gz`, packed.subarray(0, length));
    yield;
  }
  const { mtime } = Deno.statSync(plain);
  Deno.utimeSync(`${plain}.gz`, mtime!, mtime!);
  Deno.removeSync(plain);
}

for (const method of methods) {
  for (const name of ["*.log", "app.log*"]) {
    const how = `${name} with ${JSON.stringify(method)}`;
    Deno.test(`a source reads each line once and in order over bursts of rotations of ${how}`, () =>
      inFolder(async (folder) => {
        const path = `${folder}/app.log`;
        append(`${path}.1`, "old\n");
        append(path, "first\n");
        using source = new Follower(`${folder}/${name}`);
        await source.read();
        let nowMs = 0;
        for (const [burst, count] of [20, 3, 1, 2, 1].entries()) {
          const lines = Array.from(
            { length: count },
            (_, n) => `${burst}.${n}`,
          );
          for (const line of lines) {
            append(path, `${line}\n`);
            Array.from(rotation(path, method));
          }
          if (burst % 2 === 1) {
            lines.push(`after ${burst}`);
            append(path, `after ${burst}\n`);
          }
          assertEquals(await source.read(nowMs), lines);
          for (let scan = 0; scan <= rotationScans; scan++) {
            nowMs += fileQuietMs;
            assertEquals(await source.read(nowMs), []);
          }
        }
        assertEquals([source.gaps, source.stage.omitted], [[], []]);
      }));

    Deno.test(`a source reads each line once if it scans in the middle of rotations of ${how}`, () =>
      inFolder(async (folder) => {
        const path = `${folder}/app.log`;
        const random = seededRandom(testSeed);
        append(path, "");
        using source = new Follower(`${folder}/${name}`);
        const read = await source.read();
        const mayScan = async (): Promise<void> => {
          if (random() < 0.25) read.push(...await source.read());
        };
        // Within one tick of the clock of a file system, only the size shows a change.
        const lines = Array.from(
          { length: 60 },
          (_, n) => `${100 + n}`.padEnd(100 + n, "x"),
        );
        for (const [n, line] of lines.entries()) {
          append(path, `${line}\n`);
          await mayScan();
          if (n % 2 === 0) continue;
          for (const _ of rotation(path, method)) await mayScan();
        }
        read.push(...await source.read());
        assertEquals(read.sort(), lines);
        assertEquals([source.gaps, source.stage.omitted], [[], []]);
      }));
  }

  testOrSkip(
    method.copies ? undefined : unlinkMissing,
    `a source reports a gap if rotations with ${
      JSON.stringify(method)
    } keep too few files`,
    () =>
      inFolder(async (folder) => {
        const path = `${folder}/app.log`;
        append(path, "0\n");
        using source = new Follower(path);
        await source.read();
        for (const line of "1234") {
          append(path, `${line}\n`);
          Array.from(rotation(path, method, 2));
        }
        assertEquals((await source.read()).slice(-2), ["3", "4"]);
        assertMatch(source.gaps[0]!.what, /app.log" was rotated so often/);
      }),
  );
}

testOrSkip(
  linksMissing,
  "a source follows quick rotations behind a link, and waits for the end of an archive",
  () =>
    inFolder(async (folder) => {
      const path = `${folder}/pods/0.log`;
      Deno.mkdirSync(`${folder}/pods`);
      append(path, "1\n");
      Deno.symlinkSync(path, `${folder}/app.log`);
      using source = new Follower(`${folder}/*.log`);
      await source.read();
      Deno.renameSync(path, `${path}.20240101-120000`);
      const archive = `${path}.20240101-120001.gz`;
      Deno.writeFileSync(archive, gzipSync("2\n").subarray(0, -4));
      append(path, "3\n");
      assertEquals(await source.read(), ["3"]);
      for (let scan = 0; scan <= rotationScans; scan++) await source.read();
      Deno.writeFileSync(archive, gzipSync("2\n"));
      assertEquals([await source.read(), source.gaps], [["2"], []]);
    }),
);

Deno.test("a source takes no backup and no other log for a rotation", () =>
  inFolder(async (folder) => {
    const path = `${folder}/worker`;
    append(path, "1\n");
    using source = new Follower(path);
    await source.read();
    Deno.copyFileSync(path, `${path}.2024`);
    append(`${path}-7`, "other\n");
    assertEquals(await source.read(), []);
    Deno.renameSync(path, `${path}.1`);
    append(path, "2\n");
    assertEquals(await source.read(), ["2"]);
  }));
