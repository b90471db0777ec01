/**
 * `deno task bench growth [--jobs A,B] [--size 1] [--seconds 20]` measures what many producers, dead letters, pods
 * and pipelines cost. Each job runs on the release a257a774 and then on this checkout, and each bar limits their ratio.
 * `--size` multiplies all counts. A smaller router has mostly fixed costs, so the bars count only from size 1 on.
 */
import { parseArgs } from "node:util";
import { fileURLToPath } from "node:url";
import { print } from "../../lib/base/platform.ts";
import { packageOf } from "../fixtures/releases/released_source.ts";
import { chosen } from "./chosen.ts";
import { type Figure, type Job, jobs } from "./growth/jobs.ts";
import { Site } from "./growth/site.ts";

const { values } = parseArgs({
  options: {
    jobs: { type: "string" },
    size: { type: "string", default: "1" },
    seconds: { type: "string", default: "20" },
  },
});
const size = numberOf("size", 0.02);
const seconds = numberOf("seconds", 5);
const checkout = fileURLToPath(new URL("../../", import.meta.url));

function numberOf(name: "size" | "seconds", least: number): number {
  const value = Number(values[name]);
  if (value >= least && value < Infinity) return value;
  throw new Error(
    `--${name} must be a number from ${least} on, found "${values[name]}"`,
  );
}

async function measure(
  job: Job,
  count: number,
  folder: string,
): Promise<readonly Figure[]> {
  await using site = await Site.start(folder, seconds);
  return await job.run(site, count);
}

for (const [name, job] of chosen(jobs, values.jobs)) {
  const count = Math.round(job.count * size);
  const released = await measure(job, count, await packageOf("a257a774"));
  const present = await measure(job, count, checkout);
  for (const [at, { what, value, bar }] of present.entries()) {
    const before = released[at]!.value;
    const isMissed = size >= 1 && value > bar * before;
    if (isMissed) Deno.exitCode = 1;
    print(
      "stdout",
      `${count} ${name}, ${what}: ${value.toFixed(1)} beside ${
        before.toFixed(1)
      }, ` +
        `x ${(value / before).toFixed(2)} (bar ${bar})${
          isMissed ? ", MISSED" : ""
        }\n`,
    );
  }
}
