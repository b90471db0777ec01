/** The merge of Parquet files, in a store in memory that can fail at each step. */
import { dirname } from "node:path";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import { joined } from "../../../../../lib/connectors/shared/connection/node_buffer.ts";
import { digest } from "../../../../../lib/connectors/shared/contract/digest.ts";
import {
  FileMerger,
  mergeLastRetryMsMax,
  type MergeStore,
} from "../../../../../lib/connectors/shared/files/file_merger.ts";
import {
  mergeCloseMs,
  mergeRetryMs,
  mergeRetryMsMax,
} from "../../../../../lib/connectors/shared/files/limits.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import { bytesOf, stageOf } from "../../../../fixtures/drivers/direct_stage.ts";
import { binaryRowsOf } from "../../../../fixtures/formats/binary_rows.ts";
import { parquetOf } from "../../../../fixtures/formats/parquet_bytes.ts";
import { ManualTime } from "../../../../fixtures/time/manual_time.ts";

class Lake implements MergeStore {
  readonly files = new Map<string, Uint8Array>();
  readonly time = new ManualTime();
  readonly stage = stageOf();
  /** Runs before and after each change. It throws to fail. */
  step: (what: string) => void | Promise<void> = () => {};

  merger(): FileMerger {
    return new FileMerger(
      this,
      { bytes: 1e9, after: 1_000 },
      this.stage,
      this.time,
    );
  }

  async add(merger: FileMerger, path: string, json: string): Promise<void> {
    this.files.set(path, await parquetOf([json]));
    merger.add(path, this.files.get(path)!, dirname(path));
  }

  /** The rows of each file. */
  async rows(): Promise<string[]> {
    const rows: string[] = [];
    for (const [path, file] of this.files) {
      const isPlan = path.startsWith(".");
      rows.push(isPlan ? "plan" : `${await binaryRowsOf("parquet", file)}`);
    }
    return rows.sort();
  }

  read = (path: string) => Promise.resolve(this.files.get(path));
  has = (path: string) => Promise.resolve(this.files.has(path));

  write: MergeStore["write"] = async (path, chunks) => {
    await this.step("write");
    this.files.set(
      path,
      joined(await Array.fromAsync(chunks, (chunk) => chunk.slice())),
    );
    await this.step("written");
  };

  remove: MergeStore["remove"] = async (paths) => {
    for (const path of paths) {
      await this.step("remove");
      this.files.delete(path);
    }
  };
}

Deno.test("FileMerger joins the files of one folder and one schema, by age and at its close", async () => {
  const lake = new Lake(), merger = lake.merger();
  await lake.add(merger, "x/1.parquet", '{"a":1}');
  await lake.add(merger, "y/2.parquet", '{"a":2}');
  await lake.add(merger, "x/3.parquet", '{"a":3}');
  await lake.add(merger, "y/4.parquet", '{"a":4.5}');
  await lake.time.advance(999);
  assertEquals(lake.files.size, 4);
  await lake.time.advance(1);
  assertEquals(await lake.rows(), ['{"a":1},{"a":3}', '{"a":2}', '{"a":4.5}']);
  await lake.add(merger, "x/5.parquet", '{"b":5}');
  await lake.add(merger, "x/6.parquet", '{"b":6}');
  await merger.close();
  assertEquals((await lake.rows()).at(-1), '{"b":5},{"b":6}');
  assertEquals([lake.time.waiting, lake.stage.logged], [0, []]);
});

Deno.test("FileMerger leaves each row once after a failure or a crash at any step", async () => {
  const apart = '{"a":1} {"a":2}', merged = '{"a":1},{"a":2}';
  for (const isCrash of [false, true]) {
    for (let failing = 0; failing < 8; failing++) {
      const lake = new Lake(), merger = lake.merger();
      await lake.add(merger, "1.parquet", '{"a":1}');
      await lake.add(merger, "2.parquet", '{"a":2}');
      let steps = 0;
      lake.step = () => {
        if (steps++ !== failing) return;
        return isCrash ? new Promise(() => {}) : Promise.reject(new Error());
      };
      await lake.time.advance(1_000 + mergeRetryMs);
      await (isCrash ? lake.merger() : merger).close();
      const found = (await lake.rows()).join(" ");
      assert(found === merged || isCrash && found === apart, found);
      assert(steps > failing);
    }
  }
});

Deno.test("FileMerger leaves each row once if its large file appears after the close", async () => {
  const lake = new Lake(), merger = lake.merger(), { write } = lake;
  await lake.add(merger, "1.parquet", '{"a":1}');
  await lake.add(merger, "2.parquet", '{"a":2}');
  let appear = async () => {};
  lake.write = async (path, chunks, signal) => {
    if (path.startsWith(".")) return write(path, chunks, signal);
    const sent = await Array.fromAsync(chunks, (chunk) => chunk.slice());
    appear = () => write(path, sent, signal);
    throw new Error("no answer in time");
  };
  await merger.close();
  await appear();
  await lake.merger().close();
  assertEquals(await lake.rows(), ['{"a":1},{"a":2}']);
});

Deno.test("FileMerger deletes the small files after an outage of any length", async () => {
  const lake = new Lake(), merger = lake.merger();
  await lake.add(merger, "1.parquet", '{"a":1}');
  await lake.add(merger, "2.parquet", '{"a":2}');
  lake.step = (what) =>
    assert(what !== "remove" || lake.files.size < 4, "down");
  const refused = rejection(merger.finish(0), Code.FailedPrecondition);
  await lake.time.advance(0);
  await lake.time.advance(100 * mergeRetryMsMax);
  assertMatch((await refused).message, /"stage" has stored.*down.*twice/);
  lake.step = () => {};
  await lake.time.advance(mergeRetryMsMax);
  assertEquals(await lake.rows(), ['{"a":1},{"a":2}']);
  assertEquals(lake.time.waiting, 0);
});

Deno.test("FileMerger gives its last merges any time if it is asked to finish", async () => {
  const lake = new Lake(), merger = lake.merger();
  await lake.add(merger, "1.parquet", '{"a":1}');
  await lake.add(merger, "2.parquet", '{"a":2}');
  lake.step = () => lake.time.advance(mergeCloseMs);
  await merger.finish(0);
  assertEquals(await lake.rows(), ['{"a":1},{"a":2}']);
});

Deno.test("FileMerger finishes after an outage, unless the outage lasts for the whole wait", async () => {
  for (const waitMs of [2_000, 300_000]) {
    for (const isBack of [true, false]) {
      const lake = new Lake(), merger = lake.merger();
      await lake.add(merger, "1.parquet", '{"a":1}');
      await lake.add(merger, "2.parquet", '{"a":2}');
      await lake.time.advance(0);
      lake.step = () => Promise.reject(new ConveyorError(Code.Unavailable, ""));
      let end: unknown = "waits";
      merger.finish(waitMs).then(() => end = "done", ({ code }) => end = code);
      await lake.time.advance(0);
      await lake.time.advance(Math.max(0, waitMs - mergeLastRetryMsMax - 1));
      assertEquals(end, "waits");
      if (isBack) lake.step = () => {};
      await lake.time.advance(mergeLastRetryMsMax + 1);
      assertEquals(end, isBack ? "done" : Code.Unavailable);
      await merger.close();
      assertEquals([lake.files.size, lake.time.waiting], [isBack ? 1 : 2, 0]);
    }
  }
});

Deno.test("FileMerger makes no second copy if it may not delete", async () => {
  const lake = new Lake();
  lake.step = (what) => assert(what !== "remove", "denied");
  const merger = lake.merger();
  await lake.add(merger, "1.parquet", '{"a":1}');
  await lake.add(merger, "2.parquet", '{"a":2}');
  await merger.close();
  assertEquals(await lake.rows(), ['{"a":1}', '{"a":2}']);
  assertMatch(lake.stage.logged.at(-1)!, /Merge of files failed.*denied/s);
});

Deno.test("FileMerger keeps the files if one has changed, or if its time is up", async () => {
  for (const isLate of [false, true]) {
    const lake = new Lake(), merger = lake.merger();
    await lake.add(merger, "1.parquet", '{"a":1}');
    await lake.add(merger, "2.parquet", '{"a":2}');
    if (isLate) lake.step = () => lake.time.advance(mergeCloseMs);
    else lake.files.set("2.parquet", lake.files.get("1.parquet")!);
    await merger.close();
    assertEquals([...lake.files.keys()], ["1.parquet", "2.parquet"]);
    assertEquals(lake.stage.logged.length, isLate ? 0 : 1);
  }
});

Deno.test("FileMerger follows no stored plan that leads out of its folder", async () => {
  const lake = new Lake(), small = ["../other.parquet"];
  const large = `../other-${digest(small).slice(0, 16)}.parquet`;
  const plan = `.merge-${digest(["test", "stage", "1"])}`;
  for (const path of [large, ...small, plan]) {
    lake.files.set(path, bytesOf(JSON.stringify([large, ...small])));
  }
  await lake.merger().close();
  assertEquals([...lake.files.keys()], [large, ...small]);
});
