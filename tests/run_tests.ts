/**
 * Runs `deno task test [WHAT] [ARGS]`. WHAT is one of these, and ARGS go to `deno test`:
 *
 * - nothing for the quick suite
 * - `router` for the router without connectors
 * - the name of a feature or a connector, such as `dead_letters`, for its tests in all layers
 * - folders below `tests/`
 * - files, which `deno test` gets as they are
 *
 * Except in the last form, the files run in their jobs, whose servers are installed first. A run in which
 * no test has run fails.
 */
import { statSync } from "node:fs";
import { join } from "node:path/posix";
import { print, thisSystem } from "../lib/base/platform.ts";
import { withSlashes } from "../lib/base/systems.ts";
import { testSeed } from "./fixtures/test_seed.ts";
import { readJobs } from "./runner/job_list.ts";
import { prepareRun } from "./runner/prepare_run.ts";
import { inQueueOrder, runQueue } from "./runner/queue.ts";
import { noTestRan } from "./runner/report.ts";
import { runDeno } from "./runner/run_deno.ts";
import {
  allTestFiles,
  denoTest,
  jobsFor,
  type Runnable,
  testsOfFeature,
  testsOfRouter,
  withCommands,
} from "./runner/test_files.ts";

prepareRun();

const jobs = readJobs();

const isTestFolder = (path: string): boolean =>
  /^(\.\/)?tests\b/.test(path) &&
  statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

/** Empty if `word` names no folder, no feature and not the router. */
function filesOf(word: string): string[] {
  if (word === "router") return testsOfRouter();
  if (isTestFolder(word)) {
    return allTestFiles().filter((file) => file.startsWith(join(word, "/")));
  }
  return /^\w+$/.test(word) ? testsOfFeature(word) : [];
}

function runAll(chosen: readonly Runnable[]): Promise<number> {
  return runQueue(inQueueOrder(chosen), { seedOf: () => testSeed });
}

/** `deno test` keeps the terminal, so a report in a file tells what has run. */
async function runFiles(args: readonly string[]): Promise<number> {
  const path = await Deno.makeTempFile({ prefix: "conveyor-report-" });
  const code = await runDeno([
    ...denoTest,
    "--doc",
    `--junit-path=${path}`,
    ...args,
  ]);
  const report = await Deno.readTextFile(path);
  await Deno.remove(path);
  // With a flag such as --help, Deno writes no report.
  if (code !== 0 || report === "") return code;
  const tests = report.split("<testcase ").slice(1);
  if (tests.some((test) => !test.includes("<skipped"))) return 0;
  print("stderr", `${noTestRan}\n`);
  return 1;
}

function run(args: readonly string[]): Promise<number> {
  if (args.length === 0) {
    return runAll(withCommands(jobs).filter(({ tier }) => tier === "quick"));
  }
  const flagsAt = args.findIndex((arg, at) => at > 0 && arg.startsWith("-"));
  const groups = (flagsAt < 0 ? args : args.slice(0, flagsAt)).map((word) =>
    filesOf(withSlashes(word, thisSystem))
  );
  return groups.every(({ length }) => length > 0)
    ? runAll(
      jobsFor(jobs, [...new Set(groups.flat())], args.slice(groups.length)),
    )
    : runFiles(args);
}

Deno.exit(await run(Deno.args));
