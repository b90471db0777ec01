// deno-lint-ignore-file no-console -- it reports on the console
/**
 * Runs `deno task wire:suites`: h2spec, gRPC's interoperability tests with Go in both directions, plain and
 * with TLS, and a short load test with h2load. They test the HTTP/2 under grpc-js. The exit code is 1 if a
 * test fails that is not in expected_failures.ts.
 *
 * `--tools FOLDER` keeps the Go programs for the next run.
 */
import { parseArgs } from "@std/cli";
import { expectedFailures } from "./expected_failures.ts";
import { runH2load } from "./h2load.ts";
import { runClientSpec, runServerSpec } from "./h2spec.ts";
import { callGo, serveGo } from "./interop.ts";
import type { SuiteReport } from "./suite_report.ts";
import { isInstalled, makeGoTools } from "./tools.ts";

const flags: Record<string, unknown> = parseArgs(Deno.args, {
  string: ["tools"],
});

/** Prints the results of a suite. Returns the number of unexpected failures. */
function show({ name, tests }: SuiteReport): number {
  const failed = tests.filter(({ fault }) => fault !== undefined);
  console.log(`${name}: ${tests.length - failed.length} of ${tests.length}`);
  for (const { name: test, fault } of failed) {
    console.log(
      test in expectedFailures
        ? `  expected: ${test}: ${expectedFailures[test]}`
        : `  FAILED: ${test}: ${fault}`,
    );
  }
  return failed.filter(({ name: test }) => !(test in expectedFailures)).length;
}

async function runAll(): Promise<number> {
  let faults = 0;
  if (isInstalled("h2load")) faults += show(await runH2load());
  else console.log("Not run: h2load, which is not installed");
  if (!isInstalled("go")) {
    console.log("Not run: h2spec and gRPC interop, since Go is not installed");
    return faults;
  }
  const kept = flags.tools as string | undefined;
  const tools = kept ?? await Deno.makeTempDir();
  try {
    await makeGoTools(tools);
    faults += show(await runServerSpec(tools));
    faults += show(await runClientSpec(tools));
    for (const tls of [false, true]) {
      faults += show(await serveGo(tools, tls));
      faults += show(await callGo(tools, tls));
    }
  } finally {
    if (kept === undefined) await Deno.remove(tools, { recursive: true });
  }
  return faults;
}

Deno.exit(await runAll() === 0 ? 0 : 1);
