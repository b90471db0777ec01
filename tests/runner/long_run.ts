// deno-lint-ignore-file no-console -- it reports on the console
/**
 * The long run: all jobs, in slices. It tests the last commit in a clone, so the work in the tree can go on.
 * Each job gets a new seed, but a seed that has failed stays until it passes.
 */
import { randomInt } from "node:crypto";
import { rmSync } from "node:fs";
import { homedir } from "node:os";
import { queueSeconds } from "./gate.ts";
import { git } from "./git.ts";
import { type Job, readJobs } from "./job_list.ts";
import {
  appendEntry,
  dueJobs,
  openFailure,
  readJournal,
  statusLine,
} from "./journal.ts";
import { inQueueOrder, runQueue } from "./queue.ts";
import type { Result } from "./report.ts";
import { withCommands } from "./test_files.ts";

const folder = `${
  Deno.env.get("XDG_STATE_HOME") || `${homedir()}/.local/state`
}/conveyor-long-run`;
const journal = `${folder}/journal.jsonl`;

/** The job `quick` runs the jobs of that tier. */
const isInLongRun = ({ tier }: Job): boolean => tier !== "quick";

export interface Slice {
  readonly minutes: number;
  /** It replaces the new seeds. */
  readonly seed: number | undefined;
  readonly onResult: (result: Result) => void;
}

/** Returns the exit code. */
export async function runSlice(
  { minutes, seed, onResult }: Slice,
): Promise<number> {
  const logs = `${folder}/logs`;
  await Deno.mkdir(logs, { recursive: true });
  using lock = await Deno.open(`${folder}/lock`, { create: true, write: true });
  if (!await lock.tryLock(true)) {
    console.error(`Cannot start: another long run uses ${folder}`);
    return 69;
  }
  const commit = enterClone();
  console.log(
    `Testing ${
      commit.slice(0, 8)
    }, without uncommitted changes. The logs are in ${logs}`,
  );
  const jobs = inQueueOrder(withCommands(readJobs()).filter(isInLongRun));
  const entries = readJournal(journal);
  const code = await runQueue(dueJobs(jobs, entries, commit), {
    logs,
    secondsMax: minutes * 60,
    seedOf: (job) =>
      openFailure(entries, job)?.seed ?? seed ?? randomInt(1, 1e9),
    onResult: (result) => {
      const { output: _, ...rest } = result;
      appendEntry(journal, { ...rest, commit, time: new Date().toISOString() });
      onResult(result);
    },
  });
  console.log(restLine(jobs, commit));
  return code;
}

/** Returns 1 if the last run of a job has failed. */
export function printStatus(): number {
  const jobs = readJobs().filter(isInLongRun), entries = readJournal(journal);
  for (const job of jobs) console.log(statusLine(entries, job));
  console.log(restLine(jobs, git("rev-parse", "HEAD")));
  return jobs.some((job) => openFailure(entries, job)) ? 1 : 0;
}

function restLine(jobs: readonly Job[], commit: string): string {
  const due = dueJobs(jobs, readJournal(journal), commit);
  const minutes = Math.ceil(queueSeconds(due) / 60);
  return `${jobs.length - due.length} of ${jobs.length} jobs have passed on ${
    commit.slice(0, 8)
  }${due.length > 0 ? `. The others take about ${minutes} min` : ""}`;
}

/** Makes a new clone the working directory, and returns its commit. Its path stays, so Deno's cache fits it. */
function enterClone(): string {
  const commit = git("rev-parse", "HEAD"), clone = `${folder}/clone`;
  rmSync(clone, { recursive: true, force: true });
  git("clone", "--quiet", "--no-checkout", ".", clone);
  Deno.chdir(clone);
  git("checkout", "--quiet", "--detach", commit);
  return commit;
}
