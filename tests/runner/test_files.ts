/** Finds the test files of a job, and the command that runs them. */
import { globSync } from "node:fs";
import { thisSystem } from "../../lib/base/platform.ts";
import { withSlashes } from "../../lib/base/systems.ts";
import { matching } from "../../lib/pack/package_files.ts";
import type { Job } from "./job_list.ts";
import { type DenoRun, quoted } from "./run_job.ts";

/** Tests need no types. The job `types` checks each test that expects an error of the compiler. */
export const denoTest: readonly string[] = [
  "test",
  "-A",
  "--quiet",
  "--no-check",
];

export function allTestFiles(): string[] {
  return globSync("tests/**/*_test.ts").map((file) =>
    withSlashes(file, thisSystem)
  ).sort();
}

/** The job with the name of this file, or else of its nearest folder. */
export function jobOfFile(jobs: readonly Job[], file: string): Job | undefined {
  const path = file.replace(/^tests\/|_test\.ts$/g, "");
  return jobs.filter(({ name }) =>
    name.endsWith("/") ? path.startsWith(name) : path === name
  )
    .sort((a, b) => b.name.length - a.name.length)[0];
}

/** The tests of a feature or a connector: those in each folder with its name, and its runs of the acceptance suite. */
export function testsOfFeature(name: string): string[] {
  return allTestFiles().filter((file) =>
    file.includes(`/${name}/`) ||
    file.startsWith("tests/contract/") && file.endsWith(`/${name}_test.ts`)
  );
}

/** The tests of the export `./router`: its layers, and whole routers between gRPC services. They need no driver and no server. */
export function testsOfRouter(): string[] {
  const files = allTestFiles();
  return [
    /^tests\/lib\/router\/(?!hosting\/|once\/)/,
    /^tests\/lib\/core\//,
    /^tests\/lib\/base\/(?!offline\/)/,
    /^tests\/proto\//,
    /^tests\/raft\//,
    /^tests\/http2\//,
    /^tests\/handover\//,
    /^tests\/integration\/router\/router(_alone|_restart)?_test/,
  ].flatMap((pattern) => matching(files, pattern));
}

/** A job with its command. */
export type Runnable = Job & {
  readonly command: string;
  /** For a job of test files: what its command runs. */
  readonly runs?: readonly DenoRun[];
};

/** All jobs of the list. A job without a command gets one for its files. */
export function withCommands(jobs: readonly Job[]): Runnable[] {
  const files = Map.groupBy(allTestFiles(), (file) => jobOfFile(jobs, file));
  return jobs.map((job) => ({
    ...job,
    ...job.command === undefined
      ? commandFor(files.get(job) ?? [], [])
      : { command: job.command },
  }));
}

/** The jobs of these files, cut down to them. `args` go to `deno test`. */
export function jobsFor(
  jobs: readonly Job[],
  files: readonly string[],
  args: readonly string[],
): Runnable[] {
  const groups = Map.groupBy(files, (file) => jobOfFile(jobs, file));
  return Array.from(groups, ([job, files]) => {
    if (!job) throw new Error(`${files[0]} needs a job in tests/jobs.txt`);
    return { ...job, ...commandFor(files, args) };
  });
}

/**
 * For each word, the job with that name. Or else each job with the word in its name, and the other tests
 * of that feature, to which the jobs of their folders are cut down.
 */
export function jobsNamed(
  jobs: readonly Runnable[],
  words: readonly string[],
): Runnable[] {
  const names = jobs.map(({ name }) => name);
  const features = words.filter((word) => !names.includes(word));
  const whole = jobs.filter(({ name }) =>
    words.includes(name) || features.some((word) => name.includes(word))
  );
  const covered = new Set<Job | undefined>(whole);
  const others = [...new Set(features.flatMap(testsOfFeature))]
    .filter((file) => !covered.has(jobOfFile(jobs, file)));
  return [...whole, ...jobsFor(jobs, others, [])];
}

/** Most files need longer to load their modules than to run their tests, so they share one process. */
function commandFor(
  files: readonly string[],
  more: readonly string[],
): Pick<Runnable, "command" | "runs"> {
  const args = [...denoTest, "tests/runner/part.ts", ...more];
  const parts = Map.groupBy(files, (file) => needsProcess(file) && file);
  const lists = Array.from(parts.values(), (files) => files.join("\n"));
  return {
    command: lists.map((list) =>
      `TEST_FILES=${quoted(list)} deno ${args.map(quoted).join(" ")}`
    ).join(" && "),
    runs: lists.map((TEST_FILES) => ({ args, env: { TEST_FILES } })),
  };
}

function needsProcess(file: string): boolean {
  // These files patch the runtime.
  return file.startsWith("tests/lib/core/net/runtime/") ||
    // The garbage of other files would change what it measures.
    /\bDeno\.memoryUsage\(/.test(Deno.readTextFileSync(file));
}
