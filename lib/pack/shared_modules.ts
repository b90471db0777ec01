/**
 * A program can load both npm packages. A record knows its changes and its digits through private fields, which
 * a second copy of the code cannot see. That copy would send the old payload. So the modules of records and of the
 * log export what their first copy in the process has declared:
 *
 *   export function settled() {}
 *
 * becomes
 *
 *   function settled() {}
 *   const { settled: settled$ } = firstCopy("HASH lib/core/records/plain_views.js", { settled });
 *   export { settled$ as settled };
 *
 * The hash covers all shared modules, so packages share either all of them or none.
 */
import { hash } from "node:crypto";
import { posix } from "node:path";
import { loadedBy } from "./module_graph.ts";
import { clientEntry, matching, readSource } from "./package_files.ts";

/** A package must compile this module too. */
export const firstCopyModule = "lib/pack/first_copy.ts";

/** These modules of the clients are shared, with all that they import. */
const roots = [/^lib\/core\/records\//, /^lib\/base\/log\.ts$/];
const listed = /^export \{ (\w+(?:, \w+)*),? \};/gm;
const declared =
  /^export (?=(?:class|const|var|(?:async )?function\*?) (\w+))/gm;

export function sharedModules(): string[] {
  const ofClients = loadedBy([clientEntry]);
  return loadedBy(roots.flatMap((root) => matching(ofClients, root)));
}

/** Rewrites the shared modules among the compiler's output. */
export function shareModules(files: Map<string, string>): void {
  const modules = sharedModules();
  const version = hash("sha1", modules.map(readSource).join(""));
  for (const module of modules) {
    const path = module.replace(/ts$/, "js");
    files.set(path, shared(path, files.get(path)!, version));
  }
}

function shared(path: string, text: string, version: string): string {
  const names = [...text.matchAll(declared), ...text.matchAll(listed)].flatMap((
    [, list],
  ) => list!.split(", "));
  const body = text.replace(declared, "").replace(listed, "");
  const [other] = /^export (?!\{\}).*/m.exec(body) ?? [];
  if (other) {
    throw new Error(
      `Cannot share "${other}" of ${path}: export a constant, a function or a class`,
    );
  }
  const link = posix.relative(
    posix.dirname(path),
    firstCopyModule.replace(/ts$/, "js"),
  );
  const fields = names.map((name) => `${name}: ${name}$`);
  const aliases = names.map((name) => `${name}$ as ${name}`);
  return `${body}import { firstCopy } from "${link}";
const { ${fields} } = firstCopy("${version} ${path}", { ${names} });
export { ${aliases} };
`;
}
