// deno-lint-ignore-file no-console -- it reports on the console
/**
 * The runs `all` and `long`, which go on where they stopped. They test the last commit in a clone, so the work in
 * the tree can go on. A seed that has failed stays until it passes.
 *
 *     .ci/run all                   on 1a2b3c4d, "static" passes and "quick" fails
 *     git commit                    the mend is 5e6f7a8b
 *     .ci/run all --since 1a2b3c4d  runs only "quick", and says that "static" has passed on 1a2b3c4d
 *     .ci/run all                   runs only "static"
 */
import { randomInt } from "node:crypto";
import { rmSync } from "node:fs";
import { homedir } from "node:os";
import { git } from "./git.ts";
import { type Job, readJobs } from "./job_list.ts";
import {
  appendEntry,
  dueJobs,
  lastPass,
  openFailure,
  readJournal,
  statusLine,
} from "./journal.ts";
import { laneCountOf, queueSeconds, thisMachine } from "./lanes.ts";
import { inQueueOrder, runQueue } from "./queue.ts";
import { isSkipped } from "./report.ts";
import { jobsOf, type Selection } from "./selection.ts";
import { withCommands } from "./test_files.ts";

const folder = `${
  Deno.env.get("XDG_STATE_HOME") || `${homedir()}/.local/state`
}/conveyor-long-run`;
const journal = `${folder}/journal.jsonl`;

export interface Scope extends Selection {
  /** The commits whose passes count. The first is the last commit. */
  readonly commits: readonly string[];
}

export interface Slice {
  readonly minutes: number;
  /** Without it, each job gets a new seed. */
  readonly seed: number | undefined;
}

/** Returns the exit code. */
export async function runSlice(
  scope: Scope,
  { minutes, seed }: Slice,
): Promise<number> {
  const logs = `${folder}/logs`;
  await Deno.mkdir(logs, { recursive: true });
  using lock = await Deno.open(`${folder}/lock`, { create: true, write: true });
  if (!await lock.tryLock(true)) {
    console.error(`Cannot start: another long run uses ${folder}`);
    return 69;
  }
  const commit = scope.commits[0]!;
  enterClone(commit);
  console.log(
    `Testing ${
      short(commit)
    }, without uncommitted changes. The logs are in ${logs}`,
  );
  const jobs = inQueueOrder(jobsOf(scope, withCommands(readJobs())));
  const entries = readJournal(journal);
  const code = await runQueue(dueJobs(jobs, entries, scope.commits), {
    logs,
    secondsMax: minutes * 60,
    seedOf: (job) =>
      openFailure(entries, job)?.seed ?? seed ?? randomInt(1, 1e9),
    onResult: (result) => {
      if (isSkipped(result)) return;
      const { output: _, ...rest } = result;
      appendEntry(journal, { ...rest, commit, time: new Date().toISOString() });
    },
  });
  printRest(jobs, scope);
  if (code !== 0) {
    const { run, part, partCount } = scope;
    const words = partCount > 1 ? `${run} --part ${part}/${partCount}` : run;
    console.log(
      `To go on after a mend: .ci/run ${words} --since ${
        short(scope.commits.at(-1)!)
      }`,
    );
  }
  return code;
}

/** Returns 1 if the last run of a job has failed. */
export function printStatus(scope: Scope): number {
  const jobs = jobsOf(scope, readJobs()), entries = readJournal(journal);
  for (const job of jobs) console.log(statusLine(entries, job));
  printRest(jobs, scope);
  return jobs.some((job) => openFailure(entries, job)) ? 1 : 0;
}

function printRest(jobs: readonly Job[], { commits }: Scope): void {
  const entries = readJournal(journal), due = dueJobs(jobs, entries, commits);
  const passed = Map.groupBy(
    jobs.filter((job) => !due.includes(job)),
    (job) => lastPass(entries, job)!.commit,
  );
  const line = (commit: string): string =>
    `${passed.get(commit)?.length ?? 0} of ${jobs.length} jobs have passed on ${
      short(commit)
    }`;
  for (const commit of commits.slice(1).reverse()) {
    const names = passed.get(commit)?.map(({ name }) => name).join(" ");
    if (names) console.log(`${line(commit)}, an earlier commit: ${names}`);
  }
  const minutes = Math.ceil(queueSeconds(due, laneCountOf(thisMachine())) / 60);
  const rest = `. ${due.length} still to pass, in about ${minutes} min`;
  console.log(line(commits[0]!) + (due.length > 0 ? rest : ""));
}

function short(commit: string): string {
  return commit.slice(0, 8);
}

/** Makes a new clone the working directory. Its path stays, so Deno's cache fits it. */
function enterClone(commit: string): void {
  const clone = `${folder}/clone`;
  rmSync(clone, { recursive: true, force: true });
  git("clone", "--quiet", "--no-checkout", ".", clone);
  Deno.chdir(clone);
  git("checkout", "--quiet", "--detach", commit);
}
