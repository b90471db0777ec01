/** The results of `.ci/run all` and `.ci/run long`, one line for each job that has ended. A job that was cut off has no line. */
import { existsSync } from "node:fs";
import type { Job } from "./job_list.ts";
import { repeatCommand, type Result } from "./report.ts";

export interface Entry extends Omit<Result, "output"> {
  readonly commit: string;
  /** The end of the job, in ISO 8601. */
  readonly time: string;
}

export function readJournal(path: string): Entry[] {
  const text = existsSync(path) ? Deno.readTextFileSync(path) : "";
  return text.split("\n").filter((line) => line.endsWith("}"))
    .map((line) => JSON.parse(line));
}

/** The line break comes first, so a line that a full disk has cut off spoils no other. */
export function appendEntry(path: string, entry: Entry): void {
  Deno.writeTextFileSync(path, `\n${JSON.stringify(entry)}`, { append: true });
}

/** The last entry of a job, if it is a failure. */
export function openFailure(
  entries: readonly Entry[],
  { name }: Job,
): Entry | undefined {
  const last = entries.findLast((entry) => entry.name === name);
  return last?.passed ? undefined : last;
}

export function lastPass(
  entries: readonly Entry[],
  { name }: Job,
): Entry | undefined {
  return entries.findLast((entry) => entry.name === name && entry.passed);
}

/** The jobs that have not passed on one of these commits: failed jobs first, then by the age of their last pass. */
export function dueJobs<J extends Job>(
  jobs: readonly J[],
  entries: readonly Entry[],
  commits: readonly string[],
): J[] {
  const rank = (job: Job): number =>
    openFailure(entries, job)
      ? -1
      : Date.parse(lastPass(entries, job)?.time ?? "") || 0;
  return jobs.filter((job) =>
    openFailure(entries, job) ||
    !commits.includes(lastPass(entries, job)?.commit ?? "")
  ).sort((a, b) => rank(a) - rank(b));
}

export function statusLine(entries: readonly Entry[], job: Job): string {
  const pass = lastPass(entries, job), failure = openFailure(entries, job);
  const when = ({ time, commit }: Entry) =>
    `${time.slice(0, 16)}Z ${commit.slice(0, 8)}`;
  return `${(pass ? when(pass) : "never passed").padEnd(26)}  ${job.name}${
    failure ? `  FAILED at ${when(failure)}: ${repeatCommand(failure)}` : ""
  }`;
}
