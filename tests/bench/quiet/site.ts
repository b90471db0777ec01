/** The addresses, credentials and files that the processes of `bench quiet` share. */
import { fileURLToPath } from "node:url";
import type { ConnectOptions } from "@conveyor/grpc/clients";
import type { Role } from "../../../lib/core/net/access/roles.ts";
import { tokenOf } from "../../fixtures/net/role_tokens.ts";

/** The services and the producers get this as JSON. */
export interface Site {
  readonly folder: string;
  /** The URLs of the routers. */
  readonly routers: readonly string[];
  readonly sidecarPort: number;
  /** The address at which each router takes webhooks. */
  readonly webhooks: readonly string[];
  /** The services that only the sidecar knows. */
  readonly podSourcePort: number;
  readonly podSinkPort: number;
}

/** The time between two records of a source. */
export const recordEveryMs = 2_000;

export function tlsFile(name: string): string {
  const url = new URL(`../../fixtures/net/tls/${name}`, import.meta.url);
  return fileURLToPath(url);
}

export function connectAs(role: Role): ConnectOptions {
  return {
    tls: { caFile: tlsFile("ca.pem") },
    bearerToken: tokenOf(role),
    connectTimeoutMs: 120_000,
  };
}

/** The file in which the records of a pipeline end. */
export function targetOf({ folder }: Site, pipeline: string): string {
  return `${folder}/targets/${pipeline}.jsonl`;
}

/** The payload of a record. Each source counts `n` from 1. */
export interface Tick {
  readonly pipeline: string;
  readonly n: number;
}

export function store(site: Site, tick: Tick): void {
  const line = `${JSON.stringify(tick)}\n`;
  Deno.writeTextFileSync(targetOf(site, tick.pipeline), line, { append: true });
}
