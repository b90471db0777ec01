/** Runs h2spec against the HTTP/2 under grpc-js: https://github.com/summerwind/h2spec */
import { fileURLToPath } from "node:url";
import { Child } from "../fixtures/process/child.ts";
import { freePort } from "../fixtures/process/free_ports.ts";
import type { SuiteReport } from "./suite_report.ts";
import { runTool } from "./tools.ts";

type Test = SuiteReport["tests"][number];

/** Runs the server tests, without the strict ones, which check only recommendations. */
export async function runServerSpec(tools: string): Promise<SuiteReport> {
  // Many tests need a stream that has no answer yet.
  const answerMs = "100";
  await using server = new Child(
    new URL("./plain_server.ts", import.meta.url),
    answerMs,
  );
  const { text } = await runTool(`${tools}/h2spec`, [
    ...["--host", "127.0.0.1", "--port", await server.line()],
  ], { timeoutMs: 10 * 60_000 });
  return { name: "h2spec, server", tests: testsIn(text) };
}

/**
 * Runs the client tests. h2spec opens one server per test, on consecutive ports, and a new process calls
 * each.
 */
export async function runClientSpec(tools: string): Promise<SuiteReport> {
  const client = fileURLToPath(new URL("./plain_client.ts", import.meta.url));
  const { text } = await runTool(`${tools}/h2specd`, [
    ...["--host", "127.0.0.1", "--from-port", String(freePort())],
    // h2spec gives each test 3 s, which includes the start of the process.
    ...["--timeout", "1"],
    ...["--exec", `${Deno.execPath()} run -A --no-check ${client}`],
  ], { timeoutMs: 10 * 60_000 });
  return { name: "h2spec, client", tests: testsIn(text) };
}

/** Parses the tests, by section and title, from the output of h2spec. */
function testsIn(text: string): Test[] {
  const tests: { name: string; fault: string | undefined }[] = [];
  const summary = /^(\d+) tests, /m.exec(text);
  let section = "";
  for (
    const line of text.split(/^Failures:|^Finished in/m)[0]!.split(
      /\s*[\r\n]\s*/,
    )
  ) {
    const [, found] = /^([\d.]+)\. /.exec(line) ?? [];
    if (found !== undefined) section = found;
    const [, mark, title] = /^([✔×]) \d+: (.*)/.exec(line) ?? [];
    if (title !== undefined) {
      const fault = mark === "×" ? "it failed" : undefined;
      tests.push({ name: `${section} ${title}`, fault });
    }
    const [, actual] = /^(?:Actual|Error): (.*)/.exec(line) ?? [];
    if (actual !== undefined) tests.at(-1)!.fault = actual;
  }
  if (tests.length !== Number(summary?.[1])) {
    throw new Error(`h2spec has not run all tests: ${text.slice(-2_000)}`);
  }
  return tests;
}
