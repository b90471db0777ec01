/**
 * Compiles the sources to the JavaScript and the types of the npm package. `deno pack` is not used:
 * it keeps `using`, which Node.js 20 cannot read, and leaves out the modules of Workers.
 */
import { existsSync } from "node:fs";
import { posix, relative, resolve, sep } from "node:path";
import ts from "typescript";
import manifest from "../../deno.json" with { type: "json" };
import { checkout, program } from "./package_files.ts";

/** npm does not have the JSR packages, so their stand-ins are compiled in. */
export const standIns: ReadonlyMap<string, string> = new Map([
  ["@std/cli", "lib/offline/std_cli/parse_args.ts"],
  ["@std/log", "lib/offline/std_log/mod.ts"],
]);

/** The parts of core-js with standard functions that Deno has and Node.js 20 lacks. */
const builtins = [
  "modules/es.array-buffer.detached",
  "modules/es.array-buffer.transfer",
  "modules/es.array.from-async",
  "modules/es.map.group-by",
  "modules/es.object.group-by",
  "modules/es.promise.try",
  "modules/es.promise.with-resolvers",
  "modules/es.regexp.escape",
  "modules/es.uint8-array.from-base64",
  "modules/es.uint8-array.from-hex",
  "modules/es.uint8-array.to-base64",
  "modules/es.uint8-array.to-hex",
  "es/async-disposable-stack/index",
  "es/disposable-stack/index",
  "es/iterator/index",
  "es/set/index",
];

/**
 * These keep long numbers in the input of `conveyor push` exact. They make all JSON of a process
 * slower, so the programs of users do not get them.
 */
const exactJson = ["parse", "raw-json", "is-raw-json", "stringify"].map((
  name,
) => `modules/es.json.${name}`);

const exported = Object.values(manifest.exports).map(posix.normalize);

interface CompileOptions {
  /** The modules that load core-js. By default, the exports of `@conveyor/grpc`. */
  readonly entries?: readonly string[];
  readonly transformer?: (
    program: ts.Program,
  ) => ts.TransformerFactory<ts.SourceFile>;
}

/** `deno check` checks the types, so the compiler only writes. */
const options: ts.CompilerOptions = {
  ...manifest.compilerOptions,
  target: ts.ScriptTarget.ES2023,
  module: ts.ModuleKind.ESNext,
  moduleResolution: ts.ModuleResolutionKind.Bundler,
  lib: ["lib.esnext.d.ts"],
  types: [],
  resolveJsonModule: false,
  verbatimModuleSyntax: true,
  declaration: true,
  noCheck: true,
};

/** The `.js` and `.d.ts` files of these modules and of their imports, by path. */
export function compile(
  modules: readonly string[],
  { entries = exported, transformer }: CompileOptions = {},
): Map<string, string> {
  const files = new Map([
    ["manifest.js", `export default ${JSON.stringify(manifest)};\n`],
    ["no_builtins.js", ""],
    ["node_builtins.js", importsOf(builtins)],
    ["node_json.js", importsOf(exactJson)],
  ]);
  const roots = [...modules, ...standIns.values()].map((path) =>
    resolve(checkout, path)
  );
  const sources = ts.createProgram(roots, options);
  const { diagnostics } = sources.emit(
    undefined,
    (file, text) => {
      const path = relative(checkout, file).replaceAll(sep, "/");
      files.set(path, headOf(path, entries) + relinked(path, text));
    },
    undefined,
    false,
    transformer && { before: [transformer(sources)] },
  );
  if (diagnostics.length > 0) {
    throw new Error(
      ts.formatDiagnostics(diagnostics, ts.createCompilerHost(options)),
    );
  }
  return files;
}

function importsOf(parts: readonly string[]): string {
  return parts.map((part) => `import "core-js/${part}.js";\n`).join("");
}

/** The first lines of an export or a program. package.json says what the names with "#" are under each runtime. */
function headOf(path: string, entries: readonly string[]): string {
  const source = path.replace(/\.(js|d\.ts)$/, ".ts");
  const isEntry = entries.includes(source) || source.startsWith("clients/ctl/");
  if (!isEntry) return "";
  if (path.endsWith(".d.ts")) {
    return '/// <reference lib="esnext.disposable" />\n';
  }
  const head = 'import "#builtins";\n';
  return source === program
    ? `#!/usr/bin/env node\n${head}import "#json";\n`
    : head;
}

/** Points imports and URLs at the compiled files. */
function relinked(
  path: string,
  text: string,
): string {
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
