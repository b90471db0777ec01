/** Starts two routers, a sidecar, their operator, and an application on each runtime. All can be inspected. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { assertEquals } from "@std/assert";
import { build, type Plugin, stop } from "esbuild";
import { installClient } from "../../fixtures/package/installed_client.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import type { Site } from "./repeats.ts";

export interface Watched {
  readonly name: string;
  readonly pid: number;
  readonly inspectorPort: number;
  /** Runs each activity of a program once. A server has none of its own. */
  readonly repeat?: (n: number) => Promise<void>;
}

const permissions = [
  ...["read", "write", "env", "sys", "ffi", "run"].map((it) => `--allow-${it}`),
  "--allow-net=127.0.0.1,localhost,[::1]",
];

export async function startAll(
  folder: string,
  stack: AsyncDisposableStack,
): Promise<Watched[]> {
  const onNode = await applicationForNode(folder);
  const ports = [...freePorts(18)];
  const address = (): string => `127.0.0.1:${ports.pop()}`;

  const logs = new Map<string, readonly string[]>();
  const lastLines = (): string =>
    [...logs].flatMap(([name, lines]) =>
      lines.slice(-30).map((line) => `${name}: ${line}`)
    ).join("\n");

  async function server(
    name: string,
    script: string,
    args: string[],
    env = {},
  ): Promise<Watched> {
    const inspectorPort = ports.pop()!;
    const deno = [...permissions, `--inspect=127.0.0.1:${inspectorPort}`];
    const process = stack.use(new ServerProcess(args, { script, deno, env }));
    logs.set(name, process.lines);
    await process.url();
    return { name, pid: process.pid, inspectorPort };
  }

  async function program(
    name: string,
    [command, ...flags]: string[],
    script: string,
  ): Promise<Watched> {
    const inspectorPort = ports.pop()!;
    const inspect = `--inspect=127.0.0.1:${inspectorPort}`;
    const child = spawn(command!, [
      ...flags,
      inspect,
      script,
      JSON.stringify(site),
    ]);
    const closed = once(child, "close");
    stack.defer(async () => {
      child.kill("SIGKILL");
      await closed;
    });
    let log = "";
    child.stderr.on("data", (text) => log += text);
    const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
    const finished = async (n: number): Promise<void> =>
      assertEquals(
        (await lines.next()).value,
        `${n}`,
        `${name}: ${log}\n${lastLines()}`,
      );
    await finished(0);
    const repeat = (n: number): Promise<void> => {
      child.stdin.write(`${n}\n`);
      return finished(n);
    };
    return { name, pid: child.pid!, inspectorPort, repeat };
  }

  const nodes = [1, 2].map((id) => ({
    id,
    grpc: address(),
    raft: address(),
    http: address(),
    webhook: address(),
  }));
  const sidecarPort = ports.pop();
  const sidecarHttp = address();
  const site: Site = {
    folder,
    routers: [`http://${nodes[0]!.grpc}`, `http://${nodes[1]!.grpc}`],
    sidecar: `http://127.0.0.1:${sidecarPort}`,
    dashboard: `http://${nodes[0]!.http}`,
    sidecarMonitor: `http://${sidecarHttp}`,
    webhook: `http://${nodes[0]!.webhook}`,
    podSource: address(),
    podSink: address(),
  };
  const routers = nodes.map(({ id, grpc, raft, http, webhook }) =>
    server(`router ${id}`, "server.ts", [
      ...["--node-id", `${id}`, "--data-dir", `${folder}/router-${id}`],
      ...["--listen-addr", grpc, "--raft-addr", raft, "--http-addr", http],
      // A busy machine must cause no further election.
      ...["--election-timeout-ms", "5000"],
      // A router without its lease would stop its stages, and with them their Workers.
      ...["--lease-ms", "600000"],
      ...["--peers", nodes.map(({ id, raft }) => `${id}=${raft}`).join()],
    ], { WEBHOOK: webhook })
  );
  const local = [
    "pod-push=source",
    `pod-pull=source@http://${site.podSource}`,
    `pod-store=sink@http://${site.podSink}`,
  ];
  const sidecar = server("sidecar", "lib/cli/sidecar_main.ts", [
    ...["--sidecar-id", "pod", "--cluster-endpoint", site.routers.join()],
    ...["--listen-host", "127.0.0.1", "--pod-ip", "127.0.0.1"],
    ...["--grpc-port", `${sidecarPort}`, "--local-services", local.join()],
    ...["--http-addr", sidecarHttp, "--heartbeat-interval-secs", "1"],
  ]);
  const deno = [Deno.execPath(), "run", ...permissions];
  const servers = await Promise.all([...routers, sidecar]);
  const programs = await Promise.all([
    program("operator", deno, `${import.meta.dirname}/operator.ts`),
    program("Deno", deno, `${import.meta.dirname}/application.ts`),
    program("Node.js", ["node"], onNode),
  ]);
  return [...servers, ...programs];
}

/** Returns the path of the application as JavaScript, in a project that has the small package. */
async function applicationForNode(folder: string): Promise<string> {
  await installClient(folder);
  const outfile = `${folder}/project/application.mjs`;
  const installed: Plugin = {
    name: "installed package",
    setup: ({ onResolve }) =>
      onResolve(
        { filter: /client\/mod\.ts$/ },
        () => ({ path: "@conveyor/client", external: true }),
      ),
  };
  await build({
    entryPoints: [`${import.meta.dirname}/application.ts`],
    outfile,
    bundle: true,
    format: "esm",
    platform: "node",
    plugins: [installed],
  }).finally(stop);
  return outfile;
}
