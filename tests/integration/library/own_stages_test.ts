/** Iterables, closures and callbacks as stages of `runOnce`. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import { creditWindowRecords } from "../../../lib/core/limits.ts";
import {
  Code,
  ConveyorError,
  type OnceStage,
  RouterServer,
  runOnce,
  type RunOnceOptions,
} from "../../../mod.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";

/** Runs the stages in a row. Without a sink among them, `got` has what has arrived. */
async function run(given: readonly OnceStage[], options: RunOnceOptions = {}) {
  const got: unknown[] = [], last = given.at(-1)!;
  const keep: OnceStage = { sink: ({ json }) => got.push(json) };
  const stages = (last.sink || last.connector ? given : [...given, keep])
    .map((stage, at) => ({ ...stage, id: `s${at}` }));
  const edges = [stages.map(({ id }) => id).join(" -> ")];
  const result = await runOnce(
    { id: "own", stages, edges },
    { onWarning: () => {}, ...options },
  );
  return { ...result, got };
}

function numbers(length: number): number[] {
  return Array.from({ length }, (_, at) => at);
}

Deno.test("items pass a closure and reach a callback exactly, and in order", async () => {
  const source = numbers(5_000).map((n) => ({ n, big: 2n ** 63n, text: "é" }));
  const { got, finished, read, written, filtered, warnings } = await run([
    { source },
    {
      config: { tag: "a" },
      function: ({ json }, { config }) =>
        json.n === 0 ? null : Promise.resolve({ json: { ...json, ...config } }),
    },
  ]);
  assertEquals(got, source.slice(1).map((item) => ({ ...item, tag: "a" })));
  assertEquals(
    [finished, read, written, filtered, warnings],
    [true, 5_000, 4_999, 1, []],
  );
});

Deno.test("an item goes on while its iterable waits", async () => {
  const arrived = Promise.withResolvers<void>();
  async function* items() {
    yield 1;
    await arrived.promise;
    yield 2;
  }
  const { written } = await run([
    { source: items() },
    { sink: () => arrived.resolve() },
  ]);
  assertEquals(written, 2);
});

Deno.test("a callback that waits holds an endless iterable back, and a signal closes it", async () => {
  const stop = new AbortController(), held = Promise.withResolvers<void>();
  let made = 0, madeBefore = 0, isClosed = false;
  function* endless() {
    try {
      for (;;) yield made++;
    } finally {
      isClosed = true;
    }
  }
  const { finished, read, written } = await run([
    { source: endless() },
    { sink: () => held.promise },
  ], {
    signal: stop.signal,
    onProgress: () => {
      if (made > 0 && made === madeBefore) {
        stop.abort();
        held.resolve();
      }
      assert(stop.signal.aborted || made <= 2 * creditWindowRecords);
      madeBefore = made;
    },
  });
  assertEquals([finished, written, isClosed], [false, read, true]);
  assert(stop.signal.aborted && read > 0);
});

Deno.test("a failure of the iterable ends the run after the earlier items", async () => {
  function* failing() {
    yield 1;
    throw new Error("no page 2");
  }
  const cases: readonly [Iterable<unknown>, string][] = [
    [failing(), "the iterable threw at item 2: no page 2"],
    [[1, { a: NaN }, 3], '"a" of item 2 must be a JSON value, found NaN'],
    [[1, undefined, 3], "item 2 must be a JSON value, found undefined"],
  ];
  for (const [source, reason] of cases) {
    const { got, finished, error } = await run([{ source }]);
    assertEquals(
      [got, finished, error],
      [[1], false, `Stopped at stage "s0": ${reason}`],
    );
  }
});

Deno.test("an iterable that throws replaces no table", () =>
  inFolder(async (folder) => {
    const path = `${folder}/shop.db`;
    const sqlite = { path, table: "t", create: true, replace: true };
    function* failing() {
      yield { n: 2 };
      throw new Error("cut");
    }
    await run([{ source: [{ n: 1 }] }, { connector: { sqlite } }]);
    await run([{ source: failing() }, { connector: { sqlite } }]);
    const database = new DatabaseSync(path);
    const rows = database.prepare("select n from t").all();
    database.close();
    assertEquals(rows.map(({ n }) => n), [1]);
  }));

Deno.test("refusals of a closure and of a callback become dead letters, which a replay sends", () =>
  inFolder(async (folder) => {
    const got: number[] = [];
    const stages = (isMended: boolean): OnceStage[] => [
      { source: numbers(4) },
      {
        function: (record) => {
          if (record.json !== 1 || isMended) return record;
          throw Object.assign(new Error("one"), { permanent: true });
        },
      },
      {
        sink: ({ json }) => {
          if (json !== 2 || isMended) return got.push(json);
          throw new ConveyorError(Code.InvalidArgument, "two");
        },
      },
    ];
    const before = Deno.cwd();
    Deno.chdir(folder);
    try {
      const { reasons, refused_file: replay } = await run(stages(false));
      assertEquals(got, [0, 3]);
      assertEquals(
        reasons.map(({ stage, reason }) => [stage, reason.slice(-3)]).sort(),
        [["s1", "one"], ["s2", "two"]],
      );
      await run(stages(true), { replay });
      assertEquals(got.toSorted(), numbers(4));
    } finally {
      Deno.chdir(before);
    }
  }));

Deno.test("a callback that always throws stops the run with its message", async () => {
  const { finished, written, error } = await run([
    { source: numbers(100) },
    { sink: () => Promise.reject(new Error("the API is down")) },
  ], { waitMs: 0 });
  assertEquals([finished, written], [false, 0]);
  assert(error!.includes("the API is down"), error);
});

Deno.test("a generator function is refused as a sink, because a call would not run its body", async () => {
  for (const sink of [function* () {}, async function* () {}]) {
    await assertRejects(
      () => run([{ source: [1] }, { sink }]),
      ConveyorError,
      "stages[1].sink is a generator function",
    );
  }
});

Deno.test("a closure chooses the digits of a long decimal with JSON.rawJSON", async () => {
  const { rawJSON } = JSON as unknown as { rawJSON(text: string): unknown };
  const texts: string[] = [];
  await run([
    { source: [{ p: rawJSON("19.989999999999998437") }] },
    { function: ({ json }) => ({ json: { p: rawJSON(json.p.toFixed(2)) } }) },
    { sink: ({ text }) => texts.push(text) },
  ]);
  assertEquals(texts, ['{"p":19.99}']);
});

Deno.test("each run on a data directory sends all items, with new idempotency keys", () =>
  inFolder(async (dataDir) => {
    const keys = new Set<string>();
    const stages: OnceStage[] = [
      { source: numbers(3) },
      { sink: ({ id }) => keys.add(id!.idempotencyKey.toHex()) },
    ];
    await run(stages, { dataDir });
    await run(stages, { dataDir });
    assertEquals(keys.size, 6);
  }));

Deno.test("a router refuses these stages, and names the kit", () =>
  inFolder(async (dataDir) => {
    const options = { grpcAddr: "127.0.0.1:0", httpAddr: "", dataDir };
    await using router = new RouterServer(options);
    await router.start();
    const cases = {
      serveSource: { source: [1] },
      serveTransform: { function: () => null },
      serveSink: { sink: () => {} },
      "Call it": { source: function* () {} },
    };
    for (const [advice, stage] of Object.entries(cases)) {
      const pipeline = { id: "own", stages: [{ id: "a", ...stage }] };
      await assertRejects(
        () => router.apply(pipeline as never),
        ConveyorError,
        advice,
      );
    }
  }));
