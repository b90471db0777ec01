/**
 * Knows the files that no grant covers: the state of routers, and the tokens and keys of this one.
 *
 * `./data/raft.kv` shows that `./data` is a data directory. So `./data/letters.kv` and `./data/backups/monday` are a
 * router's, and `./data/orders.csv` is a user's. That also holds for the directory of another router, or of `once`.
 */
import { join, sep } from "node:path";
import { processPermits } from "../../../base/permissions.ts";
import { thisSystem } from "../../../base/platform.ts";

/** The folders in a data directory. An operator can make each one a link to another disk. */
export const stateFolders: readonly string[] = [
  "aside",
  "backups",
  "buffer-marks",
  "buffers",
  "dedupe",
];

const stateFiles = [
  "(raft|letters)\\.(kv(\\.new)?(-wal|-shm|-journal)?|mark)",
  "(letters\\.)?lock",
  "letters\\.replayed",
  "recover\\.(order|answer)",
  "owner\\.token",
  "(problems|replays)\\.json",
  "copy|last-run|met|numbered|opened|released|replaced|served|writing",
];

/** These systems take a name in any case. */
const ignoresCase = thisSystem === "windows" || thisSystem === "macos";

/** A part of a path with one of these names, or with the name of its draft. */
const stateName = new RegExp(
  `(?<=[/\\\\])(${
    [...stateFolders, ...stateFiles].join("|")
  })(\\.new)?(?=$|[/\\\\])`,
  ignoresCase ? "gi" : "g",
);

/** All paths are absolute, and have no links. The test looks at each folder once, because a listing can have many files. */
export function routerFilesWith(
  privatePaths: readonly string[],
): (real: string) => boolean {
  const folders = new Map<string, boolean>();
  return (real) =>
    privatePaths.some((each) => isAtOrBelow(each, real)) ||
    real.matchAll(stateName).some(({ index }) =>
      folders.getOrInsertComputed(real.slice(0, index), isDataDirectory)
    );
}

function isAtOrBelow(top: string, path: string): boolean {
  const fold = (text: string) => ignoresCase ? text.toLowerCase() : text;
  return fold(path + sep).startsWith(fold(top + sep));
}

/** A router may always read its own data directory. */
function isDataDirectory(folder: string): boolean {
  const path = join(folder, "raft.kv");
  if (!processPermits.query({ name: "read", path })) return false;
  try {
    return Deno.statSync(path).isFile;
  } catch {
    return false;
  }
}
