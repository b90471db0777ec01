/**
 * Goal: after a stop, `once --data-dir` repeats few calls of a slow service. Method: the service counts its records,
 * and is slow only in the first run.
 */
import { assert, assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { pause } from "../../../lib/base/pause.ts";
import { serveSource, serveTransform } from "../../../lib/sdk/mod.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";

const options = { address: "127.0.0.1:0", signals: false };
const rows = Array.from({ length: 1_000 }, (_, n) => `{"n":${n}}`);
const file = { connector: { file: { path: "in.jsonl" } } };
const signalAt = 75;

/** Sends a signal during the first run. Returns the records that the service got in it and in all, and the output. */
async function resumed(read: object, signal: Deno.Signal) {
  const due = Promise.withResolvers<void>();
  let given = 0, isSlow = true;
  await using model = await serveTransform(async (record) => {
    if (++given === signalAt) due.resolve();
    if (isSlow) await pause(40);
    return record;
  }, options);
  using folder = new OnceFolder();
  folder.write("in.jsonl", `${rows.join("\n")}\n`).pipeline({
    read,
    model: {
      transform: { url: `http://${model.address}` },
      parallelism: 1,
      batch: { max_records: 5 },
    },
    out: { connector: { file: { path: "out.jsonl" } } },
  });
  await using run = folder.start("once p.yaml --data-dir d");
  await due.promise;
  run.signal(signal);
  await run.ended();
  const first = given;
  isSlow = false;
  await folder.once("--data-dir d");
  return { first, given, written: folder.lines("out.jsonl") };
}

function serveRows() {
  return serveSource(async function* ({ sourceId, positions }) {
    for (let n = positions.get(0) ?? 1n; n <= rows.length; n++) {
      yield { id: { sourceId, sequenceNumber: n }, text: rows[Number(n) - 1]! };
    }
  }, options);
}

Deno.test("Ctrl-C waits only for the calls in flight, and the next run repeats nothing", async () => {
  await using source = await serveRows();
  for (const read of [file, { source: { url: `http://${source.address}` } }]) {
    const { first, given, written } = await resumed(read, "SIGINT");
    assert(first < 2 * signalAt, `the first run made ${first} records`);
    assertEquals([given, written], [rows.length, rows]);
  }
});

Deno.test("after kill -9, the next run repeats only the last calls", async () => {
  await using source = await serveRows();
  for (const read of [file, { source: { url: `http://${source.address}` } }]) {
    const { first, given, written } = await resumed(read, "SIGKILL");
    assert(given - rows.length < first - 10, `${given} records in all`);
    assertEquals([...new Set(written)], rows);
  }
});

Deno.test("a run does not stop while a retry waits for a low rate", async () => {
  let calls = 0;
  await using model = await serveTransform((record) => {
    if (++calls === 1) throw new ConveyorError(Code.Unavailable, "loading");
    return record;
  }, options);
  using folder = new OnceFolder();
  folder.write("in.jsonl", `${rows[0]}\n`).pipeline({
    read: file,
    model: { transform: { url: `http://${model.address}` }, rate: 0.3 },
    out: { connector: { file: { path: "out.jsonl" } } },
  });
  await folder.once("--wait 1s");
  assertEquals(folder.lines("out.jsonl"), [rows[0]]);
});
