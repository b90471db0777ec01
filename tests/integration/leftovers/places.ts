/** The threads and processes that the test watches. Each tells in which period its live things were made. */
import { assertEquals } from "@std/assert";
import type { Inspector } from "../../bench/quiet/inspector.ts";
import { saveSnapshot } from "../../bench/quiet/readings.ts";
import { type Census, growthOf, heapCensus } from "./census.ts";
import type { Watched } from "./processes.ts";
import { systemCensus } from "./system_census.ts";

type Moment = "before" | "after";

export interface Leftovers {
  /** For each period between two marks, the labels of its things that were alive at the end. */
  readonly survivors: readonly string[][];
  /** Without a record from before, all things count as new. */
  readonly growth: ReadonlyMap<string, number>;
}

export interface Place {
  readonly name: string;
  /** The labels of the leaks that `plant` adds. */
  readonly planted: readonly string[];
  plant(): Promise<unknown>;
  /** Ends a period, and begins the next one. */
  mark(): Promise<void> | void;
  /** Records what is alive. */
  save(moment: Moment): Promise<void> | void;
  leftovers(): Leftovers;
}

export type Inspected = Watched & { readonly inspector: Inspector };

/** Only a thread that has ended takes this long. */
const answerMs = 180_000;

const builtin = (name: string) => `process.getBuiltinModule("node:${name}")`;
const keepObject = (owner: string) =>
  `(globalThis.the${owner} ??= new class ${owner} { objects = [] }).objects.push({})`;

export function processPlace({ name, pid, inspector }: Inspected): Place {
  const openFile = `${builtin("fs")}.openSync("/dev/zero")`;
  const marks: Census[] = [];
  const saved: Record<Moment, Census> = { before: new Map(), after: new Map() };
  return {
    name,
    planted: ["open /dev/zero"],
    plant: () => inspector.evaluate("main", openFile, answerMs),
    mark() {
      marks.push(systemCensus(pid));
    },
    save(moment) {
      saved[moment] = systemCensus(pid);
    },
    leftovers: () => ({
      survivors: byPeriod(saved.after, marks, (mark, id) => mark.has(id)),
      growth: growthOf(saved.before, saved.after),
    }),
  };
}

/**
 * V8 gives rising ids to the objects that have none yet. A mark numbers all objects, makes one more, and numbers that
 * too. So each older object has a lower id than the mark.
 */
export function threadPlace(
  { name, inspector }: Inspected,
  thread: string,
  folder: string,
  skipped: ReadonlySet<string>,
): Place {
  const run = (code: string) => inspector.evaluate(thread, code, answerMs);
  // Once Node.js tracks objects, it collects its garbage many times a second.
  const numberObjects = () =>
    name === "Node.js"
      ? run(`!${builtin("v8")}.getHeapSnapshot().destroy()`)
      : inspector.trackObjects(thread);
  const startTimer = `${builtin("timers")}.setTimeout(Object, 1e9)`;
  const saved = new Set<Moment>();
  function censusAt(moment: Moment): Census {
    if (!saved.has(moment)) return new Map();
    const path = `${folder}/${name}.${moment}.${thread}.heapsnapshot`;
    return heapCensus(Deno.readTextFileSync(path), skipped);
  }
  let markCount = 0;
  return {
    name: `${name}, thread ${thread}`,
    planted: ["Object in Planted.objects", "timer of Object()"],
    plant: () => run(`${startTimer}; ${keepObject("Planted")}`),
    async mark() {
      await numberObjects();
      await run(keepObject("Marks"));
      await numberObjects();
      markCount++;
    },
    save(moment) {
      saved.add(moment);
      return saveSnapshot(inspector, thread, `${folder}/${name}.${moment}`);
    },
    leftovers() {
      const last = censusAt("after");
      const marks = [...last.keys()]
        .filter((id) => last.get(id) === "Object in Marks.objects");
      assertEquals(marks.length, markCount, name);
      return {
        survivors: byPeriod(last, marks, (mark, id) => id <= mark),
        growth: growthOf(censusAt("before"), last),
      };
    },
  };
}

function byPeriod<Mark>(
  census: Census,
  marks: readonly Mark[],
  existedAt: (mark: Mark, id: number | string) => boolean,
): string[][] {
  const periods = marks.slice(1).map((): string[] => []);
  for (const [id, label] of census) {
    const end = marks.findIndex((mark) => existedAt(mark, id));
    if (end > 0) periods[end - 1]!.push(label);
  }
  return periods;
}
