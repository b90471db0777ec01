/**
 * Compiles the sources to the JavaScript and the types of the npm package. `deno pack` is not used:
 * it leaves out the modules of Workers.
 */
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { posix, relative, resolve, sep } from "node:path";
import { arch, platform } from "node:process";
import * as ts from "typescript/async";
import manifest from "../../deno.json" with { type: "json" };
import { checkout, program } from "./package_files.ts";

/** npm does not have the JSR packages, so their stand-ins are compiled in. */
export const standIns: ReadonlyMap<string, string> = new Map([
  ["@std/cli", "lib/base/offline/std_cli/parse_args.ts"],
  ["@std/log", "lib/base/offline/std_log/mod.ts"],
]);

const exported = Object.values(manifest.exports).map(posix.normalize);

/** `deno check` checks the types, so the compiler only writes. */
const options: ts.RawCompilerOptions = {
  ...manifest.compilerOptions,
  target: ts.ScriptTarget.ESNext,
  module: ts.ModuleKind.ESNext,
  moduleResolution: ts.ModuleResolutionKind.Bundler,
  lib: ["lib.esnext.d.ts"],
  types: [],
  resolveJsonModule: false,
  verbatimModuleSyntax: true,
  declaration: true,
  noCheck: true,
};

/** Starts the compiler's process. TypeScript cannot find that program in Deno's cache, and its `sync` API fails in Deno. */
export function startCompiler(): ts.API {
  const path = createRequire(import.meta.resolve("typescript"))
    .resolve(`@typescript/typescript-${platform}-${arch}/package.json`);
  const name = platform === "win32" ? "tsc.exe" : "tsc";
  return new ts.API({ tsserverPath: resolve(path, "../lib", name) });
}

/** The `.js` and `.d.ts` files of these modules and of their imports, by path. */
export async function compile(
  modules: readonly string[],
): Promise<Map<string, string>> {
  const files = new Map([
    ["manifest.js", `export default ${JSON.stringify(manifest)};\n`],
  ]);
  const roots = [...modules, ...standIns.values()].map((path) =>
    resolve(checkout, path)
  );
  await using compiler = startCompiler();
  const sources = await compiler.createProgram(roots, options);
  const { diagnostics, outputFiles } = await sources.emitToString();
  if (diagnostics.length > 0) {
    throw new Error(ts.formatDiagnostics(diagnostics, compiler));
  }
  for (const [file, { text }] of outputFiles) {
    const path = relative(checkout, file).replaceAll(sep, "/");
    files.set(path, headOf(path) + relinked(path, text));
  }
  return files;
}

/** The first line of the program, and of the types of an export. */
function headOf(path: string): string {
  const source = path.replace(/\.(js|d\.ts)$/, ".ts");
  if (path.endsWith(".js")) {
    return source === program ? "#!/usr/bin/env node\n" : "";
  }
  return exported.includes(source) || source.startsWith("clients/ctl/")
    ? '/// <reference lib="esnext.disposable" />\n'
    : "";
}

/** Points imports and URLs at the compiled files. */
function relinked(path: string, text: string): string {
  const link = (to: string): string =>
    `"./${posix.relative(posix.dirname(path), to).replace(/\.ts$/, ".js")}"`
      .replace("./../", "../");
  return text
    .replace(/"[./]+deno\.json" with \{ type: "json" \}/g, link("manifest.js"))
    .replace(
      /(?<=from )"(@std\/\w+)"/g,
      (all, name) => standIns.has(name) ? link(standIns.get(name)!) : all,
    )
    .replace(/"(\.\.?\/[\w./]+\.ts)"/g, (all, to) => {
      const module = posix.join(path, "..", to);
      return existsSync(resolve(checkout, module)) ? link(module) : all;
    });
}
