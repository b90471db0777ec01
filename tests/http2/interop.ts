/** The official interoperability tests of gRPC, between this package and the Go implementation. */
import { Child } from "../fixtures/process/child.ts";
import { freePort } from "../fixtures/process/free_ports.ts";
import { signalled } from "../fixtures/process/signalled.ts";
import { until } from "../fixtures/time/until.ts";
import { connectInterop, interopCases } from "./interop_client.ts";
import type { SuiteReport } from "./suite_report.ts";
import { tlsName, tlsPath } from "./tls_file.ts";
import { runTool } from "./tools.ts";

type Test = SuiteReport["tests"][number];

/** The Go client calls the server of this package. */
export async function serveGo(
  tools: string,
  tls: boolean,
): Promise<SuiteReport> {
  await using server = new Child(
    new URL("./interop_server.ts", import.meta.url),
    ...(tls ? ["tls"] : []),
  );
  const port = await server.line();
  const tests: Test[] = [];
  for (const name of Object.keys(interopCases)) {
    const { success, text } = await runTool(`${tools}/client`, [
      ...["-server_host=127.0.0.1", `-server_port=${port}`],
      `-test_case=${name}`,
      ...(tls
        ? [
          ...["-use_tls", "-use_test_ca", `-ca_file=${tlsPath("ca.pem")}`],
          `-server_host_override=${tlsName}`,
        ]
        : []),
    ]);
    const fault = text.trim().split("\n").at(-1) || "it ended without a word";
    tests.push({ name, fault: success ? undefined : fault });
  }
  return { name: `gRPC interop, server${tls ? ", TLS" : ""}`, tests };
}

/** The client of this package calls the Go server. */
export async function callGo(
  tools: string,
  tls: boolean,
): Promise<SuiteReport> {
  const port = freePort();
  const server = new Deno.Command(`${tools}/server`, {
    args: [
      `-port=${port}`,
      ...(tls
        ? [
          "-use_tls",
          `-tls_cert_file=${tlsPath("server.pem")}`,
          `-tls_key_file=${tlsPath("server.key")}`,
        ]
        : []),
    ],
    stdin: "null",
    stdout: "null",
    stderr: "null",
  }).spawn();
  try {
    await until(() => isListening(port));
    const name = `gRPC interop, client${tls ? ", TLS" : ""}`;
    return { name, tests: await callAll(port, tls) };
  } finally {
    signalled(server, "SIGKILL");
    await server.status;
  }
}

async function callAll(port: number, tls: boolean): Promise<Test[]> {
  const tests: Test[] = [];
  for (const [name, test] of Object.entries(interopCases)) {
    const client = await connectInterop(port, tls);
    try {
      await test(client);
      tests.push({ name, fault: undefined });
    } catch (error) {
      tests.push({ name, fault: String(error) });
    } finally {
      client.close();
    }
  }
  return tests;
}

async function isListening(port: number): Promise<boolean> {
  try {
    (await Deno.connect({ hostname: "127.0.0.1", port })).close();
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.ConnectionRefused) return false;
    throw error;
  }
}
