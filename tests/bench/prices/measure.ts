/** Measures the CPU time of a record. It reads no clock, so it also works on a busy machine. */
import { cpuMsOf, treeOf } from "../process_usage.ts";

/**
 * A warm-up ends at the first of these limits. The price of the direct path falls to a third during that many records.
 * With single records, it halves during that many steps. The bytes end it for large records.
 */
const warmRecords = 600_000;
const warmStepsMax = 20_000;
const warmBytesMax = 300_000_000;
/** Some rows hold the input of a whole round in memory. */
const warmRounds = 10;

/** What a cell of the table repeats. */
export interface Work {
  /** The processes that count, with their children. */
  readonly pids: readonly number[];
  /** The records of one step. */
  readonly records: number;
  /** Makes the input of a round. Its time does not count. */
  prepare?(steps: number): Promise<void>;
  run(steps: number): Promise<void>;
  /** Throws unless the records of all rounds have arrived. Its time does not count. */
  check(): void | Promise<void>;
}

/** The children of the bench's own process are routers, which count only if they are named. */
function spentMs(pids: readonly number[]): number {
  return pids.flatMap((pid) => pid === Deno.pid ? [pid] : treeOf(pid))
    .reduce((sum, pid) => sum + cpuMsOf(pid), 0);
}

async function round(
  work: Work,
  steps: number,
): Promise<{ allMs: number; countedMs: number }> {
  const all = [...new Set([Deno.pid, ...work.pids])];
  const startMs = spentMs(all);
  await work.prepare?.(steps);
  const beforeMs = spentMs(work.pids);
  await work.run(steps);
  const countedMs = spentMs(work.pids) - beforeMs;
  await work.check();
  return { allMs: spentMs(all) - startMs, countedMs };
}

/** Lets V8 compile the code of a cell whose records have `bytes` each. `part` shortens the warm-up. */
export async function warm(
  work: Work,
  bytes: number,
  part: number,
): Promise<void> {
  const records = Math.min(warmRecords, warmBytesMax / bytes);
  const steps = part * Math.min(warmStepsMax, records / work.records);
  const stepsOfRound = Math.ceil(steps / warmRounds);
  for (let done = 0; done < steps; done += stepsOfRound) {
    await round(work, stepsOfRound);
  }
}

/** The rounds grow until one takes about `roundMs` in all processes together. That one counts. */
export async function microsecondsOf(
  work: Work,
  roundMs: number,
): Promise<number> {
  for (let steps = 1;;) {
    const { allMs, countedMs } = await round(work, steps);
    if (allMs > 0.7 * roundMs) {
      return countedMs * 1_000 / (steps * work.records);
    }
    steps = Math.ceil(steps * Math.min(3, roundMs / allMs));
  }
}
