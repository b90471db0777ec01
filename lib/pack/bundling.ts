/** The settings and plugins of esbuild that the command and `@conveyor/client` share. */
import { hash } from "node:crypto";
import { createRequire, isBuiltin } from "node:module";
import { relative, resolve } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import type { BuildOptions, Plugin } from "esbuild";
import { standIns } from "./javascript.ts";
import { checkout, readSource } from "./package_files.ts";

/** Most commands load these. Other libraries load from `node_modules`. */
const bundledLibraries =
  /^(@exodus\/bytes|@grpc\/grpc-js|@marcbachmann\/cel-js|postgres|re2js|sorted-btree|yaml)(\/|$)/;

/** Finds the folder of a file's package, in `node_modules` or in Deno's cache. */
const packageFolder =
  /^.*(node_modules\/(@[^/]+\/)?[^/]+|\/\d+\.\d+\.\d+[^/]*)(?=\/)/;

export const common: BuildOptions = {
  absWorkingDir: checkout,
  bundle: true,
  platform: "node",
  logLevel: "error",
};

/**
 * An `import` of a `node:` module loads all parts that it has. So each importer gets its own module,
 * with only the names that the importer uses.
 */
export const builtins: Plugin = {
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
export const libraries: Plugin = {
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

/** The licenses of the packages that these files belong to. */
export function licensesOf(inputs: readonly string[]): string {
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
