/**
 * Finished work leaves nothing behind. The test repeats each activity of `application.ts` and `operator.ts`,
 * and finds what is alive after 10 N repeats and was not after N. Timers are objects, so the heap shows them too.
 *
 * Those 9 N repeats are three periods, and a leak leaves things from each of them. With N = 3:
 *
 *    9,  9,  9   a leak of one object for each repeat
 *    0,  0, 40   work in flight
 *    0, 90,  0   a connection that was opened again
 *
 * A busy machine can replace a connection or a registration in each period. So a leak must also have raised the total.
 */
import { assert, assertEquals } from "@std/assert";
import { checkout } from "../../../lib/pack/package_files.ts";
import { Inspector } from "../../bench/quiet/inspector.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { Shell } from "../../fixtures/process/shell.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  type Inspected,
  type Place,
  processPlace,
  threadPlace,
} from "./places.ts";
import { startAll } from "./processes.ts";
import { workersOf } from "./system_census.ts";

const n = 3;
const periods = 3;
const periodRepeats = 9 * n / periods;
/** The work of a repeat can end in the next period. */
const leakMin = periodRepeats * 2 / 3;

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
  "ProblemHistory.#ended", // problemsListedMax
  "Rate.#arrivals", // rhythmArrivalsMax
  "ReplayJobs.#jobs", // endedReplaysKept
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

testOrSkip(
  await new Shell(checkout).lacks("npm"),
  "repeated work leaves no objects, timers or files behind",
  () =>
    inFolder(async (folder) => {
      assertEquals((await measure(folder)).flatMap(faultsOf), []);
    }),
);

async function measure(folder: string): Promise<Place[]> {
  await using stack = new AsyncDisposableStack();
  const processes: Inspected[] = [];
  for (const each of await startAll(folder, stack)) {
    const inspector = await Inspector.connectToMain(each.inspectorPort);
    processes.push({ ...each, inspector: stack.use(inspector) });
  }
  let count = 0;
  async function repeat(times: number, places: Place[]): Promise<void> {
    for (let left = times; left > 0; left--) {
      count++;
      await Promise.all(processes.map((each) => each.repeat?.(count)));
      await Promise.all(places.map(({ plant }) => plant()));
    }
  }

  await repeat(n, []);
  const mains = [
    ...processes.map(processPlace),
    ...processes.map((each) => threadPlace(each, "main", folder, bounded)),
  ];
  await Promise.all(mains.map(({ save }) => save("before")));
  // After this repeat, all have recovered from the stop. A Worker has few things to replace, and needs no total.
  await repeat(1, []);
  const workers = await workerPlaces(processes, folder);
  const places = [...mains, ...workers];
  for (const place of places) await place.mark();
  for (let period = 0; period < periods; period++) {
    await repeat(periodRepeats, places);
    for (const place of places) await place.mark();
  }
  // A snapshot stops its thread. A router would then replace its Workers, and a peer would close the connections
  // that hold a leak. So the Workers come first, and all main threads stop together.
  for (const worker of workers) await worker.save("after");
  await Promise.all(mains.map(({ save }) => save("after")));
  return places;
}

async function workerPlaces(
  processes: readonly Inspected[],
  folder: string,
): Promise<Place[]> {
  const workers: Place[] = [];
  for (const each of processes) {
    const { inspector, pid } = each;
    await inspector.attachWorkers();
    await until(() => inspector.threads.length > workersOf(pid));
    for (const thread of inspector.threads.slice(1)) {
      workers.push(threadPlace(each, thread, folder, bounded));
    }
  }
  assert(workers.length > 0, "no Worker was found");
  return workers;
}

function faultsOf({ name, planted, leftovers }: Place): string[] {
  const { survivors, growth } = leftovers();
  const groups = survivors.map((labels) => Map.groupBy(labels, String));
  const faults: string[] = [];
  for (const label of new Set([...planted, ...groups[0]!.keys()])) {
    const counts = groups.map((group) => group.get(label)?.length ?? 0);
    const leaks = Math.min(...counts) >= leakMin &&
      (growth.get(label) ?? 0) >= periods * leakMin;
    if (leaks === planted.includes(label) || uncommitted.test(label)) continue;
    const fault = leaks ? "leaks" : "hides the planted";
    faults.push(`${name} ${fault} ${label}: ${counts.join(", ")}`);
  }
  return faults;
}
