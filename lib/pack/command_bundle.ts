/**
 * Bundles the command of the npm package, so that it starts with few files. A module that is imported
 * by its URL keeps its path inside the bundle's folder, so drivers and Workers load as in a checkout.
 *
 * The code keeps its names and its layout, for stack traces. It has no source maps, because in
 * `node_modules` Deno prints the line of the source with the name of the bundled file.
 */
import { posix, relative, resolve, sep } from "node:path";
import { build, type Plugin, stop } from "esbuild";
import { parts } from "../cli/parts.ts";
import packageJson from "../../package.json" with { type: "json" };
import { builtins, common, libraries, licensesOf } from "./bundling.ts";
import {
  checkout,
  lateModules,
  matching,
  moduleUrl,
  program,
  sourceFiles,
  writeFile,
} from "./package_files.ts";

const rootModule = "bundle_root";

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
      target: "node26",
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
export function entries(): Set<string> {
  return new Set([
    program,
    ...lateModules(),
    ...Object.keys(parts).map((name) => posix.join("lib/cli", `${name}.ts`)),
    ...matching(sourceFiles(), /^lib\/connectors\/\w+\/definition\.ts$/),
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

function compiled(path: string): string {
  return path.replace(/\.ts$/, ".js");
}
