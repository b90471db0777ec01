/**
 * Splits test files into parts, each for one process. A file of the quick suite needs longer to load its
 * modules than to run its tests, so the files of a folder share one process and load them once.
 */
import { dirname } from "node:path";
import { suiteOf } from "./suites.ts";

/** The folders in which each file gets a process of its own. */
const apart = [
  // These files take seconds, so they are better run side by side.
  "tests/contract/",
  "tests/integration/",
  // These files patch the runtime.
  "tests/lib/net/runtime/",
];

/** A part has the subfolders of a folder at this depth, such as `tests/lib/metadata/raft`. */
const folderDepthMax = 4;

export interface Part {
  /** Its file or folder. */
  readonly name: string;
  readonly files: readonly string[];
}

/** Returns the longer parts first, as far as that is known, so that all cores are busy until the end. */
export function partsOf(files: readonly string[]): Part[] {
  const folders = Map.groupBy(
    files.filter((file) => !runsAlone(file)),
    (file) => dirname(file).split("/").slice(0, folderDepthMax).join("/"),
  );
  const alone = files.filter(runsAlone);
  const acceptance = alone.filter((file) => file.startsWith("tests/contract/"));
  return [
    ...[...new Set([...acceptance, ...alone])].map((file) => ({
      name: file,
      files: [file],
    })),
    ...Array.from(folders, ([name, files]) => ({ name, files }))
      .sort((a, b) => b.files.length - a.files.length),
  ];
}

function runsAlone(file: string): boolean {
  return suiteOf(file) !== "quick" ||
    apart.some((folder) => file.startsWith(folder)) ||
    // The garbage of other files would change what it measures.
    /\bDeno\.memoryUsage\(/.test(Deno.readTextFileSync(file));
}
