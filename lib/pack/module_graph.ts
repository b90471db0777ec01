/** Follows the imports of source files. */
import { posix } from "node:path";
import ts from "typescript";
import { readSource } from "./package_files.ts";

/** These modules, and all modules of the checkout that they can load, sorted. An import of types loads nothing. */
export function loadedBy(modules: readonly string[]): string[] {
  const loaded = new Set(modules);
  for (const path of loaded) {
    const code = readSource(path).replace(/^(im|ex)port type \{[^;]*;/gm, "");
    for (const { fileName } of ts.preProcessFile(code).importedFiles) {
      if (/^\..*\.ts$/.test(fileName)) {
        loaded.add(posix.join(path, "..", fileName));
      }
    }
  }
  return [...loaded].sort();
}
