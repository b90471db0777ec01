import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { append, Follower } from "../../../fixtures/drivers/file_follower.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";
import { until } from "../../../fixtures/time/until.ts";
import {
  linksMissing,
  unlinkMissing,
} from "../../../fixtures/process/system_lacks.ts";
import { testOrSkip } from "../../../fixtures/process/test_or_skip.ts";

function copyTruncate(path: string, copy: string): void {
  Deno.copyFileSync(path, copy);
  Deno.truncateSync(path);
}

function compress(path: string, archive: string): void {
  Deno.writeFileSync(archive, gzipSync(Deno.readFileSync(path)));
  Deno.removeSync(path);
}

/** The clock of a file system is coarse, so a test gives each rotated file its own time. */
function setLater(path: string, seconds: number): void {
  const time = new Date(Date.now() + 1_000 * seconds);
  Deno.utimeSync(path, time, time);
}

for (const name of ["app.log", "app.log*"]) {
  Deno.test(`FileFinder reads each line of ${name} once over copytruncate`, () =>
    inFolder(async (folder) => {
      const path = `${folder}/app.log`;
      append(path, "1\n");
      using running = new Follower(`${folder}/${name}`);
      await running.read();
      append(path, "2\n");
      Deno.copyFileSync(path, `${path}.1`);
      assertEquals(await running.read(), ["2"]);
      const { cursor } = running;
      append(path, "3\n");
      copyTruncate(path, `${path}.1`);
      append(path, "4\n");
      using restarted = new Follower(`${folder}/${name}`, cursor);
      for (const files of [running, restarted]) {
        assertEquals(
          [await files.read(), await files.read(), files.gaps],
          [["3", "4"], [], []],
        );
      }
      assertEquals(restarted.keys, running.keys.slice(2));
    }));

  for (const rotate of [Deno.renameSync, copyTruncate, compress]) {
    Deno.test(`FileFinder reads three rotations of ${name} by ${rotate.name} after a stop`, () =>
      inFolder(async (folder) => {
        const path = `${folder}/app.log`,
          end = rotate === compress ? ".gz" : "";
        append(path, "old\n");
        Deno.utimeSync(path, 1, 1);
        Deno.renameSync(path, `${path}.9`);
        append(path, "0\n");
        using first = new Follower(`${folder}/${name}`);
        await first.read();
        for (const n of [1, 2, 3]) {
          append(path, `${n}\n`);
          rotate(path, `${path}.${4 - n}${end}`);
          setLater(`${path}.${4 - n}${end}`, n);
        }
        append(path, "4\n");
        setLater(path, 4);
        append(`${path}.bak`.replace("app", "other"), "no\n");
        using second = new Follower(`${folder}/${name}`, first.cursor);
        assertEquals(
          [await second.read(), second.gaps],
          [["1", "2", "3", "4"], []],
        );
        using third = new Follower(`${folder}/${name}`, second.cursor);
        assertEquals([await third.read(), third.gaps], [[], []]);
      }));
  }
}

testOrSkip(
  linksMissing,
  "FileFinder follows a rotation behind a link",
  async () => {
    for (
      const [rotate, end] of [[Deno.renameSync, ""], [compress, ".gz"]] as const
    ) {
      await inFolder(async (folder) => {
        const path = `${folder}/pods/0.log`, link = `${folder}/app.log`;
        Deno.mkdirSync(`${folder}/pods`);
        append(path, "1\n");
        Deno.symlinkSync(join("pods", "0.log"), link, { type: "file" });
        using first = new Follower(link);
        await first.read();
        append(path, "2\n");
        rotate(path, `${path}.20240101-120000${end}`);
        append(path, "3\n");
        using second = new Follower(link, first.cursor);
        assertEquals([await second.read(), second.gaps], [["2", "3"], []]);
      });
    }
  },
);

testOrSkip(
  unlinkMissing,
  "FileFinder continues in a copy with the same keys, unless a byte differs",
  () =>
    inFolder(async (folder) => {
      const path = `${folder}/a`, long = "x".repeat(2_000);
      const save = (text: string): void => {
        append(`${folder}/.draft`, text);
        Deno.renameSync(`${folder}/.draft`, path);
      };
      save(`${long}\nold\n1\n`);
      using running = new Follower(path);
      await running.read();
      const { cursor } = running;
      save(`${long}\nold\n1\n2\n`);
      using restarted = new Follower(path, cursor);
      assertEquals(
        [await running.read(), await restarted.read()],
        [["2"], ["2"]],
      );
      assertEquals(restarted.keys, running.keys.slice(3));
      save(`${long}\nnew\n1\n2\n`);
      assertEquals(await running.read(), [long, "new", "1", "2"]);
      Deno.writeTextFileSync(path, `${long}\nodd\n1\n2\n`);
      setLater(path, 1);
      assertEquals(await running.read(), [long, "odd", "1", "2"]);
    }),
);

Deno.test("FileFinder reads files with the same content, and an empty file that grows", () =>
  inFolder(async (folder) => {
    append(`${folder}/a`, "same\n");
    append(`${folder}/c`, "");
    using files = new Follower(`${folder}/*`);
    await files.read();
    append(`${folder}/b`, "same\n");
    append(`${folder}/c`, "same\nmore\n");
    assertEquals(await files.read(), ["same", "more", "same"]);
  }));

testOrSkip(
  unlinkMissing,
  "FileFinder reports a gap only if a lost file can have had unread lines",
  () =>
    inFolder(async (folder) => {
      const path = `${folder}/a`, once = { follow: false };
      append(path, "1\n2\n");
      using followed = new Follower(path), whole = new Follower(path, "", once);
      await followed.read();
      await whole.read();
      Deno.removeSync(path);
      append(path, "3\n");
      const gapsAfter = async (cursor: string, given = {}) => {
        using files = new Follower(path, cursor, given);
        assertEquals(await files.read(), ["3"]);
        using next = new Follower(path, files.cursor, given);
        assertEquals([await next.read(), next.gaps], [[], []]);
        return files.gaps;
      };
      const gaps = await gapsAfter(followed.cursor);
      assertMatch(gaps[0]!.what, /was deleted.*after byte 4/);
      assertEquals(await gapsAfter(followed.cursor), gaps);
      assertEquals(await gapsAfter(whole.cursor, once), []);
      assertMatch(
        (await gapsAfter(whole.records[0]!.cursor, once))[0]!.what,
        /byte 2/,
      );
    }),
);

Deno.test("FileFinder reports a file that was cut while the source did not look", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a`;
    append(path, "1\n");
    using files = new Follower(path);
    await files.read();
    Deno.writeTextFileSync(path, "22\n");
    assertEquals([await files.read(250), files.gaps], [["22"], []]);
    Deno.writeTextFileSync(path, "333\n");
    assertEquals(await files.read(60_000), ["333"]);
    assertMatch(files.gaps[0]!.what, /a" was deleted, truncated/);
  }));

Deno.test("FileFinder continues from a cursor whose bookmark has only seven fields", () =>
  inFolder(async (folder) => {
    append(`${folder}/a`, "1\n2\n");
    using first = new Follower(`${folder}/a`);
    await first.read();
    const [start, bookmark] = first.records[0]!.cursor.split(" ");
    using next = new Follower(
      `${folder}/a`,
      `${start} ${bookmark!.split(":", 7).join(":")}`,
    );
    assertEquals([await next.read(), next.keys], [["2"], first.keys.slice(1)]);
  }));

testOrSkip(
  linksMissing,
  "FileFinder names a link that it cannot or may not follow, and reads it later",
  () =>
    inFolder(async (folder) => {
      const granted = `${folder}/in`;
      Deno.mkdirSync(granted);
      append(`${folder}/outside`, "secret\n");
      Deno.symlinkSync(join("..", "outside"), `${granted}/a`, { type: "file" });
      using files = new Follower(`${granted}/*`, "", {}, [granted]);
      await assertRejects(() => files.read(), Error, "--connector-dirs");
      Deno.symlinkSync("b", `${granted}/b`, { type: "file" });
      append(`${granted}/c`, "3\n");
      assertEquals([await files.read(), await files.read()], [["3"], []]);
      assertEquals(files.stage.logged.length, 2);
      assertMatch(
        files.stage.logged.join(),
        /in.a.*--connector-dirs.*in.b.*loop/s,
      );
      Deno.removeSync(`${granted}/a`);
      append(`${granted}/.inside`, "1\n");
      Deno.symlinkSync(".inside", `${granted}/a`, { type: "file" });
      assertEquals(await files.read(), ["1"]);
    }),
);

Deno.test("FileFinder notices a file that is cut while a read waits at an earlier file", () =>
  inFolder(async (folder) => {
    append(`${folder}/a.log`, "1\n".repeat(10_000));
    Deno.utimeSync(`${folder}/a.log`, 1, 1);
    for (const name of "bc") append(`${folder}/${name}.log`, `${name}\n`);
    using source = new Follower(`${folder}/*.log`);
    const waiting = source.files.read(0);
    await waiting.next();
    copyTruncate(`${folder}/b.log`, `${folder}/b.log.1`);
    Deno.truncateSync(`${folder}/c.log`);
    await Array.fromAsync(waiting);
    assertEquals([await source.read(), source.gaps.length], [["b"], 1]);
    assertMatch(source.gaps[0]!.what, /c.log" was .* missing$/);
  }));

Deno.test("FileFinder notices an edit in the middle of a file that also grows", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a`, first = "x".repeat(2_000);
    append(path, `${first}\nold\nlast\n`);
    using files = new Follower(path);
    await files.read();
    Deno.writeTextFileSync(path, `${first}\nnew\nlast\nmore\n`);
    setLater(path, 1);
    await until(async () => (await files.read()).includes("new"));
    assertMatch(files.stage.logged.join(), /overwritten/);
  }));

for (const [name, pattern] of [["a.csv", "a.csv"], ["a.tsv", "*.tsv"]]) {
  Deno.test(`FileFinder reads a renamed file of ${pattern} in its format`, () =>
    inFolder(async (folder) => {
      const path = `${folder}/${name}`;
      for (const read of ["", "1\n"]) {
        Deno.writeTextFileSync(path, `id\n${read}`);
        using first = new Follower(`${folder}/${pattern}`);
        await first.read();
        append(path, "2\n");
        Deno.renameSync(path, `${path}.old`);
        Deno.writeTextFileSync(path, "id\n3\n");
        using second = new Follower(`${folder}/${pattern}`, first.cursor);
        assertEquals(await second.read(), ['{"id":"2"}', '{"id":"3"}']);
      }
    }));
}
