/** Decides how many jobs run side by side, and which job starts next. */
import { availableParallelism, totalmem } from "node:os";
import process from "node:process";
import type { Job } from "./job_list.ts";
import { aloneLanes, laneBytes, lanesPerCore } from "./limits.ts";

export const lanesVariable = "CONVEYOR_TEST_LANES";

export interface Machine {
  readonly cores: number;
  readonly memoryBytes: number;
  /** The value of `lanesVariable`, if it is set. */
  readonly wantedLanes?: string | undefined;
}

export function thisMachine(): Machine {
  return {
    cores: availableParallelism(),
    memoryBytes: Math.min(totalmem(), process.constrainedMemory() || Infinity),
    wantedLanes: Deno.env.get(lanesVariable),
  };
}

export function laneCountOf(
  { cores, memoryBytes, wantedLanes }: Machine,
): number {
  if (!wantedLanes) {
    const byMemory = Math.max(1, Math.floor(memoryBytes / laneBytes));
    return Math.min(Math.ceil(cores * lanesPerCore), byMemory);
  }
  if (/^[1-9]\d*$/.test(wantedLanes)) return Number(wantedLanes);
  throw new Error(
    `${lanesVariable} must be a whole number above 0, not "${wantedLanes}"`,
  );
}

/** How many times as long a job takes, because the variable has set more lanes than the cores can serve. */
export function slowdownOf(machine: Machine): number {
  const usual = Math.ceil(machine.cores * lanesPerCore);
  return Math.max(1, laneCountOf(machine) / usual);
}

/** The first waiting job that fits beside the running jobs. Each job fits if none is running. */
export function nextJob<J extends Job>(
  waiting: readonly J[],
  running: readonly J[],
  laneCount: number,
): J | undefined {
  const free = running.reduce(
    (free, job) => free - lanesOf(job, laneCount),
    laneCount,
  );
  return waiting.find((job) => lanesOf(job, laneCount) <= free);
}

/** The time that these jobs take if no lane is idle. */
export function queueSeconds(jobs: readonly Job[], laneCount: number): number {
  return jobs.reduce(
    (sum, job) => sum + job.seconds * lanesOf(job, laneCount) / laneCount,
    0,
  );
}

function lanesOf({ lanes }: Job, laneCount: number): number {
  return lanes >= aloneLanes ? laneCount : Math.min(lanes, laneCount);
}
