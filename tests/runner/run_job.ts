/** Runs one job in its own process group, and measures it. No process of that group outlives the job or the runner. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { open } from "node:fs/promises";
import { stripVTControlCharacters } from "node:util";
import { thisSystem } from "../../lib/base/platform.ts";
import type { System } from "../../lib/base/systems.ts";
import { findProgram } from "../fixtures/servers/server_program.ts";
import { jobSecondsMax } from "./limits.ts";

/** This variable names a folder that all jobs of a run share, until the run ends. */
export const runFolderVariable = "CONVEYOR_TEST_RUN";

export interface Outcome {
  readonly seconds: number;
  readonly cpuSeconds: number;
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
  const note = killing ? killedNote(secondsMax) : "";
  await (killing ?? child.stdin.close());
  return {
    passed: success,
    output: stripVTControlCharacters(await Deno.readTextFile(log)) + note,
    seconds: (performance.now() - startMs) / 1_000,
    cpuSeconds: new TextDecoder().decode(stdout).matchAll(/(\d+)m([\d.]+)s/g)
      .reduce((sum, [, m, s]) => sum + 60 * Number(m) + Number(s), 0),
  };
}

export interface DenoRun {
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

/** The `bash` of Windows can be that of WSL, which has other paths and another Deno. */
export function hasBash(system: System = thisSystem): boolean {
  return system !== "windows" && findProgram("bash") !== undefined;
}

/** As `runJob`, without bash, until a run fails. It measures no CPU time, and its time limit ends only Deno itself. */
export async function runWithoutBash(
  runs: readonly DenoRun[],
  env: Readonly<Record<string, string>>,
  log: string,
  secondsMax: number = jobSecondsMax,
): Promise<Outcome> {
  const startMs = performance.now();
  await using file = await open(log, "w");
  // Windows spells this variable "Path", and a second spelling would lose against it.
  const { Path: _, ...inherited } = Deno.env.toObject();
  let passed = true, note = "";
  for (const run of runs) {
    const child = spawn(Deno.execPath(), run.args, {
      env: { ...inherited, ...env, ...run.env },
      stdio: ["ignore", file.fd, file.fd],
    });
    const timer = setTimeout(() => {
      note = killedNote(secondsMax);
      child.kill("SIGKILL");
    }, startMs + secondsMax * 1_000 - performance.now());
    const [code] = await once(child, "close").finally(() =>
      clearTimeout(timer)
    );
    passed = code === 0;
    if (!passed) break;
  }
  return {
    passed,
    output: stripVTControlCharacters(await Deno.readTextFile(log)) + note,
    seconds: (performance.now() - startMs) / 1_000,
    cpuSeconds: 0,
  };
}

function killedNote(secondsMax: number): string {
  return `\nThe job was killed after ${secondsMax} s`;
}

/** A text as one word of a command. */
export function quoted(word: string): string {
  return `'${word.replaceAll("'", "'\\''")}'`;
}
