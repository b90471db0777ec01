/** Chooses the jobs of a run. */
import type { Job, Tier } from "./job_list.ts";

export interface Selection {
  readonly run: "all" | "long";
  /** From 1 to `partCount`. */
  readonly part: number;
  readonly partCount: number;
}

/** The job `quick` runs the jobs of that tier. */
const tiersOf: Record<Selection["run"], readonly Tier[]> = {
  all: ["gate", "all"],
  long: ["gate", "all", "long"],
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

export function gateOf<J extends Job>(jobs: readonly J[]): J[] {
  return jobs.filter(({ tier }) => tier === "gate");
}

/** Deals jobs into groups that take about the same time. */
function deal<J extends Job>(jobs: readonly J[], count: number): J[][] {
  const sorted = jobs.toSorted((a, b) => laneSeconds([b]) - laneSeconds([a]));
  const groups = Array.from({ length: count }, (): J[] => []);
  for (const job of sorted) {
    groups.sort((a, b) => laneSeconds(a) - laneSeconds(b))[0]!.push(job);
  }
  return groups;
}

/** The work of these jobs, which is the same on each machine. */
export function laneSeconds(jobs: readonly Job[]): number {
  return jobs.reduce((sum, job) => sum + job.seconds * job.lanes, 0);
}
