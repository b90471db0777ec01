/**
 * The keys that an `s3` source may read. `path` has the matcher of the `file` source.
 *
 *   options             lists      sales/a.csv   sales/old/a.csv   sales.csv
 *   path: sales/*.csv   sales/     yes           no                no
 *   path: sales         sales/     yes           yes               no
 *   prefix: sales       sales      yes           yes               yes
 */
import { pathTest } from "../file/path_pattern.ts";

export interface KeySelection {
  /** The start and the end that the user has written out. */
  readonly prefix: string;
  readonly suffix: string;
  /** Set if only the bucket can tell whether this is an object or a folder. */
  readonly name?: string;
  /** Gets a key that the listing has found. */
  fits(key: string): boolean;
}

export function selectionOf(
  { path, prefix, suffix }: {
    readonly path: string | undefined;
    readonly prefix: string;
    readonly suffix: string;
  },
): KeySelection {
  if (path === undefined) {
    return { prefix, suffix, fits: (key) => key.endsWith(suffix) };
  }
  if (path.includes("*")) {
    const texts = path.split("*"), matches = pathTest(path);
    const fits = (key: string) => key.endsWith(suffix) && matches(key);
    return { prefix: texts[0]!, suffix: suffix || texts.at(-1)!, fits };
  }
  const folder = path.replace(/[^/]$/, "$&/"), isBelow = pathTest(folder);
  return {
    prefix: /\.[a-z]\w*$/i.test(path) ? path : folder,
    suffix,
    ...folder !== path && { name: path },
    fits: (key) => key === path || key.endsWith(suffix) && isBelow(key),
  };
}
