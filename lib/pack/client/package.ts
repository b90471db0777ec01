/**
 * Writes the npm package `@conveyor/client`. Its code is one CommonJS file, so `import` and `require` get the
 * same classes. That file includes grpc-js: the patches then leave the user's own grpc-js alone, and a bundler
 * finds no `require` that an ES module could not run.
 */
import { posix, resolve } from "node:path";
import { build, type Plugin, stop } from "esbuild";
import packageJson from "../../../package.json" with { type: "json" };
import { builtins, common, libraries, licensesOf } from "../bundling.ts";
import { compile, standIns } from "../javascript.ts";
import {
  clientEntry,
  copyFiles,
  readSource,
  writeFile,
} from "../package_files.ts";
import { firstCopyModule, shareModules } from "../shared_modules.ts";
import { publicTypes } from "./public_types.ts";

const entry = clientEntry.replace(/\.ts$/, "");
const { version, license, engines } = packageJson;

const manifest = {
  name: "@conveyor/client",
  version,
  description: "Producers, clients and services for the Conveyor router",
  license,
  // The release workflow adds it.
  repository: Object(packageJson).repository,
  type: "commonjs",
  engines,
  main: "index.js",
  types: "index.d.ts",
  exports: { ".": "./index.js", "./package.json": "./package.json" },
};

const indexTypes = [
  '/// <reference lib="es2022" />',
  '/// <reference lib="esnext.disposable" />',
  `export * from "./types/${entry}.js";`,
];

export async function writeClient(folder: string): Promise<void> {
  const write = (path: string, text: string): void =>
    writeFile(resolve(folder, path), text);
  const roots = [clientEntry, firstCopyModule, standIns.get("@std/log")!];
  const files = await compile(roots);
  shareModules(files);
  const { metafile } = await build({
    ...common,
    entryPoints: [`${entry}.js`],
    outfile: resolve(folder, "client.js"),
    format: "cjs",
    target: "node26",
    banner: { js: '"use strict";' },
    metafile: true,
    plugins: [compiledModules(files), withoutProtoLoader, builtins, libraries],
  }).finally(stop);
  write("index.js", indexOf(Object.keys(await import("./mod.ts"))));
  write(
    "index.d.ts",
    indexTypes.join("\n"),
  );
  for (const [path, text] of await publicTypes(files, `${entry}.d.ts`)) {
    write(`types/${path}`, text);
  }
  write("package.json", JSON.stringify(manifest, null, 2));
  write("README.md", readSource("lib/pack/client/README.md"));
  write("LICENSES.txt", licensesOf(Object.keys(metafile.inputs)));
  copyFiles(["LICENSE"], folder);
}

/** At an `import`, Node.js scans a CommonJS file for its names. This short file spares it the long one. */
function indexOf(names: readonly string[]): string {
  const lines = names.map((name) => `exports.${name} = client.${name};\n`);
  return `const client = require("./client.js");\n${lines.join("")}`;
}

function compiledModules(files: ReadonlyMap<string, string>): Plugin {
  const namespace = "conveyor";
  return {
    name: "compiled modules",
    setup({ onLoad, onResolve }): void {
      onResolve({ filter: /\.js$/ }, ({ path: given, importer }) => {
        const path = posix.join(posix.dirname(importer), given);
        return files.has(path) ? { path, namespace } : undefined;
      });
      onLoad(
        { filter: /./, namespace },
        ({ path }) => ({ contents: files.get(path)! }),
      );
    },
  };
}

/** grpc-js loads it only for its own services, but a user's bundler would look for it. */
const withoutProtoLoader: Plugin = {
  name: "without proto-loader",
  setup({ onLoad, onResolve }): void {
    const namespace = "absent";
    onResolve(
      { filter: /^@grpc\/proto-loader$/ },
      ({ path }) => ({ path, namespace }),
    );
    onLoad(
      { filter: /./, namespace },
      ({ path }) => ({
        contents: `throw new Error("${manifest.name} has no ${path}");`,
      }),
    );
  },
};
