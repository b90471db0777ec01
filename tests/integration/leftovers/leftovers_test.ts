/**
 * Finished work leaves nothing behind. The test repeats each activity of `application.ts` and `operator.ts`,
 * and compares what is alive after N and after 10 N repeats. Timers are objects, so the heap shows them too.
 */
import { assert, assertEquals } from "@std/assert";
import { checkout } from "../../../lib/pack/package_files.ts";
import { Inspector } from "../../bench/quiet/inspector.ts";
import { saveSnapshot } from "../../bench/quiet/readings.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { Shell } from "../../fixtures/process/shell.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { type Census, growthOf, heapCensus } from "./census.ts";
import { startAll, type Watched } from "./processes.ts";
import { systemCensus, workersOf } from "./system_census.ts";

const n = 4;
/** A leak grows by at least 9 N. Work in flight can hide a few of its objects. */
const leakMin = 8 * n;

/** These fields fill up to a limit that the test does not reach. */
const bounded = new Set([
  "EventLog.#events", // watchEventsMax
  "RequestTable.#answers", // requestsKeptMax
  "MemoryStorage.#entries", // snapshotLogBytes
  "KvLog.#blocks", // snapshotLogBytes
  "RequestTable.#oldest", // requestsKeptMax
  "Replicated.#timeline", // timelineTermsMax
  "History.#all", // pipelineChangesMax
  "History.#byPipeline", // pipelineChangesMax
  "variable outlines", // one for each version in the history
  "Series.#points", // historyMs
  "PipelineTraffic.#points", // historyMs
  "StageTraffic.#points", // historyMs
  "Offers.#offers", // offersMax
  "Resent.kept", // uncommittedBytesMax
  "Connection.#encoder", // headerTableBytes
  "HeaderBlocks.#decoder", // headerTableBytes
  "variable cachedBytes", // cachedTextsMax
  "variable cachedTexts", // cachedTextsMax
  "Codecs.#made", // one for each type of message
  "Type.#fields", // the same
  "TypeCodec.#plan", // the same
  "Descriptor.#read", // the same
  "AbortSignal.<symbol [[dependentSignals]]>", // weak references, until Deno's finalizer runs
  "ChannelzTrace.events", // grpc-js keeps 64
]);

/** An open stream to a sink keeps its records up to `uncommittedBytesMax`. Many paths lead to them. */
const uncommitted = /^(Object|Uint8Array|string) in variable written\b/;

/**
 * The signal of a finished pull still follows the close of its service, and Node.js 20 never frees the entry
 * for that. Each repeat finishes one pull, so a second entry would be a leak.
 */
const pullEntry = "WeakRef in EventTarget.<symbol kDependantSignals>";

/** The test plants these leaks at each repeat, and must find them. The key is the label. */
const plantedInThread = {
  "Object in Planted.objects":
    "(globalThis.planted ??= new class Planted { objects = [] }).objects.push({})",
  "timer of Object()":
    "!process.getBuiltinModule('node:timers').setTimeout(Object, 1e9)",
};
const plantedInProcess = {
  "open /dev/zero": "process.getBuiltinModule('node:fs').openSync('/dev/zero')",
};

/** Only a thread that has ended takes this long. */
const answerMs = 180_000;
const collect =
  `process.getBuiltinModule("node:v8").setFlagsFromString("--expose-gc");
  process.getBuiltinModule("node:vm").runInNewContext("gc(); true")`;
/** The operator's pipelines have this many functions. */
const functions = 3;

/** A thread or a process. */
interface Place {
  readonly name: string;
  readonly planted: Record<string, string>;
  run(code: string): Promise<unknown>;
  save(moment: Moment): unknown;
  censusAt(moment: Moment): Census;
}

type Moment = "before" | "after";
type Inspected = Watched & { readonly inspector: Inspector };

testOrSkip(
  await new Shell(checkout).lacks("npm"),
  "repeated work leaves no objects, timers or files behind",
  () =>
    inFolder(async (folder) => {
      assertEquals((await measure(folder)).flatMap(faultsOf), []);
    }),
);

/**
 * A snapshot stops its thread. For a main thread that takes so long that Workers can pile up records or be
 * replaced. So both snapshots of a Worker lie between those of the main threads.
 */
async function measure(folder: string): Promise<Place[]> {
  await using stack = new AsyncDisposableStack();
  const processes: Inspected[] = [];
  const started = await startAll(folder, stack);
  let count = 0;
  async function repeat(times: number, places: Place[]): Promise<void> {
    for (let left = times; left > 0; left--) {
      count++;
      await Promise.all(processes.map((each) => each.repeat?.(count)));
      await plant(places);
    }
    // The process of a replaced function ends after `replacedStageIdleMs`.
    await until(() =>
      processes.every(({ pid }) => childrenOf(pid) <= functions)
    );
  }

  for (const each of started) {
    const inspector = await Inspector.connectToMain(each.inspectorPort);
    processes.push({ ...each, inspector: stack.use(inspector) });
  }
  const mains = [
    ...processes.map(processPlace),
    ...processes.map((each) => threadPlace(each, "main", folder)),
  ];
  await repeat(n, mains);
  await saveTogether(mains, "before");
  // After this repeat, all have recovered from the stop.
  await repeat(1, mains);

  const workers: Place[] = [];
  for (const each of processes) {
    const { inspector, pid } = each;
    await inspector.attachWorkers();
    await until(() => inspector.threads.length > workersOf(pid));
    for (const thread of inspector.threads.slice(1)) {
      workers.push(threadPlace(each, thread, folder));
    }
  }
  assert(workers.length > 0, "no Worker was found");
  // The first planted leak and the first snapshot load modules.
  await plant(workers);
  for (const worker of workers) await worker.save("before");
  for (const worker of workers) await saveTogether([worker], "before");
  await repeat(9 * n, [...mains, ...workers]);
  for (const worker of workers) await saveTogether([worker], "after");
  await saveTogether(mains, "after");
  return [...mains, ...workers];
}

function plant(places: readonly Place[]): Promise<unknown> {
  return Promise.all(
    places.flatMap(({ planted, run }) => Object.values(planted).map(run)),
  );
}

/** A thread that ran on would react to the stop of the others. */
async function saveTogether(
  places: readonly Place[],
  moment: Moment,
): Promise<void> {
  // Finalizers run after a collection, and free more.
  const threads = places.filter(({ planted }) => planted === plantedInThread);
  await Promise.all(threads.map(({ run }) => run(collect)));
  await Promise.all(places.map(({ save }) => save(moment)));
}

function childrenOf(pid: number): number {
  return [...systemCensus(pid).values()].filter((label) =>
    label === "child process"
  ).length;
}

function processPlace({ name, pid, inspector }: Inspected): Place {
  const saved = new Map<Moment, Census>();
  return {
    name,
    planted: plantedInProcess,
    run: (code) => inspector.evaluate("main", code, answerMs),
    save: (moment) => saved.set(moment, systemCensus(pid)),
    censusAt: (moment) => saved.get(moment)!,
  };
}

function threadPlace(
  { name, inspector }: Inspected,
  thread: string,
  folder: string,
): Place {
  return {
    name: `${name}, thread ${thread}`,
    planted: plantedInThread,
    run: (code) => inspector.evaluate(thread, code, answerMs),
    save: (moment) =>
      saveSnapshot(inspector, thread, `${folder}/${name}.${moment}`),
    censusAt(moment) {
      const path = `${folder}/${name}.${moment}.${thread}.heapsnapshot`;
      return heapCensus(Deno.readTextFileSync(path), bounded);
    },
  };
}

function faultsOf({ name, planted, censusAt }: Place): string[] {
  const growth = growthOf(censusAt("before"), censusAt("after"));
  growth.set(pullEntry, (growth.get(pullEntry) ?? 0) - 9 * n);
  const leaks = new Map([...growth].filter(([, by]) => by >= leakMin));
  const faults: string[] = [];
  for (const label of Object.keys(planted)) {
    if (!leaks.delete(label)) faults.push(`missed the planted ${label}`);
  }
  for (const [label, by] of leaks) {
    if (!uncommitted.test(label)) faults.push(`${by} more of ${label}`);
  }
  return faults.map((fault) => `${name}: ${fault}`);
}
