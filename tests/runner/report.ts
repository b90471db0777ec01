/** What a run of jobs prints. */
import type { Outcome } from "./run_job.ts";

export interface Result extends Outcome {
  readonly name: string;
  readonly seed: number;
}

export const noTestRan = "No test has run: each was skipped or filtered out";

/** True if the job has ended well without running a test. */
export function isSkipped(outcome: Outcome): boolean {
  return outcome.passed && testsOf(outcome).passed === 0;
}

export function resultLine(result: Result): string {
  const { name, passed, seconds, cpuSeconds } = result;
  const { ignored } = testsOf(result);
  const column = (value: number) => value.toFixed().padStart(4);
  const verdict = isSkipped(result) ? "NONE" : passed ? "ok" : "FAILED";
  return `${verdict.padEnd(7)}${column(seconds)} s ${
    column(cpuSeconds)
  } s CPU  ${name}${ignored > 0 ? ` (${ignored} skipped)` : ""}`;
}

export function repeatCommand(
  { name, seed }: Pick<Result, "name" | "seed">,
): string {
  return `.ci/run ${name} --seed ${seed}`;
}

/** Each failure comes again, because a log of CI may keep only its end. The last line counts the tests. */
export function summaryOf(results: readonly Result[], seconds: number): string {
  const failures = results.filter(({ passed }) => !passed);
  const counts = results.map(testsOf);
  const sum = (key: keyof Counts) =>
    counts.reduce((sum, it) => sum + it[key], 0);
  const ignored = sum("ignored") > 0 ? `, ${sum("ignored")} ignored` : "";
  return [
    ...results.flatMap(skippedIn).map((name) => `Skipped: ${name}`),
    ...failures.flatMap((result) => [
      `\nFailed: ${result.name}`,
      ...errorsIn(result.output),
      `To repeat it: ${repeatCommand(result)}`,
    ]),
    ...results.filter(isSkipped).map(({ name }) => `${name}: ${noTestRan}`),
    `\n${results.length} jobs took ${Math.round(seconds)} s`,
    `${sum("passed")} passed, ${sum("failed")} failed${ignored}`,
  ].join("\n");
}

/** The names of the tests that `deno test`, or another run of jobs, has skipped. */
function skippedIn({ output }: Outcome): string[] {
  const names = output.match(/^\S.*(?= \.\.\. ignored )|(?<=^Skipped: ).*/gm);
  return [...new Set(names)];
}

type Counts = Record<"passed" | "failed" | "ignored", number>;

/** The last line of `deno test`, or of another run of jobs. */
const totals =
  /^(?:(?:ok|FAILED) \| )?(\d+) passed.*? (\d+) failed(?:.* (\d+) ignored)?/gm;

/** A job that is a program counts as one test. */
function testsOf({ output, passed }: Outcome): Counts {
  const all = [...output.matchAll(totals)];
  // Another run has counted the lines that it has passed on.
  const lines = /^\d/.test(all.at(-1)?.[0] ?? "") ? all.slice(-1) : all;
  const sum = (at: number) =>
    lines.reduce((sum, line) => sum + Number(line[at] ?? 0), 0);
  return {
    passed: lines.length > 0 ? sum(1) : Number(passed),
    failed: sum(2) || Number(!passed),
    ignored: sum(3),
  };
}

/** The first lines of the errors of `deno test`, or else the last lines of the output. */
function errorsIn(output: string): string[] {
  const [, errors] = output.split(/^ ERRORS $/m);
  const lines = (errors ?? output).split("\n").filter((line) => line !== "");
  return (errors ? lines.slice(0, 12) : lines.slice(-12))
    .map((line) => `  ${line.slice(0, 200)}`);
}
