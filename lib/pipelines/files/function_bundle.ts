/**
 * Makes one module of a function and all that it imports, with `deno bundle`. The module is stored
 * with the pipeline, so routers fetch nothing. No code of a package runs here, and no file is written
 * into the user's folder.
 */
import { Buffer } from "node:buffer";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative, resolve, sep } from "node:path";
import process from "node:process";
import { text } from "node:stream/consumers";
import { fileURLToPath, pathToFileURL } from "node:url";
import { gzipSync } from "node:zlib";
import { processPermits } from "../../base/permissions.ts";
import { ownDeno, systemCodeOf, thisSystem } from "../../base/platform.ts";
import { denoAdvice } from "../../base/systems.ts";
import { unreadableType } from "../../base/unreadable_type.ts";
import { type Span, withLines } from "../../core/topology/bundle_lines.ts";
import {
  functionBundleBytesMax,
  functionModuleBytesMax,
  functionPlainBytesMax,
} from "../../functions/limits.ts";
import { packagedDeno } from "./packaged_deno.ts";
import { withResolvedPaths } from "./function_imports.ts";
import { spansOf } from "./source_map.ts";

/** Time of the bundler, with its downloads. After it, the pipeline is refused. */
const functionBundleMsMax = 300_000;

/** The first line of a bundle. It gives packages what they expect of Node.js. */
const head = [
  'import.meta.url="file:///function.js"',
  "globalThis.process.env={}",
  'globalThis.require=(name)=>{const found=globalThis.process.getBuiltinModule(name);if(found)return found;throw new Error(`the bundle has no module "${name}"`)}',
  // The stack of an error in a package must reach the user's line.
  "Error.stackTraceLimit=50;\n",
].join(";");

/** The temporary file for code that is written into a pipeline file. */
const inlineName = "inline_function.ts";
/** The files of a ConfigMap are links into such a folder. Its name differs in each pod, and after each change. */
const configMapFolder = /(?<=^|[ /])\.\.\d[\d_.]*\//;

/**
 * `file` is relative to `folder`, the folder of the pipeline file. Without `file`, the imports of `code`
 * are. Rejects with the reason.
 */
export async function bundleFunction(
  folder: string,
  file: string | undefined,
  code: string,
): Promise<string> {
  const cwd = realpathSync(folder);
  if (file !== undefined) return await bundleFile(resolve(cwd, file), cwd);
  const temporary = mkdtempSync(join(tmpdir(), "conveyor-"));
  try {
    const entry = join(temporary, inlineName);
    const base = pathToFileURL(cwd + sep);
    writeFileSync(
      entry,
      withResolvedPaths(code, (path) => new URL(path, base).href),
    );
    return await bundleFile(entry, cwd);
  } finally {
    rmSync(temporary, { recursive: true });
  }
}

async function bundleFile(entry: string, cwd: string): Promise<string> {
  let output = await runBundler(["--minify", entry], cwd);
  // Without packages a bundle is small, and its names help in errors and diffs.
  if (output.names.every(Boolean)) output = await runBundler([entry], cwd);
  const spans = spansOf(output.mappings, output.names)
    .map(([line, ...rest]): Span => [line + 1, ...rest]);
  // The same files must give the same bundle, or each `apply` would be an update.
  const code = output.code.replace(
    /^\/\/ .*\/(?=inline_function\.ts$)/gm,
    "// ",
  ).replace(/^\/\/ \S+$/gm, (name) => name.replace(configMapFolder, ""));
  const module = head + withMappedColumns(code);
  const bytes = requireSize(module, functionModuleBytesMax, "bytes");
  const bundle = withLines(
    bytes <= functionPlainBytesMax ? module : compressed(module),
    spans,
  );
  requireSize(bundle, functionBundleBytesMax, "bytes when it is compressed");
  return bundle;
}

function requireSize(code: string, bytesMax: number, unit: string): number {
  const bytes = Buffer.byteLength(code);
  if (bytes <= bytesMax) return bytes;
  throw new Error(
    `the bundle must have at most ${bytesMax} ${unit}, found ${bytes}: import smaller packages, or serve the function as a transform`,
  );
}

/**
 * A module that unpacks `module` and exports its function, so a router runs it like any other. Its code
 * is in the first line, which the table of lines leaves out.
 */
function compressed(module: string): string {
  const packed = gzipSync(module, { level: 9 }).toString("base64");
  const unpacked =
    `process.getBuiltinModule("node:zlib").gunzipSync(Uint8Array.fromBase64("${packed}"))`;
  const blob = `new Blob([${unpacked}],{type:"text/javascript"})`;
  // Routers send unreadable records to a function only if its code names their type.
  const named = module.includes(unreadableType) ? `// ${unreadableType}` : "";
  return `export default (await import(URL.createObjectURL(${blob}))).default;${named}`;
}

/** Deno replaces a condition of esbuild's CommonJS helper by `1` after the source map is made. */
function withMappedColumns(code: string): string {
  return code.replace(
    /(=\(([\w$]+),([\w$]+),[\w$]+\)=>\([\w$]+=\2!=null\?[^;]*?\()1 \?/,
    (_, start, module, isNode) =>
      `${start}${
        "1".padEnd(`${isNode}||!${module}||!${module}.__esModule`.length)
      }?`,
  );
}

/** `names` has the name of each source for errors. A file of a package has none. */
async function runBundler(
  args: readonly string[],
  cwd: string,
): Promise<{ code: string; mappings: string; names: (string | undefined)[] }> {
  const printed = await runDeno([
    ...["bundle", "--quiet", "--no-config", "--no-lock", "--keep-names"],
    ...["--node-modules-dir=none", "--sourcemap=inline", ...args],
  ], cwd);
  const at = printed.lastIndexOf("//# sourceMappingURL=");
  const { mappings, sources } = JSON.parse(
    Buffer.from(printed.slice(printed.indexOf(",", at) + 1), "base64")
      .toString(),
  ) as { mappings: string; sources: string[] };
  const names = sources.map((source) =>
    /(^|\/)npm\/.+\/\d+\.\d+\.\d+[^/]*\/|node_modules\/|https?:/.test(source)
      ? undefined
      : nameOf(source, cwd)
  );
  return { code: printed.slice(0, at), mappings, names };
}

/** `source` is a URL, which a source map writes relative to `cwd`. */
function nameOf(source: string, cwd: string): string {
  if (source.endsWith(inlineName)) return "the function";
  const url = new URL(source, pathToFileURL(cwd + sep));
  if (url.protocol !== "file:") return source;
  return relative(cwd, fileURLToPath(url)).replaceAll(sep, "/")
    .replace(configMapFolder, "");
}

async function runDeno(args: readonly string[], cwd: string): Promise<string> {
  const command = ownDeno() ?? packagedDeno() ?? "deno";
  if (!processPermits.query({ name: "run", command })) {
    throw new Error(
      `the bundler is a child process, which is not permitted; add --allow-run=${command}`,
    );
  }
  const child = spawn(command, args, {
    cwd,
    env: {
      ...process.env,
      NO_COLOR: "1",
      RUST_BACKTRACE: "0",
      DENO_NO_PACKAGE_JSON: "1",
      DENO_NO_UPDATE_CHECK: "1",
      // Deno's own `require` would move the code away from its source map.
      NO_DENO_BUNDLE_HACK: "1",
    },
    stdio: ["ignore", "pipe", "pipe"],
    timeout: functionBundleMsMax,
  });
  const [printed, errors] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, "close"),
  ]).catch((error) => {
    if (systemCodeOf(error) !== "ENOENT") throw error;
    throw new Error(
      `imports need Deno, which is not on the PATH; ${denoAdvice(thisSystem)}`,
    );
  });
  if (child.exitCode === 0) return printed;
  throw new Error(
    child.killed
      ? `the bundler took longer than ${functionBundleMsMax} ms`
      : reasonIn(errors, cwd) || "the bundler failed without a message",
  );
}

/** The errors of the bundler in one line, with the names of the user's files. */
function reasonIn(errors: string, cwd: string): string {
  return errors.replace(/^error: bundling failed$|^[\d ]+\|.*$/gm, "")
    .replace(
      /\s+at (file:\S+):(\d+):\d+/g,
      (_, url, line) => ` (line ${line} of ${nameOf(url, cwd)})`,
    )
    // esbuild counts the lines after Deno has removed the types.
    .replace(/(No matching export .*) \(line \d+ of /g, "$1 (in ")
    .replace(/"(file:\S+?)"/g, (_, url) => `"${nameOf(url, cwd)}"`)
    .replace(
      /Import "([^"]+)" not a dependency/g,
      '"$1" is no file: write a package as "npm:$1@VERSION"',
    )
    .trim().replace(/^error: /, "").replace(/\s*\nerror: /g, "; ")
    .replace(/\s+/g, " ");
}
