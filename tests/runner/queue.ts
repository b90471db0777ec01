// deno-lint-ignore-file no-console -- it reports on the console
/**
 * Runs jobs side by side in a few lanes. `deno test --parallel` is not used: it runs files as threads of one
 * process, and signals would reach all of them.
 */
import { delimiter, dirname } from "node:path";
import { serversFolder } from "../fixtures/servers/server_program.ts";
import { laneCountOf, nextJob, slowdownOf, thisMachine } from "./lanes.ts";
import { jobSecondsMax } from "./limits.ts";
import { isSkipped, type Result, resultLine, summaryOf } from "./report.ts";
import {
  hasBash,
  runFolderVariable,
  runJob,
  runWithoutBash,
} from "./run_job.ts";
import type { Runnable } from "./test_files.ts";

/** In a job or an install, `deno` is the Deno of this process. */
const PATH = [dirname(Deno.execPath()), Deno.env.get("PATH")].join(delimiter);

export interface QueueOptions {
  /** The value of the variable `SEED` for a job. */
  readonly seedOf: (job: Runnable) => number;
  /** A job starts only if its listed time ends within this time. Installs do not count. */
  readonly secondsMax?: number;
  /** The folder that keeps the output of each job. @default none */
  readonly logs?: string;
  readonly onResult?: (result: Result) => void;
}

/** Installs the servers of the jobs, starts each job when it is the first that fits, and reports. Returns the exit code. */
export async function runQueue(
  jobs: readonly Runnable[],
  { seedOf, secondsMax = Infinity, logs, onResult }: QueueOptions,
): Promise<number> {
  const machine = thisMachine();
  const laneCount = laneCountOf(machine);
  if (!await install(new Set(jobs.flatMap(({ servers }) => servers)))) return 1;
  const startMs = performance.now();
  const elapsed = (): number => (performance.now() - startMs) / 1_000;
  const folder = await Deno.makeTempDir({ prefix: "conveyor-run-" });
  const results: Result[] = [];
  const run = async (job: Runnable): Promise<void> => {
    const seed = seedOf(job);
    const env = {
      PATH,
      CONVEYOR_TEST_SERVERS: serversFolder,
      [runFolderVariable]: Deno.env.get(runFolderVariable) || folder,
      SEED: `${seed}`,
    };
    const log = `${logs ?? folder}/${job.name.replaceAll("/", "-")}.log`;
    const limit = Math.max(jobSecondsMax, 2 * job.seconds) *
      slowdownOf(machine);
    const result = {
      name: job.name,
      seed,
      ...await (job.runs && !hasBash()
        ? runWithoutBash(job.runs, env, log, limit)
        : runJob(job.command, env, log, limit)),
    };
    results.push(result);
    onResult?.(result);
    if (!result.passed) console.log(result.output);
    console.log(resultLine(result));
  };

  const running = new Map<Runnable, Promise<unknown>>();
  const waiting = [...jobs];
  while (waiting.length > 0) {
    const job = nextJob(waiting, [...running.keys()], laneCount);
    if (job === undefined) {
      await Promise.race(running.values());
      continue;
    }
    waiting.splice(waiting.indexOf(job), 1);
    if (elapsed() + job.seconds > secondsMax) continue;
    running.set(job, run(job).then(() => running.delete(job)));
  }
  await Promise.all(running.values());
  await Deno.remove(folder, { recursive: true });
  console.log(summaryOf(results, elapsed()));
  // Beside others, a job may skip all: a shallow clone has no releases, and a filter fits few files.
  if (results.length > 0 && results.every(isSkipped)) return 1;
  return results.every(({ passed }) => passed) ? 0 : 1;
}

/** The order in which all lanes stay busy until the end: wide jobs first, then long ones. */
export function inQueueOrder(jobs: readonly Runnable[]): Runnable[] {
  return jobs.toSorted((a, b) => b.lanes - a.lanes || b.seconds - a.seconds);
}

async function install(servers: ReadonlySet<string>): Promise<boolean> {
  if (servers.size === 0) return true;
  const startMs = performance.now();
  const names = [...servers].sort();
  console.log(`Installing what is missing of: ${names.join(" ")}`);
  for (const name of names) {
    const { success } = await new Deno.Command(`.ci/servers/${name}`, {
      env: { PATH },
    }).spawn().status;
    if (success) continue;
    console.log(`An install failed. To repeat it: .ci/servers/${name}`);
    return false;
  }
  const seconds = Math.round((performance.now() - startMs) / 1_000);
  console.log(`The installs took ${seconds} s`);
  return true;
}
