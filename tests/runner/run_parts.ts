// deno-lint-ignore-file no-console -- it reports on the console
/**
 * Runs parts side by side, because tests that wait leave a core free. `--parallel` is not used: it runs
 * files as threads of one process, and signals would reach all of them.
 */
import { stripVTControlCharacters } from "node:util";

/** One process of `deno test`. */
export interface Run {
  /** What it tests, for the list of failures. */
  readonly name: string;
  readonly args: readonly string[];
  readonly env?: Record<string, string>;
}

interface Outcome {
  readonly name: string;
  readonly code: number;
  /** Its standard output, without colours. */
  readonly output: string;
}

/** Prints the output of each run, the slowest files and the totals. Returns the exit code. */
export async function runAll(
  runs: readonly Run[],
  atOnce: number,
): Promise<number> {
  const startMs = performance.now();
  const waiting = runs.values();
  const outcomes: Outcome[] = [];
  await Promise.all(Array.from({ length: atOnce }, async () => {
    for (const one of waiting) outcomes.push(await run(one));
  }));

  const output = outcomes.map(({ output }) => output).join("\n");
  console.log("The slowest files:");
  for (const [file, seconds] of slowestIn(output).slice(0, 15)) {
    console.log(`${seconds.toFixed().padStart(5)} s ${file}`);
  }
  for (const { name, output } of outcomes.filter(({ code }) => code !== 0)) {
    console.log([`Failed: ${name}`, ...errorsIn(output)].join("\n"));
  }

  let passed = 0, failed = 0;
  for (const { output } of outcomes) {
    const [, ok = 0, bad = 0] =
      [...output.matchAll(/^(?:ok|FAILED) \| (\d+) passed.*\| (\d+) failed/gm)]
        .at(-1) ?? [];
    passed += Number(ok);
    failed += Number(bad);
  }
  const code = Math.max(...outcomes.map(({ code }) => code));
  const seconds = Math.round((performance.now() - startMs) / 1_000);
  console.log(
    `${
      code === 0 ? "ok" : "FAILED"
    } | ${passed} passed | ${failed} failed (${seconds}s)`,
  );
  return code;
}

async function run({ name, args, env = {} }: Run): Promise<Outcome> {
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: [...args],
    env,
    stdin: "null",
  }).output();
  show(stdout, Deno.stdout);
  show(stderr, Deno.stderr);
  return {
    name,
    code,
    output: stripVTControlCharacters(new TextDecoder().decode(stdout)),
  };
}

/** The first lines of a run's errors. They are printed again, because a log of CI may keep only its end. */
function errorsIn(output: string): string[] {
  const [, errors = ""] = output.split(/^ ERRORS $/m);
  return errors.split("\n").filter((line) => line !== "").slice(0, 12)
    .map((line) => `  ${line.slice(0, 200)}`);
}

/** Adds up the seconds that `deno test` has printed for the tests of each file. */
function slowestIn(output: string): [string, number][] {
  const times = new Map<string, number>();
  const lines = output.matchAll(
    /^(tests\/\S+): .* (?:ok|FAILED) \((?:(\d+)m)?(\d+)(m?s)\)$/gm,
  );
  for (const [, file, minutes = 0, count, unit] of lines) {
    const seconds = 60 * Number(minutes) +
      Number(count) / (unit === "ms" ? 1_000 : 1);
    times.set(file!, (times.get(file!) ?? 0) + seconds);
  }
  return [...times].sort(([, a], [, b]) => b - a);
}

/** Writes without a pause, so that the output of two parts cannot mix. */
function show(bytes: Uint8Array, to: typeof Deno.stdout): void {
  for (let at = 0; at < bytes.length;) at += to.writeSync(bytes.subarray(at));
}
