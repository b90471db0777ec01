/** Runs one job in its own process group, and measures it. No process of that group outlives the job or the runner. */
import { stripVTControlCharacters } from "node:util";
import type { Cost } from "./job_list.ts";
import { jobSecondsMax } from "./limits.ts";

/** This variable names a folder that all jobs of a run share, until the run ends. */
export const runFolderVariable = "CONVEYOR_TEST_RUN";

export interface Outcome extends Cost {
  readonly passed: boolean;
  /** Standard output and standard error, without colours. */
  readonly output: string;
}

/** Standard input ends when the runner closes it or dies. `times` prints the CPU time of all children. */
const supervisor = `
  { read -r; kill -KILL 0; } <&0 >/dev/null &
  bash -c "$1" </dev/null >"$2" 2>&1
  code=$?
  LC_ALL=C times
  exit $code`;

/** `log` is the path of a file for the output. */
export async function runJob(
  command: string,
  env: Readonly<Record<string, string>>,
  log: string,
  secondsMax: number = jobSecondsMax,
): Promise<Outcome> {
  const startMs = performance.now();
  await Deno.writeTextFile(log, "");
  const child = new Deno.Command("bash", {
    args: ["-c", supervisor, "job", command, log],
    env,
    detached: true,
    stdin: "piped",
    stdout: "piped",
    stderr: "null",
  }).spawn();
  let killing: Promise<void> | undefined;
  const timer = setTimeout(
    () => killing = child.stdin.close(),
    secondsMax * 1_000,
  );
  const { success, stdout } = await child.output();
  clearTimeout(timer);
  const note = killing ? `\nThe job was killed after ${secondsMax} s` : "";
  await (killing ?? child.stdin.close());
  return {
    passed: success,
    output: stripVTControlCharacters(await Deno.readTextFile(log)) + note,
    seconds: (performance.now() - startMs) / 1_000,
    cpuSeconds: new TextDecoder().decode(stdout).matchAll(/(\d+)m([\d.]+)s/g)
      .reduce((sum, [, m, s]) => sum + 60 * Number(m) + Number(s), 0),
  };
}

/** A text as one word of a command. */
export function quoted(word: string): string {
  return `'${word.replaceAll("'", "'\\''")}'`;
}
