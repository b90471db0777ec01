/** The path of a file without links. The file need not exist. */
import { basename, dirname, isAbsolute, join, resolve, sep } from "node:path";

/** Links that are followed in one path. With more, the system refuses the path too. */
const linksInPathMax = 64;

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
