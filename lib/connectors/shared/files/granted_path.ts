/** Decides whether a path stays inside the folders of `--connector-dirs`, and off the router's own files, with all its links followed. */
import { isAbsolute, relative, sep } from "node:path";
import { realPath } from "../../../base/real_path.ts";
import type { StageContext } from "../contract/contract.ts";
import { routerFilesWith } from "./router_files.ts";

/** A path leads to something that a connector must not open. */
export class WrongPath extends Error {}

export function isInside(folder: string, path: string): boolean {
  const way = relative(realPath(folder), realPath(path));
  return way.split(sep)[0] !== ".." && !isAbsolute(way);
}

/** The paths that a stage may use. */
export type PathLimits = Pick<StageContext, "dirs" | "privatePaths">;

export const routerFileReason =
  "it holds a router's state, tokens or keys; use another path";

/** Gives a test for paths without links. Make a new one for each use, because a renewed key can lie elsewhere. */
export function routerFileTest(
  { privatePaths = [] }: Pick<PathLimits, "privatePaths">,
): (real: string) => boolean {
  return routerFilesWith(privatePaths.map((each) => realPath(each)));
}

/** A missing path holds no existing one. Most private paths are missing, and to resolve one costs two exceptions. */
function thatCanHold(
  real: string,
  paths: readonly string[],
): readonly string[] {
  // The module adds 2 MiB to a Worker, and many that import this file open no path.
  const { existsSync } = process.getBuiltinModule("node:fs");
  try {
    return existsSync(real) ? paths.filter((each) => existsSync(each)) : paths;
  } catch {
    // Deno's permissions can forbid the test.
    return paths;
  }
}

/** What can lead out of the folders although the options of a stage stay inside. */
export type Way = "link" | "reference";

/** Returns the path to open. Links can appear at any time, so a driver asks before each use. */
export function grantedPath(
  path: string,
  limits: PathLimits,
  way: Way = "link",
): string {
  const { dirs, privatePaths = [] } = limits;
  const real = realPath(path);
  // `quote` would cut a long path, whose end names the folder.
  const whole = JSON.stringify(real);
  if (routerFileTest({ privatePaths: thatCanHold(real, privatePaths) })(real)) {
    throw new WrongPath(`connectors may not use ${whole}: ${routerFileReason}`);
  }
  if (dirs === undefined) return path;
  if (dirs.some((folder) => isInside(folder, real))) return real;
  throw new WrongPath(
    `a ${way} leads to ${whole}, which connectors may not use; ` +
      `remove the ${way}, or add the folder to --connector-dirs`,
  );
}
