/** Finds the Parquet files of a template whose rows are still in hidden parts, as after a crash. */
import { textPattern } from "../../../records/pipeline/text_pattern.ts";
import { filledIn, hasPlaceholder } from "../../names/template.ts";

const parts = /^\.(.+)\.parts$/s;

/** Each path is spelled as the template would give it. */
export function pathsWithParts(template: string): readonly string[] {
  const names = filledIn(template, () => "{{}}").split("/");
  let paths: readonly (readonly string[])[] = [[]];
  for (const [n, name] of names.entries()) {
    const isFile = n === names.length - 1;
    const isMatch = textPattern(filledIn(name, () => "*"));
    paths = paths.flatMap((above) => {
      const found = !isFile && !hasPlaceholder(name)
        ? [name]
        : namesIn([...above, "."].join("/"))
          .flatMap((each) => isFile ? parts.exec(each)?.[1] ?? [] : each)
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
