/**
 * Keeps a copy of the replicated state that a router gives up, in `aside/NUMBER/` of its data directory.
 * A copy gets its number only when it is complete, and has a note until its losses are reported.
 */
import { log } from "../../base/log.ts";
import { holdDirectory } from "../../core/cluster/store/held_directory.ts";
import { openKvFile, usable } from "../../core/cluster/store/kv_file.ts";
import { emptyStore } from "../../core/cluster/store/open_store.ts";
import { privateFolderMode } from "../../core/cluster/store/private_files.ts";
import {
  readFile,
  replaceFile,
} from "../../core/cluster/store/replace_file.ts";
import { storeFile } from "../../core/cluster/store/store_file.ts";

/** States that a data directory keeps aside. The oldest one is deleted first. */
const asidesMax = 3;

export interface Aside {
  readonly folder: string;
  /** True if the router has seen that its history differs. Otherwise it was only shut out. */
  readonly hasForked: boolean;
}

const noteName = "unreported", forkedNote = "forked\n";

/** Puts the state aside, and empties the store. The node keeps its id and its dead letters. */
export async function giveUpHistory(directory: string): Promise<void> {
  {
    using _held = await holdDirectory(directory);
    await putAside(directory, true);
  }
  const where = storeFile(directory), kv = await openKvFile(where);
  await usable(where.place, async () => {
    // The other history may have given the same ids to other directories.
    await remove(`${directory}/met`);
    await emptyStore(kv);
  }).finally(() => kv.close());
}

/** Copies the closed store of a directory that the caller holds. */
export function putAside(directory: string, hasForked = false): Promise<void> {
  const { file, place } = storeFile(directory);
  const root = `${directory}/aside`, draft = `${root}/new`;
  return usable(place, async () => {
    await remove(draft);
    await Deno.mkdir(draft, { recursive: true, mode: privateFolderMode });
    for (const name of [file, `${file}-wal`]) {
      await copy(`${directory}/${name}`, `${draft}/${name}`).catch(
        unlessMissing,
      );
    }
    replaceFile(`${draft}/${noteName}`, hasForked ? forkedNote : "");
    const numbers = await numbersIn(root);
    const folder = `${root}/${(numbers.at(-1) ?? 0) + 1}`;
    await Deno.rename(draft, folder);
    for (const old of numbers.slice(0, 1 - asidesMax)) {
      await remove(`${root}/${old}`);
    }
    log.info("Put the state of this node aside", { folder });
  });
}

/** The copies whose losses are not reported yet, oldest first. */
export async function unreported(directory: string): Promise<Aside[]> {
  const root = `${directory}/aside`, asides: Aside[] = [];
  for (const number of await numbersIn(root)) {
    const folder = `${root}/${number}`;
    const note = await readFile(`${folder}/${noteName}`);
    if (note === undefined) continue;
    asides.push({ folder, hasForked: note === forkedNote });
  }
  return asides;
}

export function noteReported({ folder }: Aside): Promise<void> {
  return remove(`${folder}/${noteName}`);
}

async function numbersIn(root: string): Promise<number[]> {
  const entries = await Array.fromAsync(Deno.readDir(root)).catch(
    unlessMissing,
  );
  return (entries ?? []).map(({ name }) => Number(name))
    .filter(Number.isSafeInteger).sort((a, b) => a - b);
}

async function copy(from: string, to: string): Promise<void> {
  await Deno.copyFile(from, to);
  using file = await Deno.open(to, { write: true });
  await file.sync();
}

function remove(path: string): Promise<void> {
  return Deno.remove(path, { recursive: true }).catch(unlessMissing);
}

function unlessMissing(error: unknown): undefined {
  if (!(error instanceof Deno.errors.NotFound)) throw error;
}
