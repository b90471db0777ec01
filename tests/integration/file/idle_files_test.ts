/** An idle `file` source skips its reads while nothing changes, so its short look must miss no change. */
import { gzipSync } from "node:zlib";
import { assert, assertEquals } from "@std/assert";
import {
  filePollMs,
  fileQuietMs,
  quietFilePollMs,
} from "../../../lib/connectors/file/limits.ts";
import { fileCompareBytesPerMs } from "../../../lib/connectors/file/content_sum.ts";
import { fileScanMsMax } from "../../../lib/connectors/file/file_set.ts";
import {
  filesPerTurn,
  folderVersion,
} from "../../../lib/connectors/file/listing.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import { append, Follower } from "../../fixtures/drivers/file_follower.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { until } from "../../fixtures/time/until.ts";
import { systemClock } from "../../../lib/base/clock.ts";
import { systemScheduler } from "../../../lib/base/scheduler.ts";
import { connectorNamed } from "../../../lib/connectors/connectors.ts";
import {
  optionsOf,
  Reading,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { ManualTime } from "../../fixtures/time/manual_time.ts";
import { parquetOf } from "../../fixtures/formats/parquet_bytes.ts";

/** Each change gets the path of a log with the line "old", and returns the lines that must arrive. */
const changes: Record<string, (path: string) => string[]> = {
  appended: (path) => (append(path, "new\n"), ["new"]),
  overwritten: (path) => (Deno.writeTextFileSync(path, "new\n"), ["new"]),
  added: (path) => (append(`${path}.log`, "new\n"), ["new"]),
  rotated(path) {
    Deno.renameSync(path, `${path}.1`);
    append(path, "new\n");
    return ["new"];
  },
  linked(path) {
    Deno.renameSync(`${path}.d/target`, `${path}.d/target.1`);
    append(`${path}.d/target`, "new\n");
    return ["new"];
  },
};

Deno.test("an idle file source sees each kind of change at its next look", () =>
  inFolder(async (folder) => {
    const pathOf = (name: string) => `${folder}/${name}/app.log`;
    const names = Object.keys(changes);
    for (const name of names) {
      const path = pathOf(name);
      Deno.mkdirSync(`${path}.d`, { recursive: true });
      if (name === "linked") Deno.symlinkSync(`${path}.d/target`, path);
      append(path, "old\n");
    }
    await until(() =>
      names.every((name) => folderVersion(`${folder}/${name}`))
    );
    for (const [name, change] of Object.entries(changes)) {
      using follower = new Follower(`${folder}/${name}/*.log`);
      const { files } = follower;
      assertEquals(await follower.read(), ["old"]);
      assertEquals(files.looksUnchanged(1), name !== "linked", name);
      assertEquals(
        files.looksUnchanged(fileScanMsMax),
        name !== "linked",
        name,
      );
      const lines = change(pathOf(name));
      assert(!files.looksUnchanged(fileScanMsMax + 1), name);
      assertEquals(await follower.read(fileScanMsMax + 2), lines, name);
      assertEquals(follower.gaps, [], name);
    }
  }));

function replaced<T extends object>(owner: T, members: Partial<T>): Disposable {
  const before = Object.keys(members).map((
    key,
  ) => [key, owner[key as keyof T]]);
  Object.assign(owner, members);
  return {
    [Symbol.dispose]: () =>
      void Object.assign(owner, Object.fromEntries(before)),
  };
}

/** Runs `test` as on a file system that keeps no time for a folder. `path` is a log with the line "old". */
function withoutFolderTimes(
  test: (follower: Follower, path: string, folder: string) => Promise<void>,
): Promise<void> {
  return inFolder(async (folder) => {
    const { statSync } = Deno;
    using _times = replaced(Deno, {
      statSync: (path) => ({ ...statSync(path), ctime: new Date(0) }),
    });
    append(`${folder}/app.log`, "old\n");
    using follower = new Follower(`${folder}/**/*.log`);
    await test(follower, `${folder}/app.log`, folder);
  });
}

Deno.test("an idle file source finds a new file in a folder that keeps no time", async () => {
  for (const others of [0, filesPerTurn]) {
    await withoutFolderTimes(async (follower, _, folder) => {
      Deno.mkdirSync(`${folder}/sub`);
      for (let n = 0; n < others; n++) append(`${folder}/${n}.txt`, "");
      assertEquals(await follower.read(), ["old"]);
      append(`${folder}/sub/new.log`, "new\n");
      assert(follower.files.looksUnchanged(fileScanMsMax - 1));
      assert(!follower.files.looksUnchanged(fileScanMsMax));
      assertEquals(await follower.read(fileScanMsMax), ["new"]);
    });
  }
});

Deno.test("an idle file source finds a rotated file whose content comes late", () =>
  withoutFolderTimes(async (follower, path) => {
    await follower.read();
    append(`${path}.1.gz`, "");
    Deno.writeTextFileSync(path, "new\nmore\n");
    assertEquals(await follower.read(), ["new", "more"]);
    assertEquals(await follower.read(), []);
    assert(follower.files.looksUnchanged(1));
    Deno.writeFileSync(`${path}.1.gz`, gzipSync("missed\n"));
    assert(!follower.files.looksUnchanged(fileScanMsMax));
    assertEquals(await follower.read(), ["missed"]);
  }));

Deno.test("an idle file source finds an edit that came with an append", () =>
  withoutFolderTimes(async (follower, path) => {
    let nowMs = 0;
    using _clock = replaced(systemClock, { monotonicMs: () => nowMs });
    const filler = "line\n".repeat(1_000);
    append(path, `${filler}wrong\n${filler}`);
    Deno.utimeSync(path, 1, 1);
    await follower.read();
    Deno.writeTextFileSync(path, `old\n${filler}right\n${filler}new\n`);
    assertEquals(await follower.read(), ["new"]);
    assert(follower.files.looksUnchanged(fileScanMsMax));
    nowMs += Deno.statSync(path).size / fileCompareBytesPerMs;
    assert(!follower.files.looksUnchanged(2 * fileScanMsMax));
    assert((await follower.read()).includes("right"));
  }));

Deno.test("an idle file source finds a file that the log of its table adds later", () =>
  withoutFolderTimes(async (_, __, folder) => {
    using follower = new Follower(`${folder}/*.parquet`);
    Deno.writeFileSync(`${folder}/1.parquet`, await parquetOf([{ n: 1 }]));
    const commit = (version: number, action: object) =>
      append(
        `${folder}/_delta_log/${`${version}`.padStart(20, "0")}.json`,
        JSON.stringify(action),
      );
    Deno.mkdirSync(`${folder}/_delta_log`);
    commit(0, { add: { path: "0.parquet" } });
    assertEquals(await follower.read(), []);
    commit(1, { add: { path: "1.parquet" } });
    assert(!follower.files.looksUnchanged(fileScanMsMax));
    assertEquals(await follower.read(), ['{"n":1}']);
  }));

Deno.test("a quiet file source looks less often, and still finds a new line", () =>
  withoutFolderTimes(async (_, path) => {
    const time = new ManualTime(), { lstatSync } = Deno;
    let looks = 0;
    using _looks = replaced(Deno, {
      lstatSync: (path) => (looks++, lstatSync(path)),
    });
    using _clock = replaced(systemClock, { monotonicMs: time.monotonicMs });
    using _timers = replaced(systemScheduler, { after: time.after });
    using _beat = replaced(systemScheduler.beat!, { after: time.after });
    const spec = connectorNamed("file")!.source!;
    const { driver } = await spec.load();
    const options = optionsOf(spec, { path, follow: true });
    await using reading = new Reading(
      await driver.open(options, stageOf()) as Reader,
    );
    await reading.next();
    const next = reading.next();
    await time.advance(0);
    await time.advance(fileQuietMs + quietFilePollMs);
    looks = 0;
    await time.advance(2 * fileScanMsMax);
    assertEquals(looks, 2 * fileScanMsMax / quietFilePollMs);
    append(path, "new\n");
    await time.advance(quietFilePollMs);
    assertEquals(new TextDecoder().decode((await next).payload), "new");
  }));

Deno.test("idle file sources share one timer, and its next round finds their new lines", () =>
  inFolder(async (folder) => {
    await using stack = new AsyncDisposableStack();
    const spec = connectorNamed("file")!.source!;
    const { driver } = await spec.load();
    const paths = Array.from({ length: 20 }, (_, at) => `${folder}/${at}.log`);
    const readings = await Promise.all(paths.map(async (path) => {
      const options = optionsOf(spec, { path, follow: true });
      const reader = await driver.open(options, stageOf()) as Reader;
      const reading = stack.use(new Reading(reader));
      await reading.idle();
      return reading;
    }));
    const time = new ManualTime();
    stack.use(replaced(systemScheduler, { after: time.after }));
    const lines: string[] = [];
    for (const reading of readings) {
      reading.next().then(({ payload }) =>
        lines.push(new TextDecoder().decode(payload))
      );
    }
    await time.advance(0);
    assertEquals(time.waiting, 1);
    for (const path of paths) append(path, "new\n");
    await time.advance(filePollMs);
    await until(() => lines.length === paths.length);
    assertEquals(new Set(lines), new Set(["new"]));
  }));
