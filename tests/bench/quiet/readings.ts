/** Reads what a running process holds. */
import { readdirSync, statSync } from "node:fs";
import type { ServerProcess } from "../../fixtures/process/server_process.ts";
import { anonymousOf, cpuMsOf, openFilesOf, rssOf } from "../process_usage.ts";
import type { Inspector } from "./inspector.ts";
import type { Program } from "./processes.ts";

export interface Running extends Program {
  readonly process: ServerProcess;
  readonly inspector: Inspector | undefined;
}

export type Values = Record<string, number>;

const mib = 2 ** 20;
const snapshotTimeoutMs = 180_000;
const v8 = 'process.getBuiltinModule("node:v8")';
/** Tells native memory that is in use from memory that glibc has not returned. */
const mallocInfo = `{
  const result = { struct: Array(10).fill("usize") };
  const glibc = Deno.dlopen("libc.so.6", { mallinfo2: { parameters: [], result } });
  const info = Array.from(new BigUint64Array(glibc.symbols.mallinfo2().buffer), Number);
  glibc.close();
  ({ mapped: info[4], used: info[7], free: info[8] });
}`;

export function systemValues({ process: { pid }, dataDir }: Running): Values {
  const threads = readdirSync(`/proc/${pid}/task`);
  // A Worker starts the process of a source function.
  const children = threads.flatMap((id) =>
    Deno.readTextFileSync(`/proc/${pid}/task/${id}/children`).match(/\d+/g) ??
      []
  ).map(Number);
  return {
    "rss MiB": rssOf(pid) / mib,
    "anonymous MiB": anonymousOf(pid) / mib,
    files: openFilesOf(pid),
    threads: threads.length,
    "cpu s": cpuMsOf(pid) / 1_000,
    ...dataDir && {
      "disk MiB": bytesIn(dataDir) / mib,
      functions: children.length,
      "functions MiB": children.reduce((sum, id) => sum + anonymousOf(id), 0) /
        mib,
    },
  };
}

/** The heap includes garbage, because a forced collection would change the process. */
export async function heapValues(
  inspector: Inspector,
  thread: string,
): Promise<Values> {
  const { heapUsed, heapTotal, external } = await inspector
    .evaluate<Deno.MemoryUsage>(thread, "Deno.memoryUsage()");
  return {
    [`heap used MiB (${thread})`]: heapUsed / mib,
    [`heap total MiB (${thread})`]: heapTotal / mib,
    [`external MiB (${thread})`]: external / mib,
  };
}

export async function scrape(port: number): Promise<string> {
  const signal = AbortSignal.timeout(20_000);
  const response = await fetch(`http://127.0.0.1:${port}/metrics`, { signal });
  const text = await response.text();
  if (!response.ok) throw new Error(`status ${response.status}: ${text}`);
  return text;
}

/** Saves the kernel's, glibc's and the process's own figures, in files that begin with `prefix`. */
export async function saveDetails(
  { process, inspector, httpPort }: Running,
  prefix: string,
): Promise<void> {
  const smaps = Deno.readTextFileSync(`/proc/${process.pid}/smaps`);
  Deno.writeTextFileSync(`${prefix}.smaps`, smaps);
  if (httpPort) {
    Deno.writeTextFileSync(`${prefix}.metrics`, await scrape(httpPort));
  }
  if (!inspector) return;
  const malloc = await inspector.evaluate("main", mallocInfo);
  Deno.writeTextFileSync(`${prefix}.malloc.json`, JSON.stringify(malloc));
}

export async function saveSpaces(
  inspector: Inspector,
  thread: string,
  prefix: string,
): Promise<void> {
  const code =
    `({ heap: ${v8}.getHeapStatistics(), spaces: ${v8}.getHeapSpaceStatistics() })`;
  const text = JSON.stringify(await inspector.evaluate(thread, code));
  Deno.writeTextFileSync(`${prefix}.${thread}.spaces.json`, text);
}

export async function saveSnapshot(
  inspector: Inspector,
  thread: string,
  prefix: string,
): Promise<void> {
  const path = JSON.stringify(`${prefix}.${thread}.heapsnapshot`);
  const code = `${v8}.writeHeapSnapshot(${path})`;
  await inspector.evaluate(thread, code, snapshotTimeoutMs);
}

function bytesIn(folder: string): number {
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .map((name) => statSync(`${folder}/${name}`, { throwIfNoEntry: false }))
    .reduce((sum, file) => sum + (file?.size ?? 0), 0);
}
