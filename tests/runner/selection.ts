/** Chooses the jobs of a run. */
import type { Job, Tier } from "./job_list.ts";
import { laneCount, turnCount } from "./limits.ts";

export interface Selection {
  readonly run: "all" | "long";
  /** From 1 to `partCount`. */
  readonly part: number;
  readonly partCount: number;
}

/** The job `quick` runs the jobs of that tier. */
const tiersOf: Record<Selection["run"], readonly Tier[]> = {
  all: ["gate", "turn"],
  long: ["gate", "turn", "long"],
};

/** A part depends only on the list of jobs, so machines that share nothing agree on it. */
export function jobsOf<J extends Job>(
  { run, part, partCount }: Selection,
  jobs: readonly J[],
): J[] {
  const whole = jobs.filter(({ tier }) => tiersOf[run].includes(tier));
  const own = deal(whole, partCount)[part - 1]!;
  return whole.filter((job) => own.includes(job));
}

/** The fixed jobs, and the turn of this commit. A commit always gets the same jobs. */
export function gateOf<J extends Job>(jobs: readonly J[], commit: string): J[] {
  const turn = turnsOf(jobs)[parseInt(commit.slice(0, 8), 16) % turnCount]!;
  return jobs.filter((job) => job.tier === "gate" || turn.includes(job));
}

export function turnsOf<J extends Job>(jobs: readonly J[]): J[][] {
  return deal(jobs.filter(({ tier }) => tier === "turn"), turnCount);
}

/** Deals jobs into groups that take about the same time. */
function deal<J extends Job>(jobs: readonly J[], count: number): J[][] {
  const sorted = jobs.toSorted((a, b) => queueSeconds([b]) - queueSeconds([a]));
  const groups = Array.from({ length: count }, (): J[] => []);
  for (const job of sorted) {
    groups.sort((a, b) => queueSeconds(a) - queueSeconds(b))[0]!.push(job);
  }
  return groups;
}

/** The time that these jobs take if no lane is idle. */
export function queueSeconds(jobs: readonly Job[]): number {
  return jobs.reduce((sum, job) => sum + job.seconds * job.lanes, 0) /
    laneCount;
}
