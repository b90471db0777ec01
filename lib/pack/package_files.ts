/** The files of the package. Paths are relative to the checkout. */
import { posix, resolve } from "node:path";
import manifest from "../../deno.json" with { type: "json" };

/** The root folder of the checkout. */
export const checkout: string = resolve(import.meta.dirname!, "../..");

/** The installed command starts from this module, whose graph is much smaller than that of the export. */
export const program = "clients/ctl/conveyor.ts";

/** The exports of `@conveyor/client`. */
export const clientEntry = "lib/pack/client/mod.ts";

/** The source files that users get. Stand-ins for JSR packages and the READMEs of the folders are not among them. */
export function sourceFiles(): string[] {
  return ["mod.ts", "server.ts", "clients", "lib", "proto"].flatMap(filesAt)
    .filter((path) => !path.endsWith("/README.md"));
}

/** The files that users read. Their links lead to each other. */
export function documents(): string[] {
  return ["README.md", "CHANGELOG.md", "LICENSE", "docs"].flatMap(filesAt);
}

/** The file at `path`, or all files in that folder, unless they are excluded from publishing. */
export function filesAt(path: string): string[] {
  if (path === "lib/base/offline" || manifest.publish.exclude.includes(path)) {
    return [];
  }
  if (Deno.statSync(resolve(checkout, path)).isFile) return [path];
  return [...Deno.readDirSync(resolve(checkout, path))]
    .flatMap(({ name }) => filesAt(`${path}/${name}`)).sort();
}

/** The paths that match. It throws if none does, because a package would silently lack them after a move. */
export function matching(paths: readonly string[], pattern: RegExp): string[] {
  const found = paths.filter((path) => pattern.test(path));
  if (found.length > 0) return found;
  throw new Error(
    `Cannot find a module for ${pattern}: if its files have moved, correct the pattern`,
  );
}

export function readSource(path: string): string {
  return Deno.readTextFileSync(resolve(checkout, path));
}

/** Finds the relative path in the URL of a module. */
export const moduleUrl = /new URL\(\s*"(\.[^"]+\.ts)"/g;

/** The modules that Deno does not find by itself: entries of Workers, and drivers. */
export function lateModules(): string[] {
  return sourceFiles().flatMap((path) =>
    Array.from(
      readSource(path).matchAll(moduleUrl),
      ([, to]) => posix.join(path, "..", to!),
    )
  );
}

/** Writes a file and creates its folders. */
export function writeFile(path: string, content: string): void {
  Deno.mkdirSync(resolve(path, ".."), { recursive: true });
  Deno.writeTextFileSync(path, content);
}

/** Copies files of the checkout to the same paths in `folder`. */
export function copyFiles(paths: readonly string[], folder: string): void {
  for (const path of paths) {
    Deno.mkdirSync(resolve(folder, path, ".."), { recursive: true });
    Deno.copyFileSync(resolve(checkout, path), resolve(folder, path));
  }
}
