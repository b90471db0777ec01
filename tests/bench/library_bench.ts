/**
 * `deno task bench library [--jobs A,B] [--runtimes deno,node] [--rounds N] [--scale X] [--other CHECKOUT]`: the CPU
 * time of a record in programs that use the library, beside the same programs with plain grpc-js and protobufjs.
 * `--other` adds the library of another checkout, and `--scale` multiplies the number of records. The subjects run
 * in turn, and each figure is a median. Exits with 1 if a job misses its bar.
 */
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { assert } from "@std/assert";
import { print } from "../../lib/base/platform.ts";
import { inFolder } from "../fixtures/process/in_folder.ts";
import { chosen } from "./chosen.ts";
import { type Job, jobs, measure, type Measured } from "./library/jobs.ts";
import { runtimes, type Subject } from "./library/runtimes.ts";
import { median } from "./load.ts";

const { values: flags } = parseArgs({
  options: {
    jobs: { type: "string" },
    runtimes: { type: "string" },
    rounds: { type: "string", default: "3" },
    scale: { type: "string", default: "1" },
    other: { type: "string" },
  },
});
const rounds = Number(flags.rounds), scale = Number(flags.scale);
assert(rounds > 0 && scale > 0, "--rounds and --scale must be above 0");
const chosenJobs = chosen(jobs, flags.jobs);

if (import.meta.main) {
  for (const [runtime, prepare] of chosen(runtimes, flags.runtimes)) {
    await inFolder(async (dir) => {
      const of = (checkout: string) =>
        prepare(resolve(checkout), Deno.makeTempDirSync({ dir }));
      const { plain, library } = await of(`${import.meta.dirname}/../..`);
      const subjects = new Map([["plain", plain], ["library", library]]);
      if (flags.other) {
        subjects.set("other", (await of(flags.other)).library);
      }
      printRow(`on ${runtime}`, ["records/s", "CPU µs", "to plain"], []);
      for (const [name, job] of chosenJobs) {
        const records = Math.ceil(job.records * scale);
        await compare(name, { ...job, records }, subjects, job.bars?.[runtime]);
      }
    });
  }
}

async function compare(
  name: string,
  job: Job,
  subjects: ReadonlyMap<string, Subject>,
  bar: number | undefined,
): Promise<void> {
  const all: Record<string, Measured[]> = {};
  for (let round = 0; round < rounds; round++) {
    for (const [label, subject] of subjects) {
      const run = await measure(job, subject, subjects.get("plain")!);
      (all[label] ??= []).push(run);
    }
  }
  for (const [label, runs] of Object.entries(all)) {
    const ratio = median(
      runs.map((run, at) => totalUs(run) / totalUs(all.plain![at]!)),
    );
    const notes = Object.keys(runs[0]!.cpuUs).map((part) =>
      `${part} ${median(runs.map(({ cpuUs }) => cpuUs[part]!)).toFixed(1)}`
    );
    if (label === "library" && bar) {
      const isMet = ratio <= bar;
      notes.push(`${isMet ? "meets" : "MISSES"} its bar of ${bar}`);
      if (!isMet) Deno.exitCode = 1;
    }
    printRow(`${name}, ${label}`, [
      median(runs.map(({ perSecond }) => perSecond)).toFixed(0),
      median(runs.map(totalUs)).toFixed(1),
      ratio.toFixed(2),
    ], notes);
  }
}

function totalUs({ cpuUs }: Measured): number {
  return Object.values(cpuUs).reduce((sum, us) => sum + us);
}

function printRow(head: string, cells: string[], notes: string[]): void {
  const figures = cells.map((cell) => cell.padStart(10)).join("");
  print("stdout", `${head.padEnd(24)}${figures}  ${notes.join(", ")}\n`);
}
