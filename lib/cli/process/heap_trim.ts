/**
 * Returns the unused heap of the main thread to the system, by a full collection. That stops every pipeline, so a
 * server does it only at its start, and when its memory is tight. `v8Flags` keeps its heap small in between.
 */
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { beatMs, onceFrugalBytes } from "../../base/limits.ts";
import { memoryBounds } from "../../base/memory_limit.ts";
import { onBeat } from "../../base/scheduler.ts";
import { openMallocTrim } from "./malloc_trim.ts";

/** Time between looks at the heap of the main thread, and the shortest time between two trims of `once`. */
const heapLookMs = 1_000;
export const heapTrimMs = 60_000;
/** A heap that uses more waits longer in proportion, so that its trims take no larger share of the time. */
const cheapTrimBytes = 48 * 1024 * 1024;
/** A router loads the code of its pipelines after its first trim. A second trim can run within this time. */
const startTrimMs = 5_000;
/** A heap that has grown by this much since its last trim is trimmed again. */
const heapSlackBytes = 12 * 1024 * 1024;
/** `once` and `copy` trim nothing until they first have so much memory, unless their memory limit is near. */
export const onceUntrimmedBytes = 270 * 1024 * 1024;
/** After a trim that has freed less than this, the next one waits until memory is this much above `onceFrugalBytes`. */
const frugalSwingBytes = 36 * 1024 * 1024;
/** Above this share of the memory limit, a server checks its memory at each beat, and trims after each growth. */
const tightMemoryShare = 0.7;
/** A trim stops the thread for 2 ms for each MiB that is alive. So a heap that uses more than this is left to V8. */
const heapTrimBytesMax = 128 * 1024 * 1024;

export interface HeapSize {
  readonly heapTotal: number;
  readonly heapUsed: number;
}

/** The heap after its last trim, or at the start. */
export interface Trim extends Pick<HeapSize, "heapTotal"> {
  readonly atMs: number;
}

export function needsTrim(
  heap: HeapSize,
  last: Trim,
  nowMs: number,
): boolean {
  const pauseMs = heapTrimMs * Math.max(1, heap.heapUsed / cheapTrimBytes);
  return nowMs - last.atMs >= pauseMs &&
    heap.heapTotal - last.heapTotal >= heapSlackBytes &&
    heap.heapUsed <= heapTrimBytesMax;
}

type Held = Pick<Deno.MemoryUsage, "heapTotal" | "external">;

/** If a trim has freed little, large batches have made the memory rise. They get room to come and go. */
export function swingAfter(before: Held, after: Held): number {
  const freed = before.heapTotal + before.external - after.heapTotal -
    after.external;
  return freed < frugalSwingBytes ? frugalSwingBytes : 0;
}

/** The memory at which a run with an end begins to trim. Under a low limit it has no room to wait. */
export function untrimmedBytes(limitBytes: number): number {
  const hasRoom =
    limitBytes * tightMemoryShare >= onceUntrimmedBytes + heapSlackBytes;
  return hasRoom ? onceUntrimmedBytes : 0;
}

/** Trims the heap now, and when memory is tight. Only a server that loads more code gains by an early second trim. */
export function keepHeapTrimmed(hasAllCode = false): Disposable {
  // Loading the modules has made the young generation grow.
  trimHeap();
  return trimWhenGrown(
    Infinity,
    hasAllCode ? 0 : performance.now() + startTrimMs,
  );
}

/** For a run with an end. A trim stops the flow, and the pages that it returns are soon needed again. */
export function trimWhenLarge(): Disposable {
  const firstRss = untrimmedBytes(memoryBounds().limitBytes);
  return trimWhenGrown(onceFrugalBytes, Infinity, firstRss);
}

/** Begins when the process first has `firstRss` bytes. From `frugalRss` on, memory counts as tight. After `untilMs`, it trims only if memory is tight. */
function trimWhenGrown(
  frugalRss: number,
  untilMs: number,
  firstRss = 0,
): Disposable {
  let last = { ...heapNow(), atMs: -Infinity };
  const malloc = openMallocTrim(frugalRss);
  // A process that has just grown is likely to grow again, so the next looks come sooner.
  let quickLooks = 0;
  const limitRss = memoryBounds().limitBytes * tightMemoryShare;
  let leastRss = Infinity, swing = 0;
  const look = (): void => {
    const memory = Deno.memoryUsage();
    leastRss = Math.min(leastRss, memory.rss);
    const tightRss = Math.min(limitRss, frugalRss + swing);
    // V8 knows nothing of the limit, and lets 64 MiB of dead buffers collect.
    const isTight = memory.rss >= Math.max(tightRss, leastRss + heapSlackBytes);
    const nowMs = performance.now();
    if (isTight || nowMs < untilMs && needsTrim(memory, last, nowMs)) {
      trimHeap();
      last = heapNow();
      const left = Deno.memoryUsage();
      leastRss = left.rss;
      swing = swingAfter(memory, left);
    }
    if (memory.rss >= Math.min(limitRss, frugalRss)) quickLooks = 1;
    if (malloc?.look(memory.rss)) quickLooks = heapLookMs / beatMs;
    cancel = onBeat().after(quickLooks-- > 0 ? beatMs : heapLookMs, look);
  };
  const wait = (): void => {
    if (Deno.memoryUsage().rss >= firstRss) look();
    else cancel = onBeat().after(beatMs, wait);
  };
  let cancel = onBeat().after(heapLookMs, wait);
  return {
    [Symbol.dispose]: () => {
      cancel();
      malloc?.[Symbol.dispose]();
    },
  };
}

export function trimHeap(): void {
  setFlagsFromString("--expose-gc");
  runInNewContext("gc()");
}

function heapNow(): Trim {
  return {
    heapTotal: Deno.memoryUsage().heapTotal,
    atMs: performance.now(),
  };
}
