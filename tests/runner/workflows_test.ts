/** Checks that the workflows run each job of `tests/jobs.txt`. */
import { assert, assertEquals } from "@std/assert";
import { parse } from "yaml";
import { readSource } from "../../lib/pack/package_files.ts";
import { type Job, readJobs } from "./job_list.ts";
import { jobsOf, laneSeconds } from "./selection.ts";

const pathOf = (name: string) => `./.github/workflows/${name}.yaml`;
const workflow = (name: string) => parse(readSource(pathOf(name)));
const namesOf = (jobs: readonly Job[]) => jobs.map(({ name }) => name).sort();

Deno.test("the parts of a workflow together hold each job once, and take about the same time", () => {
  const { strategy, steps } = workflow("parts").jobs.part;
  assertEquals(
    steps.at(-1).run,
    ".ci/run ${{ inputs.run }} --part ${{ matrix.part }}/${{ strategy.job-total }}",
  );
  assertEquals(Object.keys(strategy.matrix), ["part"]);
  const numbers: number[] = strategy.matrix.part;
  const jobs = readJobs();
  const long = jobs.filter(({ tier }) => tier !== "quick");
  const wanted = { long, all: long.filter(({ tier }) => tier !== "long") };
  for (const run of ["all", "long"] as const) {
    const parts = numbers.map((part) =>
      jobsOf({ run, part, partCount: numbers.length }, jobs)
    );
    assertEquals(namesOf(parts.flat()), namesOf(wanted[run]));
    const seconds = parts.map(laneSeconds);
    assert(Math.max(...seconds) < 1.1 * Math.min(...seconds), `${seconds}`);
  }
});

Deno.test("a push to main runs all, a schedule runs long, and a release needs both", () => {
  const checks = workflow("checks"), long = workflow("long");
  const uses = pathOf("parts");
  assertEquals(checks.on.push, { branches: ["main"] });
  assertEquals(checks.jobs.all, { uses, with: { run: "all" } });
  assertEquals(long.on.schedule.length, 1);
  assertEquals(long.jobs.long, { uses, with: { run: "long" } });
  const { jobs } = workflow("release");
  for (const name of ["checks", "long"]) {
    assertEquals(jobs[name], { uses: pathOf(name) });
    assert(jobs.npm.needs.includes(name), name);
  }
});
