/** A short load test with h2load of nghttp2: an independent client with many streams on few connections. */
import { Child } from "../fixtures/process/child.ts";
import type { SuiteReport } from "./suite_report.ts";
import { runTool } from "./tools.ts";

const requests = 50_000;

export async function runH2load(): Promise<SuiteReport> {
  await using server = new Child(new URL("./plain_server.ts", import.meta.url));
  const port = await server.line();
  const { text } = await runTool("h2load", [
    `--requests=${requests}`,
    ...["--clients=10", "--max-concurrent-streams=100"],
    `http://127.0.0.1:${port}/`,
  ]);
  const line = /^requests: .*/m.exec(text)?.[0] ?? text;
  const isWhole = line.includes(` ${requests} succeeded, 0 failed`);
  return {
    name: "h2load",
    tests: [{
      name: `${requests} requests`,
      fault: isWhole ? undefined : line,
    }],
  };
}
