/** Writes the list that shows the drivers and Workers to Deno and JSR. `deno task options` runs it. */
import { posix, resolve } from "node:path";
import { checkout, lateModules, writeFile } from "./package_files.ts";

export const lateList = "lib/cli/late_modules.ts";

export function lateListText(): string {
  const imports = [...new Set(lateModules())].sort().map((path) =>
    posix.relative(posix.dirname(lateList), path).replace(/^(?!\.)/, "./")
  ).map((path) => `  import("${path}"),\n`);
  return `/**
 * The modules that the package imports by a URL. \`deno cache\`, \`deno compile\` and JSR follow only literal
 * imports, so the exports with connectors name this file. Nothing runs it. \`deno task options\` writes it.
 */
// deno-fmt-ignore
void (() => [
${imports.join("")}]);
`;
}

if (import.meta.main) writeFile(resolve(checkout, lateList), lateListText());
