import { normalize } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { fileSink } from "../../../../lib/connectors/file/definition.ts";
import { driver } from "../../../../lib/connectors/file/sink.ts";
import { digest } from "../../../../lib/connectors/shared/contract/digest.ts";
import { rejection } from "../../../fixtures/assertions/rejection.ts";
import {
  openSink,
  optionsOf,
  stageOf,
  textOf,
} from "../../../fixtures/drivers/direct_stage.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";
import { linksMissing } from "../../../fixtures/process/system_lacks.ts";
import { testOrSkip } from "../../../fixtures/process/test_or_skip.ts";

Deno.test("file sink writes a file for each batch, and removes the draft of a crash", () =>
  inFolder(async (folder) => {
    Deno.writeTextFileSync(
      `${folder}/.${digest(["test", "stage", "1"])}-0.tmp`,
      "{",
    );
    await using sink = await openSink(
      driver,
      optionsOf(fileSink, { folder, gzip: true }),
    );
    assertMatch(
      (await sink.write(['{\n"a":1}', "no", "2"])).join(),
      /^ok,.*must be JSON.*,ok$/,
    );
    await sink.write(["3"]);
    assertEquals(
      Array.from(Deno.readDirSync(folder), ({ name }) => `${folder}/${name}`)
        .sort()
        .map((path) => textOf(gunzipSync(Deno.readFileSync(path)))),
      ['{"a":1}\n2\n', "3\n"],
    );
  }));

Deno.test("file sink appends CSV in which text stays text, also after half a line", () =>
  inFolder(async (folder) => {
    const path = `${folder}/new/a.csv`;
    await using sink = await openSink(
      driver,
      optionsOf(fileSink, { path, columns: ["a", "b.c"] }),
    );
    await sink.write(['{"a":"=1+1","b":{"c":-12345678901234567890}}']);
    Deno.writeTextFileSync(path, "torn", { append: true });
    const results = await sink.write(['{"a":"x,\\"y\\"\\n"}', "[]", '{"z":1}']);
    assertMatch(results.join(), /^ok,.*JSON object.*none of the columns/);
    assertEquals(
      Deno.readTextFileSync(path),
      `a,b.c\n'=1+1,-12345678901234567890\ntorn\n"x,""y""\n",\n`,
    );
  }));

Deno.test("file sink compresses a path with .gz, and cuts off the batch of a crash", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.csv.gz`;
    const options = optionsOf(fileSink, { path, columns: ["a"] });
    const content = () => textOf(gunzipSync(Deno.readFileSync(path)));
    await using sink = await openSink(driver, options);
    await sink.write(['{"a":0}']);
    Deno.truncateSync(path, 30);
    await sink.write(['{"a":1}']);
    const { size } = Deno.statSync(path);
    const long = crypto.getRandomValues(new Uint8Array(60_000)).toHex();
    for (const kept of [1, 20, 26, 40, 100_000]) {
      await sink.write([`{"a":"x${long}"}`, `{"a":"x${long}"}`]);
      Deno.truncateSync(path, size + kept);
      await sink.write(['{"a":2}']);
      assertEquals(content(), "a\n1\n2\n");
      Deno.truncateSync(path, size);
    }
    Deno.writeFileSync(path, gzipSync("other\n"), { append: true });
    await sink.write(['{"a":3}']);
    assertEquals(content(), "a\n1\nother\n3\n");
    assertEquals(await driver.check!(options, stageOf()), []);
    const renamed = driver.check!({ ...options, columns: ["b"] }, stageOf());
    await rejection(renamed, Code.FailedPrecondition);

    Deno.writeTextFileSync(path, "a\n1\n");
    await rejection(sink.write(['{"a":2}']), Code.FailedPrecondition);
    await rejection(driver.check!(options, stageOf()), Code.FailedPrecondition);
    assertEquals(Deno.readTextFileSync(path), "a\n1\n");
  }));

Deno.test("file sink blames no record if it cannot write", () =>
  inFolder(async (path) => {
    await using sink = await openSink(driver, optionsOf(fileSink, { path }));
    await rejection(sink.write(["1"]), Code.FailedPrecondition);
  }));

Deno.test("file sink refuses only the record whose JSON is too deep", () =>
  inFolder(async (folder) => {
    await using sink = await openSink(
      driver,
      optionsOf(fileSink, { path: `${folder}/a.csv`, columns: ["1"] }),
    );
    const deep = `${'{"1":'.repeat(50_000)}0${"}".repeat(50_000)}`;
    assertMatch(
      (await sink.write([deep, '{"1":0}'])).join(),
      /Cannot encode the record.*,ok$/,
    );
  }));

Deno.test("file sink leaves no part of a batch on a full disk", () =>
  inFolder(async (folder) => {
    const { prototype } = Deno.FsFile;
    const { write, writeSync } = prototype;
    using stack = new DisposableStack();
    stack.defer(() => void Object.assign(prototype, { write, writeSync }));
    prototype.write = prototype.writeSync = function (
      bytes: Uint8Array,
    ): never {
      writeSync.call(this, bytes.subarray(0, 1));
      throw new Error("No space left on device");
    };
    for (const given of [{ folder }, { path: `${folder}/a` }]) {
      await using sink = await openSink(driver, optionsOf(fileSink, given));
      await rejection(sink.write(["1"]), Code.FailedPrecondition);
    }
    assertEquals(Array.from(Deno.readDirSync(folder), ({ name }) => name), [
      "a",
    ]);
    assertEquals(Deno.readTextFileSync(`${folder}/a`), "");
  }));

Deno.test("file sinks that share a file write one header and whole rows", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.csv`;
    const rows = Array.from(
      { length: 40 },
      (_, n) => `${n}`.repeat(n % 4 ? 3 : 70_000),
    );
    await Promise.all(rows.map(async (a) => {
      await using sink = await openSink(
        driver,
        optionsOf(fileSink, { path, columns: ["a"] }),
      );
      await sink.write([JSON.stringify({ a })]);
    }));
    const [header, ...found] = Deno.readTextFileSync(path).trim().split("\n");
    assertEquals([header, found.sort()], ["a", rows.sort()]);
  }));

Deno.test("file sink waits for a lock until its timeout, without blocking the thread", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a`;
    using holder = Deno.createSync(path);
    holder.lockSync(true);
    await using sink = await openSink(driver, optionsOf(fileSink, { path }));
    const [first, second] = [sink.write(["1"], 5), sink.write(["2"])];
    assertMatch(
      (await rejection(first, Code.FailedPrecondition)).message,
      /holds the lock/,
    );
    holder.unlockSync();
    await second;
    assertEquals(Deno.readTextFileSync(path), "2\n");
  }));

Deno.test("file sink lets others write during a flush, and takes back only its own rows", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a`;
    await using slow = await openSink(driver, optionsOf(fileSink, { path }));
    await using other = await openSink(driver, optionsOf(fileSink, { path }));
    const { prototype } = Deno.FsFile;
    const { syncData } = prototype;
    for (const meanwhile of [["other"], []]) {
      prototype.syncData = async () => {
        prototype.syncData = syncData;
        await other.write(meanwhile);
        throw new Error("No space left on device");
      };
      await rejection(slow.write(["slow"]), Code.FailedPrecondition);
      assertEquals(Deno.readTextFileSync(path), "slow\nother\n");
    }
  }));

Deno.test("file sink appends no row below the header of other columns", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.csv`;
    const old = '\ufeff"ID","Total"\r\n';
    Deno.writeTextFileSync(path, old);
    const row = '{"id":1,"tax":19,"total":100}';
    for (const columns of [["id", "tax", "total"], ["total", "id"], ["id"]]) {
      const options = optionsOf(fileSink, { path, columns });
      await using sink = await openSink(driver, options);
      await rejection(sink.write([row]), Code.FailedPrecondition);
      const checked = driver.check!(options, stageOf());
      const { message } = await rejection(checked, Code.FailedPrecondition);
      assertMatch(message, /its header is .*move the file away/);
    }
    await using sink = await openSink(
      driver,
      optionsOf(fileSink, { path, columns: ["id", "total"] }),
    );
    await sink.write([row]);
    assertEquals(Deno.readTextFileSync(path), `${old}1,100\n`);
  }));

Deno.test("file sink writes tabs into a .tsv file, unless the file has commas", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.tsv`;
    const options = optionsOf(fileSink, { path, columns: ["a", "b"] });
    const cases = [
      ["", "a\tb\n1,5\t2\n", 0],
      ["a,b\n", 'a,b\n"1,5",2\n', 1],
    ] as const;
    for (const [before, after, warnings] of cases) {
      Deno.writeTextFileSync(path, before);
      assertEquals((await driver.check!(options, stageOf())).length, warnings);
      await using sink = await openSink(driver, options);
      await sink.write(['{"a":"1,5","b":2}']);
      assertEquals(Deno.readTextFileSync(path), after);
    }
  }));

testOrSkip(
  linksMissing,
  "file sink follows no link out of the granted folders",
  () =>
    inFolder(async (folder) => {
      const granted = `${folder}/out`;
      const longName = "outside".padStart(80, "_");
      const outside = `${folder}/${longName}`;
      for (const each of [granted, outside]) Deno.mkdirSync(each);
      const stage = { ...stageOf(), dirs: [granted] };
      for (
        const [options, link, target] of [
          [{ path: `${granted}/a` }, "a", `../${longName}/missing`],
          [{ path: `${granted}/b/a` }, "b", outside],
          [{ folder: `${granted}/c` }, "c", outside],
        ] as const
      ) {
        await using sink = await openSink(
          driver,
          optionsOf(fileSink, options),
          stage,
        );
        Deno.symlinkSync(normalize(target), `${granted}/${link}`, {
          type: target === outside ? "dir" : "file",
        });
        const error = await rejection(
          sink.write(["1"]),
          Code.FailedPrecondition,
        );
        assertMatch(error.message, /outside.*--connector-dirs/);
        Deno.removeSync(`${granted}/${link}`);
        assertEquals(await sink.write(["1"]), ["ok"]);
      }
      assertEquals([...Deno.readDirSync(outside)], []);
    }),
);

Deno.test("file sink warns if a file will not be what its name says", () =>
  inFolder(async (folder) => {
    const warnings = async (name: string, format?: string) => {
      const given = { path: `${folder}/${name}`, ...format && { format } };
      return (await driver.check!(optionsOf(fileSink, given), stageOf()))
        .join();
    };
    assertMatch(await warnings("a.csv", "jsonl"), /name it ".jsonl"/);
    assertEquals(
      [await warnings("a.csv", "text"), await warnings("a.log", "jsonl")],
      ["", ""],
    );
  }));
