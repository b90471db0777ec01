/** Finds the files or folders that the placeholders of a template have named. */
import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { textPattern } from "../../core/topology/text_pattern.ts";
import { filledIn, hasPlaceholder } from "../shared/placeholders/template.ts";

const parts = /^\.(.+)\.parts$/s;
/** A glob for `*.parquet` must not find the parts. */
export const partEnding = ".part";
/** Precedes the ending of a part if the file or another part has earlier rows. A stored part can lack it. */
export const laterMark = ".later";

/** The hidden folder with the rows that the Parquet file at `path` lacks so far. */
export function partsFolder(path: string): string {
  return join(dirname(path), `.${basename(path)}.parts`);
}

/** The Parquet files whose rows are still in hidden parts, as after a crash. */
export function pathsWithParts(template: string): readonly string[] {
  return namedPaths(template, (name) => parts.exec(name)?.[1]);
}

/** True if the Parquet file at `path` was deleted or moved while its later rows were still in parts. */
export function lacksFirstRows(path: string): boolean {
  const parts = namesIn(partsFolder(path))
    .filter((name) => name.endsWith(partEnding));
  return parts.length > 0 && !existsSync(path) &&
    parts.every((name) => name.endsWith(laterMark + partEnding));
}

/** Each path is spelled as the template would give it. `fileOf` gives the file that a name stands for. */
export function namedPaths(
  template: string,
  fileOf = (name: string): string | undefined => name,
): readonly string[] {
  const names = filledIn(template, () => "{{}}").split("/");
  let paths: readonly (readonly string[])[] = [[]];
  for (const [n, name] of names.entries()) {
    const isFile = n === names.length - 1;
    const isMatch = textPattern(filledIn(name, () => "*"));
    paths = paths.flatMap((above) => {
      const found = !isFile && !hasPlaceholder(name)
        ? [name]
        : namesIn([...above, "."].join("/"))
          .flatMap((each) => isFile ? fileOf(each) ?? [] : each)
          .filter(isMatch);
      return found.map((each) => [...above, each]);
    });
  }
  return paths.map((path) => path.join("/"));
}

/** A name that matches can also be a file, or a folder of another user. */
function namesIn(folder: string): string[] {
  try {
    return Array.from(Deno.readDirSync(folder), ({ name }) => name);
  } catch {
    return [];
  }
}
