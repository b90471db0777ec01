/**
 * Joins the modules below the clients and the kit into a few files, because Node.js spends about a millisecond on each
 * file. Each module keeps its path, as a file that only exports its names:
 *
 *   lib/base/errors.js    import { Code, ConveyorError } from "../chunk-HASH.js";
 *                         export { Code, ConveyorError };
 *
 * So the router and the connectors import these modules as in a checkout, and a process has each class once.
 */
import { posix, relative, sep } from "node:path";
import { build, type BuildOptions, type Plugin, stop } from "esbuild";
import { common } from "./bundling.ts";
import { checkout, matching } from "./package_files.ts";

const clientsEntry = "clients/mod.js";
const kitEntry = "lib/sdk/mod.js";
/** These modules keep their code, because the kit tells its frames of a stack by this folder. */
const kitFolder = "lib/sdk/";
const chunkFolder = "lib";

const workerCode = /^lib\/(connectors|router\/hosting\/worker)\//;
const grpcJs = /^@grpc\//;
/** Few connectors load grpc-js or the messages of the contract. */
const rpcCode = /^@grpc\/|^proto\/descriptors\./;

const options = {
  ...common,
  format: "esm",
  outdir: ".",
  write: false,
} as const satisfies BuildOptions;

/** The compiler's output, by path. */
type Files = Map<string, string>;
/** The paths and the libraries that each module imports at its start, by its path. */
type Imports = ReadonlyMap<string, readonly string[]>;

/** Rewrites these modules among the compiler's output, and adds the joined files. */
export async function bundleLibrary(files: Files): Promise<void> {
  try {
    const imports = await importsOf(files);
    const modules = [...reachedFrom([clientsEntry, kitEntry], imports)]
      .filter((path) => files.has(path));
    for (const path of modules) requireMovable(path, files.get(path)!);
    const groups = groupsOf(modules, imports);
    const { outputFiles } = await build({
      ...options,
      entryPoints: modules.map((path) => ({
        in: path,
        out: path.replace(/\.js$/, ""),
      })),
      splitting: true,
      chunkNames: `${chunkFolder}/chunk-[hash]`,
      plugins: [
        wholeGroups(files, imports, groups),
        separateKit,
        staticModules(files),
      ],
    });
    for (const { path, text } of outputFiles) {
      files.set(relative(checkout, path).replaceAll(sep, "/"), text);
    }
  } finally {
    await stop();
  }
}

/** Follows the imports of the two entries and of the Workers. */
async function importsOf(files: Files): Promise<Imports> {
  const scripts = [...files.keys()].filter((path) => path.endsWith(".js"));
  const roots = [clientsEntry, kitEntry, ...matching(scripts, workerCode)];
  const { metafile } = await build({
    ...options,
    stdin: { contents: roots.map((path) => `import "./${path}";`).join("") },
    metafile: true,
    plugins: [staticModules(files)],
  });
  const pathOf = (name: string): string => name.replace(/^conveyor:/, "");
  return new Map(
    Object.entries(metafile.inputs).map(([name, { imports }]) => [
      pathOf(name),
      imports.filter(({ kind }) => kind === "import-statement")
        .map(({ path }) => pathOf(path)),
    ]),
  );
}

function reachedFrom(starts: readonly string[], imports: Imports): Set<string> {
  const reached = new Set(starts);
  for (const path of reached) {
    for (const next of imports.get(path) ?? []) reached.add(next);
  }
  return reached;
}

/**
 * The modules that share a file. Neither entry loads code that only the other needs. Only the users of grpc-js load
 * it, and most Workers load one small file: the other files would add 12 MiB to each.
 */
function groupsOf(modules: readonly string[], imports: Imports): string[][] {
  const reaches = (path: string, pattern: RegExp): boolean =>
    reachedFrom([path], imports).values().some((name) => pattern.test(name));
  const plainWorkerCode = [...imports.keys()]
    .filter((path) => workerCode.test(path) && !reaches(path, rpcCode));
  const ofWorkers = reachedFrom(plainWorkerCode, imports);
  const ofClients = reachedFrom([clientsEntry], imports);
  const ofKit = reachedFrom([kitEntry], imports);
  function keyOf(path: string): string {
    if (ofWorkers.has(path)) return "workers";
    return [ofClients.has(path), ofKit.has(path), reaches(path, grpcJs)].join();
  }
  const joined = modules.filter((path) => !path.startsWith(kitFolder));
  return [...Map.groupBy(joined, keyOf).values()];
}

function requireMovable(path: string, text: string): void {
  if (!/\bimport\.meta\./.test(text)) return;
  throw new Error(
    `Cannot bundle ${path}, because it reads import.meta: let the clients and the kit load it with import()`,
  );
}

/** The path of an imported module, or of an entry. */
function targetOf(importer: string, given: string): string {
  return posix.join(posix.dirname(importer), given);
}

/** Reads the compiler's output. Libraries and the targets of `import()` stay outside. */
function staticModules(files: Files): Plugin {
  const namespace = "conveyor";
  return {
    name: "static modules",
    setup({ onLoad, onResolve }): void {
      onResolve({ filter: /./ }, ({ path: given, importer, kind }) => {
        const isOwn = kind === "entry-point" || given.startsWith(".");
        if (!isOwn) return { external: true };
        const path = targetOf(importer, given);
        return kind === "dynamic-import"
          ? { path: `./${posix.relative(chunkFolder, path)}`, external: true }
          : { path, namespace };
      });
      onLoad(
        { filter: /./, namespace },
        ({ path }) => ({ contents: files.get(path)! }),
      );
    },
  };
}

/** The files of the kit stay in their places, so these imports stay as they are written. */
const separateKit: Plugin = {
  name: "separate kit",
  setup({ onResolve }): void {
    onResolve({ filter: /^\./ }, ({ path, importer, kind }) => {
      const isKept = importer.startsWith(kitFolder) &&
        (kind === "dynamic-import" ||
          targetOf(importer, path).startsWith(kitFolder));
      return isKept ? { external: true } : undefined;
    });
  },
};

/**
 * esbuild puts modules into one file only if the same entries reach them. So an entry that reaches a module imports
 * the module's whole group.
 */
function wholeGroups(
  files: Files,
  imports: Imports,
  groups: readonly string[][],
): Plugin {
  const namespace = "entry";
  const widened = new Map(imports);
  for (const group of groups) {
    for (const path of group) {
      widened.set(path, [...imports.get(path)!, ...group]);
    }
  }
  function entryOf(path: string): string {
    const lines = [...reachedFrom([path], widened)]
      .filter((each) => imports.has(each) && !each.startsWith(kitFolder))
      .sort().map((each) => `import "${each}";`);
    lines.push(`export * from "${path}";`);
    if (/^export default /m.test(files.get(path)!)) {
      lines.push(`export { default } from "${path}";`);
    }
    return lines.join("\n");
  }
  return {
    name: "whole groups",
    setup({ onLoad, onResolve }): void {
      onResolve(
        { filter: /./ },
        ({ path, kind }) =>
          kind === "entry-point" ? { path, namespace } : undefined,
      );
      onResolve(
        { filter: /./, namespace },
        ({ path }) => ({ path, namespace: "conveyor" }),
      );
      onLoad(
        { filter: /./, namespace },
        ({ path }) => ({ contents: entryOf(path) }),
      );
    },
  };
}
