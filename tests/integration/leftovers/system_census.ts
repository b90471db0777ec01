/** Reads from `/proc` what a process holds outside of its heaps. */
import { readdirSync } from "node:fs";
import type { Census } from "./census.ts";

/** The open files and sockets of a process, and its child processes. */
export function systemCensus(pid: number): Census {
  const census = new Map<string, string>();
  const each = (folder: string, read: (path: string) => void): void => {
    for (const name of readdirSync(`/proc/${pid}/${folder}`)) {
      try {
        read(`/proc/${pid}/${folder}/${name}`);
      } catch (error) {
        if (!(error instanceof Deno.errors.NotFound)) throw error;
      }
    }
  };
  each("fd", (path) => {
    const target = Deno.readLinkSync(path);
    const kind = /^(\/dev\/\w+|\w+)/.exec(target)?.[0] ?? "file";
    census.set(`${path} ${target}`, `open ${kind}`);
  });
  each("task", (path) => {
    const children = Deno.readTextFileSync(`${path}/children`).match(/\d+/g);
    for (const child of children ?? []) census.set(child, "child process");
  });
  return census;
}

export function workersOf(pid: number): number {
  return readdirSync(`/proc/${pid}/task`).filter((id) => {
    try {
      return Deno.readTextFileSync(`/proc/${pid}/task/${id}/comm`).startsWith(
        "worker-",
      );
    } catch {
      return false; // The thread has ended.
    }
  }).length;
}
