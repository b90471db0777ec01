// deno-lint-ignore-file no-console -- it reports on the console
/** The program of `.ci/run`. */
import { parseArgs } from "node:util";
import { git } from "./runner/git.ts";
import { listPath, readJobs } from "./runner/job_list.ts";
import { lanesVariable } from "./runner/lanes.ts";
import { printStatus, runSlice } from "./runner/long_run.ts";
import { prepareRun } from "./runner/prepare_run.ts";
import { inQueueOrder, runQueue } from "./runner/queue.ts";
import { gateOf, type Selection } from "./runner/selection.ts";
import { jobsNamed, type Runnable, withCommands } from "./runner/test_files.ts";

prepareRun();

const usage = `Usage:
  .ci/run                     the gate
  .ci/run NAME...             this job of ${listPath}, or else all with NAME in their name,
                              and all tests in a folder NAME
  .ci/run all                 the gate and the tier "all", but no job that has passed on this commit
  .ci/run long                the same, and the long jobs
  .ci/run benches             all benches, which need an idle machine
Flags:
  --seed N                    the seed of random tests (default: 1, and new seeds for long)
Flags of all and long:
  --part K/N                  only the K-th of N parts of about equal time, each for its own machine
  --minutes N                 start only jobs that end within this time
  --since COMMIT              after a mend: passes on this commit and on later ones count too
  --status                    run nothing, and show the last pass of each job
Variables:
  ${lanesVariable}=N       how many jobs run side by side (default: 1.5 for each core)`;

function refuse(reason: string): never {
  console.error(`${reason}\n${usage}`);
  Deno.exit(64);
}

function readArgs() {
  try {
    return parseArgs({
      allowPositionals: true,
      options: {
        help: { type: "boolean" },
        minutes: { type: "string" },
        part: { type: "string" },
        seed: { type: "string" },
        since: { type: "string" },
        status: { type: "boolean" },
      },
    });
  } catch (error) {
    return refuse((error as Error).message);
  }
}

function wholeNumber(flag: string, text?: string): number | undefined {
  if (text === undefined) return undefined;
  if (/^\d+$/.test(text)) return Number(text);
  return refuse(`--${flag} must be a whole number, not "${text}"`);
}

function partIn(text = "1/1"): Omit<Selection, "run"> {
  const [, part = 0, partCount = 0] =
    /^(\d+)\/(\d\d?)$/.exec(text)?.map(Number) ?? [];
  if (part >= 1 && part <= partCount) return { part, partCount };
  return refuse(`--part must be K/N with 1 <= K <= N <= 99, not "${text}"`);
}

function chosenJobs(names: readonly string[]): Runnable[] {
  const jobs = withCommands(readJobs());
  if (names.length === 0) return gateOf(jobs);
  for (const name of names) {
    if (jobsNamed(jobs, [name]).length === 0) {
      refuse(`No job has "${name}" in its name`);
    }
  }
  return jobsNamed(jobs, names);
}

/** The last commit, and those back to `since`. */
function commitsSince(since = "HEAD"): string[] {
  try {
    const first = git("rev-parse", "--verify", "--quiet", `${since}^{commit}`);
    const later = git("rev-list", `${first}..HEAD`).match(/\w+/g) ?? [];
    return [...new Set([git("rev-parse", "HEAD"), ...later, first])];
  } catch {
    return refuse(`--since must be a commit, not "${since}"`);
  }
}

async function main(): Promise<number> {
  const { values: flags, positionals: names } = readArgs();
  if (flags.help) {
    console.log(usage);
    return 0;
  }
  const seed = wholeNumber("seed", flags.seed);
  const minutes = wholeNumber("minutes", flags.minutes);
  const run = names.find((name) => name === "all" || name === "long");
  if (run || flags.status) {
    const scope = {
      run: run ?? "long",
      ...partIn(flags.part),
      commits: commitsSince(flags.since),
    };
    if (flags.status) return printStatus(scope);
    if (names.length > 1) refuse(`"${run}" takes no names of jobs`);
    return await runSlice(scope, {
      minutes: minutes ?? Infinity,
      seed: run === "all" ? seed ?? 1 : seed,
    });
  }
  for (const flag of ["minutes", "part", "since"]) {
    if (flag in flags) refuse(`--${flag} needs "all" or "long"`);
  }
  const jobs = inQueueOrder(chosenJobs(names));
  return await runQueue(jobs, { seedOf: () => seed ?? 1 });
}

Deno.exit(await main());
