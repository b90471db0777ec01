/** Follows the imports of source files. */
import { posix } from "node:path";
import { readSource } from "./package_files.ts";

/** Finds the relative path in an import, an export or `import()`. */
const imported =
  /(?:^import |^(?:im|ex)port (?!type )[^;"]* from |import\(\s*)"(\..*?\.ts)"/gm;

/** These modules, and all modules of the checkout that they can load, sorted. An import of types loads nothing. */
export function loadedBy(modules: readonly string[]): string[] {
  const loaded = new Set(modules);
  for (const path of loaded) {
    for (const [, to] of readSource(path).matchAll(imported)) {
      loaded.add(posix.join(path, "..", to!));
    }
  }
  return [...loaded].sort();
}
