// deno-lint-ignore-file no-console -- it reports on the console
/**
 * Runs one of three suites: the quick one without arguments, `--long` or `--connectors`. Each test
 * file is in exactly one of them. The parts of a suite run at the same time, because tests that wait
 * for processes leave a core free. Other arguments go to `deno test`.
 *
 * `--parallel` is not used, because it runs files in one process, and signals would reach all of
 * them. Types are not checked here, because every part would check them again. `deno task static`
 * checks them once, including the examples.
 */

const deno = ["test", "-A", "--quiet", "--doc", "--no-check"];

/** The folders whose tests need the servers of `.ci/servers`. */
const withServers = ["tests/contract/connectors", "tests/connectors"];

/** The files that are too slow for the quick suite. Each run prints its slowest files. */
const long: readonly string[] = [
  "integration/certificates",
  "integration/cluster_removal",
  "integration/compile",
  "integration/control_kills",
  "integration/conveyor",
  "integration/ctl_cluster",
  "integration/ctl_process",
  "integration/dashboard",
  "integration/dead_letters",
  "integration/demo",
  "integration/deploy_folder",
  "integration/flow_kills",
  "integration/function_pipeline",
  "integration/function_sandbox",
  "integration/grow",
  "integration/killed_server",
  "integration/manual",
  "integration/met_stray",
  "integration/mutated_calls",
  "integration/npm_package",
  "integration/once",
  "integration/pending_sink",
  "integration/proxies",
  "integration/pull_cluster",
  "integration/pull_kills",
  "integration/raft_process",
  "integration/readme",
  "integration/references",
  "integration/replay_from_source",
  "integration/router_backup",
  "integration/router_cluster",
  "integration/server_process",
  "integration/sidecar_kills",
  "integration/sidecar_moves",
  "integration/sidecar_process",
  "integration/silent_connections",
  "integration/single_fields",
  "integration/stalled_reader",
  "integration/tls_cluster",
  "integration/token_cluster",
  "integration/trace",
  "integration/whole_records",
  "lib/metadata/consensus/grpc_transport_process",
  "lib/metadata/store/kv_process",
  "lib/records/dead_letters/letters_process",
  "releases/programs",
].map((name) => `tests/${name}_test.ts`);

interface Suite {
  /** The arguments of `deno test` for each process. */
  readonly parts: readonly (readonly string[])[];
  /** The number of parts that run at the same time. */
  readonly atOnce: number;
}

function suiteOf(flag: string | undefined): Suite | undefined {
  if (flag === "--long") {
    return { parts: long.map((file) => [file]), atOnce: 2 };
  }
  if (flag === "--connectors") {
    return {
      parts: withServers.flatMap(testsIn).map((file) => [file]),
      atOnce: 2,
    };
  }
  if (flag !== undefined) return undefined;
  const quickIn = (folder: string): string[] =>
    testsIn(folder).filter((file) => !long.includes(file));
  const parts = [
    ...partsOf(2, quickIn("tests/integration")),
    ...partsOf(3, quickIn("tests/lib")),
    // This part also finds the examples in comments and in the manual.
    [`--ignore=${["tests/integration", "tests/lib", ...withServers, ...long]}`],
  ];
  return { parts, atOnce: parts.length };
}

interface Outcome {
  readonly code: number;
  readonly passed: number;
  readonly failed: number;
  readonly times: readonly FileTime[];
}

interface FileTime {
  readonly file: string;
  readonly seconds: number;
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
    args: [
      ...deno,
      "--preload",
      "./tests/fixtures/time/time_limit.ts",
      ...args,
    ],
    stdin: "null",
  }).output();
  show(stdout, Deno.stdout);
  show(stderr, Deno.stderr);
  const said = new TextDecoder().decode(stdout);
  // deno-lint-ignore no-control-regex -- colours
  const plain = said.replace(/\x1b\[[\d;]*m/g, "");
  const [, passed, failed] =
    [...plain.matchAll(/^(?:ok|FAILED) \| (\d+) passed.*\| (\d+) failed/gm)]
      .at(-1) ?? [];
  return {
    code,
    passed: Number(passed ?? 0),
    failed: Number(failed ?? 0),
    times: timesIn(plain),
  };
}

/** Adds up the times that `deno test` has printed for the tests of each file. */
function timesIn(output: string): FileTime[] {
  return output.split(/^running \d+ tests? from /m).slice(1).map((text) => ({
    file: text.slice(0, text.indexOf("\n")),
    seconds: text.matchAll(
      /^(?:\S.*)? (?:ok|FAILED) \((?:(\d+)m)?(\d+)(m?s)\)$/gm,
    ).reduce(
      (sum, [, minutes = 0, count, unit]) =>
        sum + 60 * Number(minutes) +
        Number(count) / (unit === "ms" ? 1_000 : 1),
      0,
    ),
  }));
}

/** Writes without a pause, so that the output of two parts cannot mix. */
function show(bytes: Uint8Array, to: typeof Deno.stdout): void {
  for (let at = 0; at < bytes.length;) at += to.writeSync(bytes.subarray(at));
}

async function all(suite: Suite): Promise<number> {
  const startMs = performance.now();
  const waiting = suite.parts.values();
  const parts: Outcome[] = [];
  await Promise.all(Array.from({ length: suite.atOnce }, async () => {
    for (const args of waiting) parts.push(await part(args));
  }));
  const slowest = parts.flatMap(({ times }) => times).sort((a, b) =>
    b.seconds - a.seconds
  ).slice(0, 15);
  console.log("The slowest files:");
  for (const { file, seconds } of slowest) {
    console.log(`${seconds.toFixed().padStart(5)} s ${file}`);
  }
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

const suite = suiteOf(Deno.args[0]);
Deno.exit(
  suite ? await all(suite) : (await new Deno.Command(Deno.execPath(), {
    args: [...deno, ...Deno.args],
  }).spawn().status).code,
);
