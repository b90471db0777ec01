/** Chooses the jobs of the gate. */
import type { Job } from "./job_list.ts";
import { laneCount, turnCount } from "./limits.ts";

/** The fixed jobs, and the turn of this commit. A commit always gets the same jobs. */
export function gateOf<J extends Job>(jobs: readonly J[], commit: string): J[] {
  const turn = turnsOf(jobs)[parseInt(commit.slice(0, 8), 16) % turnCount]!;
  return jobs.filter((job) => job.tier === "gate" || turn.includes(job));
}

/** Deals the jobs that take turns into groups of equal cost, so that a costly job runs as often as a cheap one. */
export function turnsOf<J extends Job>(jobs: readonly J[]): J[][] {
  const dealt = jobs.filter(({ tier }) => tier === "turn")
    .sort((a, b) => queueSeconds([b]) - queueSeconds([a]));
  const turns = Array.from({ length: turnCount }, (): J[] => []);
  for (const job of dealt) {
    turns.sort((a, b) => queueSeconds(a) - queueSeconds(b))[0]!.push(job);
  }
  return turns;
}

/** The time that these jobs take if no lane is idle. */
export function queueSeconds(jobs: readonly Job[]): number {
  return jobs.reduce((sum, job) => sum + job.seconds * job.lanes, 0) /
    laneCount;
}
