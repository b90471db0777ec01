/**
 * Starts this program again under Deno. npm starts every program with Node.js, but a router needs
 * Deno, and all commands start sooner with it.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, realpathSync } from "node:fs";
import { constants } from "node:os";
import process from "node:process";
import manifest from "../../../deno.json" with { type: "json" };
import { exitCodes } from "../../base/exit_codes.ts";
import { print, systemCodeOf, thisSystem } from "../../base/platform.ts";
import { denoAdvice } from "../../base/systems.ts";
import { launcherVariable } from "./launcher_watch.ts";
import { v8Arguments } from "./v8_flags.ts";
import { packagedDeno } from "../../pipelines/files/packaged_deno.ts";

const isWindows = process.platform === "win32";
/** What a shell writes for `<(…)`. Node.js would close such a descriptor, unless it is passed on. */
const descriptorPath = /^\/(?:dev|proc\/self)\/fd\/(\d+)$/;

/** Deno uses the packages that npm installed, and ignores its own files in the current folder. */
const denoFlags = [
  "--allow-all",
  ...manifest.unstable.map((name) => `--unstable-${name}`),
  "--no-config",
  "--no-lock",
  "--node-modules-dir=manual",
];

/** Runs the command line of this process under Deno. Resolves with the exit code. */
export async function runInDeno(
  program: string = process.argv[1]!,
): Promise<number> {
  const words = process.argv.slice(2);
  const flags = [...denoFlags, ...v8Arguments(process.env.DENO_V8_FLAGS)];
  const args = ["run", ...flags, realpathSync(program), ...words];
  const packaged = packagedDeno();
  const pipes = words.flatMap((word) => descriptorPath.exec(word)?.[1] ?? [])
    .map(Number).filter((fd) => fd > 2 && existsSync(`/dev/fd/${fd}`));
  // Deno would ask its makers for a newer version, and advise an upgrade that npm's copy cannot make.
  process.env.DENO_NO_UPDATE_CHECK ??= "1";
  // The process becomes Deno, so no launcher stays.
  if (packaged && !isWindows && pipes.length === 0) {
    process.execve?.(packaged, [packaged, ...args], process.env);
  }
  try {
    return await runChild(packaged ?? "deno", args, pipes);
  } catch (error) {
    if (systemCodeOf(error) !== "ENOENT") throw error;
    print(
      "stderr",
      `Cannot start: this command needs Deno, which is not on the PATH; ${
        denoAdvice(thisSystem)
      }\n`,
    );
    return exitCodes.configuration;
  }
}

/** True if `runInDeno` would find Deno. */
export function hasDeno(): boolean {
  return packagedDeno() !== undefined ||
    spawnSync("deno", ["--version"]).status === 0;
}

async function runChild(
  deno: string,
  args: readonly string[],
  pipes: readonly number[],
): Promise<number> {
  const stdio = Array.from(
    { length: Math.max(2, ...pipes) + 1 },
    (_, fd) => fd <= 2 || pipes.includes(fd) ? fd : "ignore" as const,
  );
  const child = spawn(deno, args, {
    stdio,
    env: { ...process.env, [launcherVariable]: `${process.pid}` },
    // In this process group, the child would get Ctrl-C twice and skip its drain.
    detached: !isWindows,
  });
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    // Windows sends Ctrl-C to all processes of a console, and has no other signals.
    process.on(signal, () => isWindows || child.kill(signal));
  }
  await once(child, "exit");
  return child.exitCode ?? 128 + constants.signals[child.signalCode!];
}
