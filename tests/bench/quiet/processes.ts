/** The command lines of the processes of `bench quiet`. */
import { tokenOf, tokensFor } from "../../fixtures/net/role_tokens.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { type Site, tlsFile } from "./site.ts";

export interface Program {
  readonly name: string;
  readonly script: string;
  readonly args: readonly string[];
  /** The text in its log that shows that it has started. */
  readonly ready: string;
  readonly env?: Record<string, string>;
  readonly httpPort?: number;
  readonly dataDir?: string;
}

export interface Plan {
  readonly site: Site;
  readonly routers: readonly Program[];
  readonly sidecar: Program;
  readonly services: Program;
  readonly producers: Program;
}

/** Chooses the ports, and writes the tokens into `folder`. */
export function planIn(folder: string): Plan {
  const ports = [...freePorts(16)];
  const port = (): number => ports.pop()!;
  const nodes = [1, 2, 3].map((id) => ({
    id,
    grpc: `localhost:${port()}`,
    raft: `localhost:${port()}`,
  }));
  const site: Site = {
    folder,
    routers: nodes.map(({ grpc }) => `https://${grpc}`),
    sidecarPort: port(),
    webhooks: nodes.map(() => `127.0.0.1:${port()}`),
    podSourcePort: port(),
    podSinkPort: port(),
  };
  Deno.writeTextFileSync(`${folder}/tokens`, tokensFor());
  Deno.writeTextFileSync(`${folder}/node-token`, tokenOf("node"));
  const server = (name: string, script: string, flags: string[]): Program => {
    const httpPort = port();
    const args = [
      ...flags,
      ...["--http-addr", `127.0.0.1:${httpPort}`],
      ...["--tls-cert", tlsFile("server.pem")],
      ...["--tls-key", tlsFile("server.key"), "--tls-ca", tlsFile("ca.pem")],
      ...["--metrics-token", "optional"],
      ...["--tokens-file", `${folder}/tokens`],
      ...["--node-token-file", `${folder}/node-token`],
    ];
    return { name, script, args, httpPort, ready: "grpc=" };
  };
  const application = (name: string): Program => ({
    name,
    script: `tests/bench/quiet/${name}.ts`,
    args: [JSON.stringify(site)],
    ready: " ready",
  });
  const routers = nodes.map(({ id, grpc, raft }) => {
    const dataDir = `${folder}/router-${id}`;
    const program = server(`router-${id}`, "server.ts", [
      ...["--node-id", `${id}`, "--data-dir", dataDir],
      ...["--listen-addr", grpc, "--raft-addr", raft],
      ...["--peers", nodes.map(({ id, raft }) => `${id}=${raft}`).join()],
    ]);
    return { ...program, dataDir, env: { WEBHOOK: site.webhooks[id - 1]! } };
  });
  const local = [
    "pod-push=source",
    `pod-pull=source@http://127.0.0.1:${site.podSourcePort}`,
    `pod-store=sink@http://127.0.0.1:${site.podSinkPort}`,
  ];
  const sidecar = server("sidecar", "lib/cli/sidecar_main.ts", [
    ...["--sidecar-id", "pod", "--cluster-endpoint", site.routers.join()],
    ...["--listen-host", "localhost", "--pod-ip", "localhost"],
    ...["--grpc-port", `${site.sidecarPort}`, "--local-services", local.join()],
  ]);
  return {
    site,
    routers,
    sidecar,
    services: application("services"),
    producers: application("producers"),
  };
}
