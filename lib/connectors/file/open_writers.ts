/**
 * Finds the processes that have a file open for writing. Linux lists them in `/proc`, which Deno opens
 * only with `--allow-all`. Other machines and containers are never in the list, and the processes of
 * other users only for root.
 */
import { basename } from "node:path";
import { systemClock } from "../../base/clock.ts";
import { processPermits } from "../../base/permissions.ts";
import { hasIdentity } from "./file_identity.ts";
import { type FoundFile, inTurns } from "./listing.ts";

export class OpenWriters {
  /** How long the search since the last `expire` took. Undefined if there was none. */
  searchMs: number | undefined;
  /** The descriptors that the last search found, by the names of their files. */
  #links = new Map<string, string[]>();

  /** Lets the next question search again. One search answers for all files. */
  expire(): void {
    this.searchMs = undefined;
  }

  /** The id of a process that has the file open for writing. */
  async writerOf(file: FoundFile): Promise<string | undefined> {
    const known = this.#knownWriterOf(file);
    if (known !== undefined || this.searchMs !== undefined) return known;
    const startMs = systemClock.monotonicMs();
    this.#links = await writeLinks();
    this.searchMs = systemClock.monotonicMs() - startMs;
    return this.#knownWriterOf(file);
  }

  /** The name comes first, because `stat` can hang on another program's file on a lost network disk. */
  #knownWriterOf({ id, real }: FoundFile): string | undefined {
    return this.#links.get(basename(real))?.find((link) =>
      attempt(() => writes(link) && hasIdentity(Deno.statSync(link), id))
    )?.split("/")[2];
  }
}

/** True if the router may look at the open files of each process in the list. */
export function seesWriters(): boolean {
  // The first process belongs to root, unless the router runs in a container.
  return processIds().length > 0 && namesIn("/proc/1/fd").length > 0;
}

async function writeLinks(): Promise<Map<string, string[]>> {
  const links = new Map<string, string[]>();
  for await (const link of inTurns(descriptors())) {
    const path = attempt(() => writes(link) && Deno.readLinkSync(link));
    if (!path || !path.startsWith("/")) continue;
    const name = basename(path);
    if (links.has(name)) links.get(name)!.push(link);
    else links.set(name, [link]);
  }
  return links;
}

function* descriptors(): Generator<string> {
  for (const id of processIds()) {
    for (const fd of namesIn(`/proc/${id}/fd`)) yield `/proc/${id}/fd/${fd}`;
  }
}

function processIds(): string[] {
  const mayList = Deno.build.os === "linux" &&
    processPermits.query({ name: "read", path: "/proc" });
  return mayList ? namesIn("/proc").filter((name) => /^\d+$/.test(name)) : [];
}

/** The link of a descriptor has the mode in which its file was opened. */
function writes(link: string): boolean {
  return (Deno.lstatSync(link).mode! & 0o200) !== 0;
}

function namesIn(folder: string): string[] {
  return attempt(() =>
    Array.from(Deno.readDirSync(folder), ({ name }) => name)
  ) ??
    [];
}

/** A process can end or close a file at any time, and can belong to another user. */
function attempt<T>(look: () => T): T | undefined {
  try {
    return look();
  } catch {
    return undefined;
  }
}
