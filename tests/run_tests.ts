// deno-lint-ignore-file no-console -- it reports on the console
/**
 * Runs `deno task test [WHAT] [ARGS]`. WHAT is one of these, and ARGS go to `deno test`:
 *
 * - nothing for the quick suite, `--long`, `--connectors` or `--extra` for another suite
 * - the name of a connector, whose servers are installed first
 * - folders below `tests/`, which run in the same parts as in their suite
 * - files, which `deno test` gets as they are
 *
 * Types are not checked here, because every part would check them again. `deno task static` checks
 * them once, including the examples.
 */
import { statSync } from "node:fs";
import { join } from "node:path";
import { neededServers } from "./runner/needed_servers.ts";
import { partsOf } from "./runner/parts.ts";
import { runDeno } from "./runner/run_deno.ts";
import { type Run, runAll } from "./runner/run_parts.ts";
import {
  type Suite,
  suiteOf,
  testsIn,
  testsOfConnector,
} from "./runner/suites.ts";

const denoTest = ["test", "-A", "--quiet", "--no-check"];

/** A slow file runs a whole cluster, and some of them check how long it takes to recover. */
const partsAtOnce: Record<Suite, number> = {
  quick: 6,
  connectors: 3,
  long: 2,
  extra: 2,
};

/** The examples in comments and in the manual. */
const examples: Run = {
  name: "the examples",
  args: [...denoTest, "--doc", "--ignore=tests"],
};

const filesOf = (suite: Suite): string[] =>
  testsIn("tests").filter((file) => suiteOf(file) === suite);

const isTestFolder = (path: string): boolean =>
  /^(\.\/)?tests\b/.test(path) &&
  statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

function runFiles(
  files: readonly string[],
  args: readonly string[],
  ...others: readonly Run[]
): Promise<number> {
  const runs = partsOf(files).map(({ name, files }) => ({
    name,
    args: [...denoTest, "tests/runner/part.ts", ...args],
    env: { TEST_FILES: files.join("\n") },
  }));
  const atOnce = Math.min(...files.map((file) => partsAtOnce[suiteOf(file)]));
  return runAll([...others, ...runs], atOnce);
}

async function runConnector(
  name: string,
  args: readonly string[],
): Promise<number> {
  const files = testsOfConnector(name);
  for (const script of neededServers(...files)) {
    console.log(`Running ${script}`);
    const { code } = await new Deno.Command(script).spawn().status;
    if (code !== 0) return code;
  }
  return await runFiles(files, args);
}

function run(args: readonly string[]): Promise<number> {
  const [what, ...rest] = args;
  if (what === undefined) return runFiles(filesOf("quick"), [], examples);
  if (what === "--long") return runFiles(filesOf("long"), rest);
  if (what === "--connectors") return runFiles(filesOf("connectors"), rest);
  if (what === "--extra") return runFiles(filesOf("extra"), rest);
  if (testsOfConnector(what).length > 0) return runConnector(what, rest);

  const flagsAt = args.findIndex((arg) => arg.startsWith("-"));
  const paths = flagsAt < 0 ? args : args.slice(0, flagsAt);
  const files = paths.every(isTestFolder)
    ? paths.flatMap((path) => testsIn(join(path).replace(/\/$/, "")))
    : [];
  return files.length > 0
    ? runFiles(files, args.slice(paths.length))
    : runDeno([...denoTest, "--doc", ...args]);
}

Deno.exit(await run(Deno.args));
