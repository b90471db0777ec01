// deno-lint-ignore-file no-console -- it reports on the console
/**
 * Runs the tests for `deno task test`. Without arguments, that is the quick suite. Its parts run at
 * the same time, because tests that wait for processes leave a core free. `--long` runs the tests
 * that take longer than a developer waits: whole clusters, and every example in the manual. Other
 * arguments go to `deno test`.
 *
 * `--parallel` is not used, because it runs files in one process, and signals would reach all of
 * them. Types are not checked here, because every part would check them again. `deno task static`
 * checks them once, including the examples.
 */

const deno = ["test", "-A", "--quiet", "--doc", "--no-check"];
const withProcesses = "tests/integration";

/** Files of `withProcesses` that only the long suite runs. */
const long: ReadonlySet<string> = new Set([
  "certificates",
  "cluster_removal",
  "compile",
  "control_kills",
  "ctl_cluster",
  "dashboard",
  "dead_letters",
  "demo",
  "flow_kills",
  "function_pipeline",
  "function_sandbox",
  "grow",
  "killed_server",
  "met_stray",
  "mutated_calls",
  "npm_package",
  "pull_cluster",
  "pull_kills",
  "raft_process",
  "readme",
  "router_backup",
  "router_cluster",
  "sidecar_kills",
  "sidecar_moves",
  "tls_cluster",
  "token_cluster",
  "trace",
  "whole_records",
].map((name) => `${name}_test.ts`));

interface Outcome {
  readonly code: number;
  readonly passed: number;
  readonly failed: number;
}

/** The test files in a folder, including its subfolders. */
function testsIn(folder: string): readonly string[] {
  return Array.from(Deno.readDirSync(folder)).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (entry.isDirectory) return testsIn(path);
    return path.endsWith("_test.ts") ? [path] : [];
  }).sort();
}

/** Splits files into parts that take about the same time. */
function partsOf(count: number, files: readonly string[]): readonly string[][] {
  return Array.from(
    { length: count },
    (_, part) => files.filter((_, at) => at % count === part),
  );
}

/** Runs one part. Its output is printed at the end, and the last line contains its counts. */
async function part(args: readonly string[]): Promise<Outcome> {
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: [...deno, "--preload", "./tests/fixtures/time_limit.ts", ...args],
    stdin: "null",
  }).output();
  await shown(stdout, Deno.stdout);
  await shown(stderr, Deno.stderr);
  const said = new TextDecoder().decode(stdout);
  // deno-lint-ignore no-control-regex -- colours
  const plain = said.replace(/\x1b\[[\d;]*m/g, "");
  const [, passed, failed] =
    [...plain.matchAll(/^(?:ok|FAILED) \| (\d+) passed.*\| (\d+) failed/gm)]
      .at(-1) ?? [];
  return { code, passed: Number(passed ?? 0), failed: Number(failed ?? 0) };
}

async function shown(
  bytes: Uint8Array<ArrayBuffer>,
  { writable }: { readonly writable: WritableStream<Uint8Array> },
): Promise<void> {
  await new Blob([bytes]).stream().pipeTo(writable, { preventClose: true });
}

async function all(isLong: boolean): Promise<number> {
  const startMs = performance.now();
  const parts = await Promise.all([
    ...partsOf(
      2,
      testsIn(withProcesses).filter((file) =>
        long.has(file.slice(withProcesses.length + 1)) === isLong
      ),
    ),
    ...isLong ? [] : [
      ...partsOf(3, testsIn("tests/lib")),
      [`--ignore=${withProcesses},tests/lib,tests/connectors`],
    ],
  ].map(part));
  const sum = (of: (outcome: Outcome) => number): number =>
    parts.reduce((total, outcome) => total + of(outcome), 0);
  const code = Math.max(...parts.map((outcome) => outcome.code));
  const seconds = Math.round((performance.now() - startMs) / 1_000);
  console.log(
    `${code === 0 ? "ok" : "FAILED"} | ${sum((one) => one.passed)} passed | ${
      sum((one) => one.failed)
    } failed (${seconds}s)`,
  );
  return code;
}

const [first] = Deno.args;
Deno.exit(
  first === undefined || first === "--long"
    ? await all(first === "--long")
    : (await new Deno.Command(Deno.execPath(), {
      args: [...deno, ...Deno.args],
    }).spawn().status).code,
);
