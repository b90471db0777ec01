/** What the processes of one run know of each other. */
import { Authority, type Issued } from "../../fixtures/net/authority.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import type { Shape } from "./shapes.ts";

export const sourceId = "orders-eu-west-1";
export const token = "conveyor_bench";

export interface Site {
  readonly folder: string;
  /** The port that the source pushes to. */
  readonly entry: number;
  /** The port of the subject's second listener. */
  readonly second: number;
  readonly service: number;
  readonly sinks: readonly [all: number, eu: number, us: number];
  readonly tls: (Issued & { readonly caFile: string }) | undefined;
}

/** A program between the source and the services. */
export interface Subject {
  readonly speaksOtlp: boolean;
  /** The name of the file that the measured process must run. */
  readonly executable: string;
  /** Writes its files into the site's folder, and returns the words that start it. */
  prepare(shape: Shape, site: Site): readonly string[];
}

export async function siteOf(shape: Shape, folder: string): Promise<Site> {
  return {
    folder,
    entry: freePort(),
    second: freePort(),
    service: freePort(),
    sinks: [freePort(), freePort(), freePort()],
    tls: shape.tls ? await certificatesIn(folder) : undefined,
  };
}

async function certificatesIn(folder: string): Promise<Site["tls"]> {
  const authority = await Authority.create(folder, "ca");
  return { caFile: authority.caFile, ...await authority.issue("bench") };
}

export function local(port: number): string {
  return `127.0.0.1:${port}`;
}

/** Writes a file, and returns its path. */
export function fileIn(site: Site, name: string, text: string): string {
  const path = `${site.folder}/${name}`;
  Deno.writeTextFileSync(path, text, { mode: 0o600 });
  return path;
}
