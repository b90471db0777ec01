/** `when_done` and a writer that pauses with its file open. */
import { existsSync } from "node:fs";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { fileSource } from "../../../lib/connectors/file/definition.ts";
import {
  fileQuietMs,
  lastRowOnceQuietMs,
  removedBytesMax,
  removedFilesMax,
  removedFileWatchMs,
} from "../../../lib/connectors/file/limits.ts";
import type { SourceFile } from "../../../lib/connectors/file/open_binary_file.ts";
import { RemovedFiles } from "../../../lib/connectors/file/removed_files.ts";
import { driver } from "../../../lib/connectors/file/source.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import { recordsOf } from "../../fixtures/drivers/batches.ts";
import {
  bytesOf,
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { append, Follower } from "../../fixtures/drivers/file_follower.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { until } from "../../fixtures/time/until.ts";

const deleting = { when_done: { delete: true, after: "0s" } };
const seeing = { ignore: Deno.build.os !== "linux" };
/** Deno opens `/proc` only with all permissions. */
const blind = { permissions: { read: true, write: true } };

function writerOf(path: string, text: string) {
  const file = Deno.openSync(path, { create: true, append: true });
  const write = (text: string) => void file.writeSync(bytesOf(text));
  write(text);
  return { write, [Symbol.dispose]: () => file.close() };
}

function settle(source: Follower, nowMs = 0): Promise<string[]> {
  source.files.stored(source.cursor);
  return source.read(nowMs);
}

Deno.test(
  "a file stays while another process writes it, but not for a reader",
  seeing,
  () =>
    inFolder(async (folder) => {
      const path = `${folder}/a.log`;
      await using writer = new Deno.Command("sh", {
        args: ["-c", 'exec 3>"$0"; echo 1 >&3; echo; read a; echo 2 >&3', path],
        stdin: "piped",
        stdout: "piped",
      }).spawn();
      for await (const _ of writer.stdout) break;
      using _reader = Deno.openSync(path);
      using source = new Follower(path, "", deleting);
      assertEquals(await source.read(), ["1"]);
      await settle(source);
      await settle(source, removedFileWatchMs);
      assert(existsSync(path));
      assertEquals(source.stage.logged.length, 1);
      assertMatch(source.stage.logged[0]!, RegExp(`writer[^]*"${writer.pid}"`));
      await writer.stdin.close();
      await writer.status;
      assertEquals([await settle(source), await settle(source)], [["2"], []]);
      assertEquals([existsSync(path), source.gaps], [false, []]);
    }),
);

Deno.test(
  "a single pass leaves half a row to its writer, and goes on with other files",
  seeing,
  () =>
    inFolder(async (folder) => {
      const given = { ...deleting, follow: false }, path = `${folder}/*`;
      using first = new Follower(path, "", given);
      {
        using writer = writerOf(`${folder}/a`, "1\nha");
        append(`${folder}/b`, "2");
        const rows = [await first.read(), await first.read(lastRowOnceQuietMs)];
        rows.push(await first.read(2 * lastRowOnceQuietMs));
        await settle(first);
        assertEquals([rows.flat(), first.files.isDone], [["1", "2"], true]);
        assertEquals(existsSync(`${folder}/b`), false);
        writer.write("lf\n");
      }
      using second = new Follower(path, first.cursor, given);
      assertEquals([await second.read(), await settle(second)], [["half"], []]);
      assertEquals([existsSync(`${folder}/a`), second.gaps], [false, []]);
    }),
);

for (const follow of [true, false]) {
  Deno.test(
    `the lines of an unseen writer arrive after a gap, with follow: ${follow}`,
    blind,
    async () => {
      const moving = (folder: string) => ({
        when_done: { move_to: `${folder}/done`, after: "0s" },
      });
      for (const givenFor of [() => deleting, moving]) {
        await inFolder(async (folder) => {
          const path = `${folder}/a.csv`;
          using writer = writerOf(path, "n\n1\n");
          using source = new Follower(path, "", {
            ...givenFor(folder),
            follow,
          });
          await source.read();
          await settle(source);
          assertEquals([existsSync(path), source.gaps], [false, []]);
          writer.write("2\n3");
          let nowMs = removedFileWatchMs - 1;
          assertEquals(await settle(source, nowMs), ['{"n":"2"}']);
          assertMatch(source.gaps[0]!.what, /a.csv" grew .* after byte 4 /);
          writer.write("4\n");
          assertEquals(await settle(source, nowMs), ['{"n":"34"}']);
          await settle(source, nowMs += 2 * fileQuietMs);
          writer.write("5\n");
          assertEquals(await settle(source, nowMs), ['{"n":"5"}']);
          assertEquals(source.gaps.length, 1);
          assertEquals(new Set(source.keys).size, 4);
          await settle(source, nowMs + removedFileWatchMs);
          assertEquals(source.files.watchesRemoved, false);
        });
      }
    },
  );
}

Deno.test(
  "only the newest removed files stay open",
  blind,
  () =>
    inFolder(async (folder) => {
      using oldest = writerOf(`${folder}/0`, "0\n");
      using kept = writerOf(`${folder}/1`, "1\n");
      for (let n = 2; n <= removedFilesMax; n++) {
        append(`${folder}/${n}`, "n\n");
      }
      for (const n of [0, 1]) {
        Deno.utimeSync(`${folder}/${n}`, n + 1, n + 1);
      }
      using source = new Follower(`${folder}/*`, "", deleting);
      await source.read();
      await settle(source);
      await settle(source);
      oldest.write("closed\n");
      kept.write("open\n");
      assertEquals(await settle(source), ["open"]);
    }),
);

Deno.test("a large removed file stays open, and closes the files before it", () => {
  const closed: string[] = [];
  using removed = new RemovedFiles();
  for (const [id, size] of Object.entries({ a: 1, b: removedBytesMax, c: 1 })) {
    const handle = { statSync: () => ({ size }) };
    const file = { found: { id }, size, handle, close: () => closed.push(id) };
    removed.add(file as unknown as SourceFile, 0);
  }
  removed.reopenGrown(new Map(), 0);
  assertEquals([closed, removed.count], [["a"], 2]);
});

Deno.test(
  "a source without follow waits for late lines after its last file",
  blind,
  () =>
    inFolder(async (folder) => {
      const path = `${folder}/a.log`, stop = new AbortController();
      using writer = writerOf(path, "1\n");
      const options = optionsOf(fileSource, { path, ...deleting });
      assertMatch(
        `${await driver.check!(options, stageOf())}`,
        /^"when_done" can remove a file whose writer pauses for 0 ms/,
      );
      const reader = await driver.open(options, stageOf()) as Reader;
      const start = { partition: 0, cursor: undefined, signal: stop.signal };
      const seen: string[] = [];
      for await (const event of reader.read(start)) {
        if (event.kind === "gap") seen.push("gap");
        for (const { cursor, skip, payload } of recordsOf(event)) {
          await reader.stored!(0, cursor);
          if (!skip) seen.push(textOf(payload));
        }
        if (seen.length > 2) break;
        if (event.kind === "idle" && !existsSync(path)) writer.write("2\n");
      }
      assertEquals(seen, ["1", "gap", "2"]);
    }),
);

Deno.test("once fails with a gap if a removed file grows while it waits for another file", async () => {
  using folder = new OnceFolder();
  const afterMs = 2_000,
    [a, b] = [`${folder.path}/in/a`, `${folder.path}/in/b`];
  const when_done = { delete: true, after: `${afterMs}ms` };
  Deno.mkdirSync(`${folder.path}/in`);
  folder.write("in/b", "2\n").pipeline({
    read: { connector: { file: { path: "in/*", when_done } } },
    out: { connector: { file: { path: "out.txt" } } },
  });
  using writer = writerOf(a, "1\n");
  await until(() => Date.now() - Deno.statSync(a).ctime!.getTime() > afterMs);
  const ended = folder.run("once p.yaml --data-dir d");
  await until(() => {
    // A change of its mode keeps the other file young.
    Deno.chmodSync(b, 0o644);
    return !existsSync(a);
  });
  writer.write("3\n");
  const { code, stderr } = await ended;
  assertEquals(code, 1, stderr);
  assertMatch(stderr, /Gap at "read": The file "in\/a" grew after "when_done"/);
  assertEquals(folder.lines("out.txt").sort(), ["1", "2"]);
});
