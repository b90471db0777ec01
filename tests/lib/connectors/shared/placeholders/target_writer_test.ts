import { assert, assertEquals, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import type { SinkDriver } from "../../../../../lib/connectors/shared/contract/contract.ts";
import { pathNaming } from "../../../../../lib/connectors/shared/files/path_names.ts";
import {
  openTargetsMax,
  withTargets,
} from "../../../../../lib/connectors/shared/placeholders/target_writer.ts";
import { batchOf } from "../../../../fixtures/drivers/batches.ts";
import {
  bytesOf,
  openSink,
  stageOf,
  textOf,
} from "../../../../fixtures/drivers/direct_stage.ts";
import { WrongTarget } from "../../../../../lib/connectors/shared/placeholders/wrong_target.ts";

/** A server whose targets are lists. It refuses the row whose `n` is negative. */
class Lists {
  readonly rows = new Map<string, number[]>();
  readonly open = new Set<string>();
  readonly missing = new Set<string>();
  readonly busy = new Set<string>();
  openings = 0;
  isLockedOut = false;

  readonly driver: SinkDriver<string> = withTargets<string>({
    check: (name) => Promise.resolve().then(() => (this.#require(name), [])),
    open: (name) => {
      assert(!this.open.has(name) && this.open.size < openTargetsMax);
      this.open.add(name);
      this.openings++;
      return {
        write: (batch) => {
          this.#require(name);
          const numbers = Array.from(
            { length: batch.count },
            (_, i): number => JSON.parse(textOf(batch.payload(i))).n,
          );
          const stored = numbers.filter((n) => n >= 0);
          this.rows.set(name, [...this.rows.get(name) ?? [], ...stored]);
          const error = new Error("negative");
          return Promise.resolve(
            numbers.flatMap((n, i) =>
              n < 0 ? { from: i, to: i + 1, error } : []
            ),
          );
        },
        finish: () => this.#require(name),
        close: () => void this.open.delete(name),
      };
    },
  }, {
    naming: pathNaming,
    template: (name) => name,
    optionsFor: (_, name) => name,
    checkServer: () => Promise.resolve().then(() => this.#require("")),
  });

  #require(name: string): void {
    if (this.busy.has(name)) throw new ConveyorError(Code.Unavailable, "busy");
    if (this.isLockedOut) {
      throw new ConveyorError(Code.FailedPrecondition, "wrong password");
    }
    if (this.missing.has(name)) throw new WrongTarget("missing");
  }
}

const rowsOf = (...rows: readonly (readonly [string, number])[]): string[] =>
  rows.map(([to, n]) => JSON.stringify({ to, n }));

Deno.test("withTargets() keeps the order of each target, and gives each failure to its record", async () => {
  const lists = new Lists();
  lists.missing.add("c");
  await using sink = await openSink(lists.driver, "{{json.to}}");
  const results = await sink.write(
    rowsOf(
      ["a", 1],
      ["b", 2],
      ["c", 3],
      ["b", -4],
      ["", 5],
      ["a", 6],
      ["b", 7],
    ),
  );
  assertEquals(results.map((each) => each.replace(/^\w*Error: /, "")), [
    "ok",
    "ok",
    "missing",
    "negative",
    'The path needs "json.to", which the record lacks',
    "ok",
    "ok",
  ]);
  assertEquals([...lists.rows], [["a", [1, 6]], ["b", [2, 7]]]);
});

Deno.test("withTargets() repeats no record if one target fails, and blames none for the server", async () => {
  const lists = new Lists();
  await using sink = await openSink(lists.driver, "{{json.to}}");
  lists.busy.add("b");
  assertEquals(await sink.write(rowsOf(["a", 1], ["b", 2])), [
    "ok",
    "not tried",
  ]);
  await assertRejects(() => sink.write(rowsOf(["b", 2])), Error, "busy");
  lists.isLockedOut = true;
  await assertRejects(() => sink.write(rowsOf(["c", 3])), Error, "password");
  assertEquals([...lists.rows], [["a", [1]]]);
});

Deno.test("withTargets() refuses the records of a target that is gone", async () => {
  const lists = new Lists();
  await using sink = await openSink(lists.driver, "{{json.to}}");
  await sink.write(rowsOf(["a", 1]));
  lists.missing.add("a");
  await assertRejects(() => sink.write(rowsOf(["a", 2])), Error, "missing");
  assertEquals(await sink.write(rowsOf(["a", 2])), ["ConveyorError: missing"]);
});

Deno.test("withTargets() bounds the open targets, and uses them before it opens others", async () => {
  const lists = new Lists(), length = openTargetsMax + 10;
  {
    await using sink = await openSink(lists.driver, "{{json.to}}");
    for (const n of [1, 2]) {
      const rows = Array.from({ length }, (_, at) => [`t${at}`, n] as const);
      await sink.write(rowsOf(...rows));
    }
  }
  assertEquals([...lists.rows.values()], Array(length).fill([1, 2]));
  assertEquals([lists.openings, lists.open.size], [length + 10, 0]);
});

Deno.test("withTargets() stops at half of its time, and leaves the other targets for the next write", async () => {
  const lists = new Lists();
  const writer = await lists.driver.open("{{json.to}}", stageOf());
  const rows = rowsOf(["a", 1], ["b", 2]);
  const failures = await writer.write(
    batchOf(rows.map((row) => ({ payload: bytesOf(row) }))),
    {
      timeoutMs: 60_000,
      deadlineMs: performance.now() + 20_000,
      signal: new AbortController().signal,
    },
  );
  assertEquals(failures, [{ from: 1, to: 2 }]);
  assertEquals([...lists.rows], [["a", [1]]]);
});

Deno.test("withTargets() fails at its finish if a target that it has closed could not finish", async () => {
  const lists = new Lists();
  await using sink = await openSink(lists.driver, "{{json.to}}");
  await sink.write(rowsOf(["a", 1]));
  lists.busy.add("a");
  const rows = Array.from(
    { length: openTargetsMax },
    (_, n) => [`t${n}`, n] as const,
  );
  await sink.write(rowsOf(...rows));
  assertEquals(lists.open.has("a"), false);
  await assertRejects(() => sink.finish(), Error, "busy");
});
