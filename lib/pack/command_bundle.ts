/**
 * Bundles the command of the npm package, so that it starts with few files. A module that is imported
 * by its URL keeps its path inside the bundle's folder, so drivers and Workers load as in a checkout.
 *
 * The code keeps its names and its layout, for stack traces. It has no source maps, because in
 * `node_modules` Deno prints the line of the source with the name of the bundled file.
 */
import { hash } from "node:crypto";
import { createRequire, isBuiltin } from "node:module";
import { posix, relative, resolve, sep } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { build, type BuildOptions, type Plugin, stop } from "esbuild";
import { parts } from "../command/parts.ts";
import packageJson from "../../package.json" with { type: "json" };
import { standIns } from "./javascript.ts";
import {
  checkout,
  lateModules,
  moduleUrl,
  program,
  readSource,
  sourceFiles,
  writeFile,
} from "./package_files.ts";

/** Most commands load these. Other libraries load from `node_modules`. */
const bundledLibraries =
  /^(@grpc\/grpc-js|@marcbachmann\/cel-js|postgres|re2js|sorted-btree|yaml)(\/|$)/;

/** Finds the folder of a file's package, in `node_modules` or in Deno's cache. */
const packageFolder =
  /^.*(node_modules\/(@[^/]+\/)?[^/]+|\/\d+\.\d+\.\d+[^/]*)(?=\/)/;

const rootModule = "bundle_root";

const common: BuildOptions = {
  absWorkingDir: checkout,
  bundle: true,
  platform: "node",
  logLevel: "error",
};

/** Writes the launcher, and the folder `command` beside it. */
export async function writeCommand(dist: string): Promise<void> {
  const outdir = resolve(dist, "command");
  try {
    await build({
      ...common,
      entryPoints: ["lib/pack/launcher.ts"],
      banner: { js: "#!/usr/bin/env node" },
      outfile: resolve(dist, "..", packageJson.bin.conveyor),
      // Node.js starts a CommonJS file sooner than a module.
      format: "cjs",
      target: "node20",
      define: {
        "import.meta.url": "__filename",
        "import.meta.dirname": "__dirname",
      },
    });
    const { metafile } = await build({
      ...common,
      entryPoints: [...entries(), rootModule].map((path) => ({
        in: path,
        out: path.replace(/\.ts$/, ""),
      })),
      outdir,
      format: "esm",
      splitting: true,
      metafile: true,
      define: { "import.meta.url": "ownUrl" },
      plugins: [ownModules, builtins, libraries],
    });
    // Deno looks for this file at each import.
    writeFile(resolve(outdir, "package.json"), '{ "type": "module" }');
    writeFile(
      resolve(outdir, "LICENSES.txt"),
      licensesOf(Object.keys(metafile.inputs)),
    );
  } finally {
    await stop();
  }
}

/** The program, and all that it imports by a URL or through `lateImport`. */
function entries(): Set<string> {
  return new Set([
    program,
    ...lateModules(),
    ...Object.keys(parts).map((name) =>
      posix.join("lib/command", `${name}.ts`)
    ),
    ...sourceFiles().filter((path) =>
      /^lib\/builtin\/\w+\/definition\.ts$/.test(path)
    ),
  ]);
}

/** Gives each module the `import.meta.url` that it would have as a file of the bundle's folder. */
const ownModules: Plugin = {
  name: "own modules",
  setup({ onLoad, onResolve }): void {
    const namespace = rootModule;
    onResolve(
      { filter: new RegExp(`^${rootModule}$`) },
      ({ path }) => ({ path, namespace }),
    );
    onLoad({ filter: /./, namespace }, () => ({
      // In this form, `define` leaves it alone.
      contents: `const meta = import.meta;
        export const bundleRoot = new URL(".", meta.url).href;`,
    }));
    onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const text = Deno.readTextFileSync(path);
      if (!text.includes("import.meta.url")) return undefined;
      const own = relative(checkout, path).replaceAll(sep, "/");
      const head = `import { bundleRoot } from "${rootModule}"; ` +
        `const ownUrl = bundleRoot + "${compiled(own)}"; `;
      const body = text.replace(
        moduleUrl,
        (all, to) => all.replace(to, compiled(to)),
      );
      return { contents: head + body, loader: "ts" };
    });
  },
};

/**
 * An `import` of a `node:` module loads all parts that it has. So each importer gets its own module,
 * with only the names that the importer uses.
 */
const builtins: Plugin = {
  name: "builtins",
  setup({ onLoad, onResolve }): void {
    const namespace = "builtin";
    onResolve({ filter: /^[a-z]/ }, ({ path, kind, importer }) => {
      if (!isBuiltin(path)) return undefined;
      const name = path.replace(/^(node:)?/, "node:");
      if (kind === "dynamic-import") return { path: name, external: true };
      const suffix = kind === "require-call"
        ? ""
        : `?${hash("sha1", relative(checkout, importer))}`;
      return { path: name, namespace, suffix, sideEffects: false };
    });
    onLoad({ filter: /./, namespace }, ({ path, suffix }) => {
      const module = `process.getBuiltinModule("${path}")`;
      if (!suffix) return { contents: `module.exports = ${module};` };
      const lines = Object.keys(process.getBuiltinModule(path)!).map((name) =>
        `export const ${name} = /* @__PURE__ */ (() => ${module}.${name})();`
      );
      return {
        contents: `export default /* @__PURE__ */ ${module};${lines.join("")}`,
      };
    });
  },
};

/** A checkout has no `node_modules`, so Deno finds the packages. */
const libraries: Plugin = {
  name: "libraries",
  setup({ onResolve }): void {
    onResolve({ filter: /^[@a-z]/ }, async ({ path, kind, importer }) => {
      if (kind === "entry-point") return undefined;
      // grpc-js loads it only for its own services, which no router has.
      if (path === "@grpc/proto-loader") return { external: true };
      if (kind === "require-call") {
        return { path: createRequire(importer).resolve(path) };
      }
      const standIn = standIns.get(path);
      if (standIn) return { path: resolve(checkout, standIn) };
      if (!bundledLibraries.test(path)) return { external: true };
      // Deno downloads a package at its first import.
      await import(path);
      return { path: fileURLToPath(import.meta.resolve(path)) };
    });
  },
};

function compiled(path: string): string {
  return path.replace(/\.ts$/, ".js");
}

/** The licenses of the packages that these files belong to. */
function licensesOf(inputs: readonly string[]): string {
  const folders = inputs.flatMap((path) => packageFolder.exec(path)?.[0] ?? []);
  return Array.from(new Set(folders), (folder) => {
    const { name, version, license } = JSON.parse(
      readSource(`${folder}/package.json`),
    );
    const texts = [...Deno.readDirSync(resolve(checkout, folder))]
      .filter(({ name }) => /^((un)?licen[sc]e|notice)/i.test(name))
      .map(({ name }) => readSource(`${folder}/${name}`));
    return [`# ${name} ${version}: ${license}`, ...texts].join("\n\n");
  }).sort().join("\n\n");
}
