/** Decides whether a path stays inside the folders of `--connector-dirs`, with all its links followed. */
import {
  basename,
  dirname,
  isAbsolute,
  join,
  relative,
  resolve,
  sep,
} from "node:path";
import type { StageContext } from "../contract.ts";
import { linksInPathMax } from "./limits.ts";

/** A path leads to something that a connector must not open. */
export class WrongPath extends Error {}

export function isInside(folder: string, path: string): boolean {
  const way = relative(realPath(folder), realPath(path));
  return way.split(sep)[0] !== ".." && !isAbsolute(way);
}

/** Returns the path to open. Links can appear at any time, so a driver asks before each use. */
export function grantedPath(
  path: string,
  { dirs }: Pick<StageContext, "dirs">,
): string {
  if (dirs === undefined) return path;
  const real = realPath(path);
  if (dirs.some((folder) => isInside(folder, real))) return real;
  // `quote` would cut a long path, whose end names the folder.
  const whole = JSON.stringify(real);
  throw new WrongPath(
    `a link leads to ${whole}, which connectors may not use; ` +
      "remove the link, or add the folder to --connector-dirs",
  );
}

/** Also follows a link whose target does not exist, because a sink would create the target. */
export function realPath(
  path: string,
  links = { left: linksInPathMax },
): string {
  try {
    return Deno.realPathSync(path);
  } catch {
    const parent = dirname(path);
    if (parent === path) return resolve(path);
    const folder = realPath(parent, links);
    const found = join(folder, basename(path));
    const target = links.left > 0 ? targetOf(found) : undefined;
    if (target === undefined) return found;
    links.left--;
    // `join` would drop a ".." before the link in front of it is followed.
    return realPath(isAbsolute(target) ? target : folder + sep + target, links);
  }
}

function targetOf(path: string): string | undefined {
  try {
    return Deno.readLinkSync(path);
  } catch {
    return undefined;
  }
}
