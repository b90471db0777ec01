/**
 * What JSR and npm get. JSR's check of the module graph is stricter than `deno publish --dry-run`, which needs
 * this test beside it.
 */
import { assert, assertEquals } from "@std/assert";
import { posix } from "node:path";
import manifest from "../deno.json" with { type: "json" };
import { builtins } from "../lib/connectors/connectors.ts";
import { rolesOf } from "../lib/connectors/shared/contract/definition.ts";
import { lateList, lateListText } from "../lib/pack/late_modules.ts";
import { lateModules, readSource } from "../lib/pack/package_files.ts";
import packageJson from "../package.json" with { type: "json" };
import { testOrSkip } from "./fixtures/process/test_or_skip.ts";

const root = new URL("../", import.meta.url);
/** The folder of the stand-ins for the packages of JSR, such as "/lib/base/offline/". */
const standIns = `${posix.dirname(manifest.links[0]!).slice(".".length)}/`;

interface Dependency {
  /** As in the source: "./errors.ts". */
  readonly specifier: string;
  /** The `type` of the import's attributes. */
  readonly assertionType?: string;
  /** Absent for an import of types. */
  readonly code?: object;
}

interface Module {
  readonly specifier: string;
  readonly dependencies?: readonly Dependency[];
}

async function deno(...args: string[]): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args,
    cwd: root,
    env: { NO_COLOR: "1" },
  }).output();
  const [said, errors] = [stdout, stderr]
    .map((bytes) => new TextDecoder().decode(bytes));
  assert(success, errors);
  return said! + errors!;
}

const exported = Object.values(manifest.exports);

/** The modules of the package that these files import, by path. */
async function modulesOf(
  files: readonly string[],
): Promise<Map<string, Module>> {
  const imports = files.map((file) => `import "${new URL(file, root)}";`);
  const entry = `data:text/javascript,${encodeURIComponent(imports.join(""))}`;
  const { modules } = JSON.parse(
    await deno("info", "--quiet", "--json", entry),
  );
  return new Map(
    (modules as Module[])
      .filter(({ specifier }) =>
        specifier.startsWith(root.href) &&
        !specifier.includes(standIns)
      )
      .map((module) => [module.specifier.slice(root.href.length), module]),
  );
}

const modules = await modulesOf(exported);

/** The paths and packages that these files import, without the types and what `lateList` adds. */
function reachedFrom(files: readonly string[], withLate = false): Set<string> {
  const reached = new Set(files.map(posix.normalize));
  for (const path of reached) {
    if (path === lateList && !withLate) continue;
    for (const { specifier, code } of modules.get(path)?.dependencies ?? []) {
      const isFile = specifier.startsWith(".");
      if (code) {
        reached.add(isFile ? posix.join(path, "..", specifier) : specifier);
      }
    }
  }
  return reached;
}

/** The packages of npm among these imports, such as "yaml@2.9.1". */
function packagesIn(reached: ReadonlySet<string>): string[] {
  const imports: Record<string, string> = manifest.imports;
  const names = [...reached].flatMap((specifier) =>
    /^npm:(.+@[\d.]+)/.exec(imports[specifier] ?? specifier)?.[1] ?? []
  );
  return [...new Set(names)].sort();
}

Deno.test("publish: the library and the server each have every driver and Worker in their module graph", () => {
  assertEquals(readSource(lateList), lateListText(), "run: deno task options");
  for (const entry of ["mod.ts", "server.ts"]) {
    const reached = reachedFrom([entry], true);
    assertEquals(lateModules().filter((path) => !reached.has(path)), []);
    assert(!reached.has("lib/cli/load.ts"), `${entry} hides an import`);
  }
});

Deno.test("publish: an export that loads commands has each command, driver and Worker in its module graph", () => {
  const programs = Object.entries(manifest.exports).filter(([, path]) =>
    reachedFrom([path]).has("lib/cli/load.ts")
  );
  assertEquals(programs.map(([name]) => name), ["./conveyor", "./ctl"]);
  const needed = ["lib/cli/parts.ts", ...lateModules()];
  for (const [name, entry] of programs) {
    const reached = reachedFrom([entry], true);
    assertEquals(needed.filter((path) => !reached.has(path)), [], name);
  }
});

Deno.test("publish: the export of the clients reaches no router, no driver and no library of a connector", () => {
  const reached = reachedFrom(["clients/mod.ts"], true);
  const libraries = builtins.flatMap(({ libraries = [] }) => libraries);
  assertEquals(
    [lateList, "lib/router/router_server.ts", ...lateModules(), ...libraries]
      .filter((each) => reached.has(each)),
    [],
  );
});

Deno.test("publish: the export of the router reaches no driver, and seven packages", () => {
  const reached = reachedFrom(["lib/router/mod.ts"], true);
  assertEquals(lateModules().filter((path) => reached.has(path)), []);
  assertEquals(
    packagesIn(reached).map((name) => name.replace(/@[\d.]+$/, "")),
    [
      "@dagrejs/dagre",
      "@exodus/bytes",
      "@grpc/grpc-js",
      "@marcbachmann/cel-js",
      "re2js",
      "sorted-btree",
      "yaml",
    ],
  );
  assertEquals(packagesIn(reachedFrom(["server.ts"], true)).length, 24);
});

Deno.test("publish: every import is one that JSR and npm's tools read", () => {
  assert(modules.size > 200, `only ${modules.size} modules were found`);
  const odd = [...modules].flatMap(([path, { dependencies = [] }]) =>
    dependencies.filter(({ specifier, assertionType }) => {
      // JSR documents one attribute: { type: "json" }.
      if (assertionType === "json") return !specifier.endsWith(".json");
      const isFile = /^\.\.?\/.*\.ts$/.test(specifier);
      const isPackage = /^(npm|jsr|node):/.test(specifier) ||
        specifier in manifest.imports;
      return assertionType !== undefined || !isFile && !isPackage;
    }).map(({ specifier }) => `${path} imports ${specifier}`)
  );
  assertEquals(odd, []);
});

const dryRun = deno(
  "task",
  "publish",
  "--dry-run",
  "--allow-dirty",
  "--no-check",
);
/** A dry run asks the registry about packages that are not in Deno's cache. Any other failure fails the test. */
const registryMissing = await dryRun.then(
  () => undefined,
  ({ message }) =>
    message.includes("client error (Connect)")
      ? "npm's registry cannot be reached"
      : undefined,
);

testOrSkip(
  registryMissing,
  "publish: only modules that an export imports are published",
  async () => {
    const said = await dryRun;
    const [, stage] = /(file:\S+\/)deno\.json/.exec(said)!;
    const files = Array.from(
      said.matchAll(/file:\S+\.ts\b/g),
      ([file]) => file.slice(stage!.length),
    );
    assert(files.includes("mod.ts"));
    assert(!said.includes(standIns), "a stand-in is uploaded");
    assertEquals(
      files.filter((file) => !file.startsWith("docs/") && !modules.has(file)),
      [],
    );
  },
);

testOrSkip(
  registryMissing,
  "publish: the package is within JSR's limit of 20 MiB",
  async () => {
    const units: Record<string, number> = { B: 1, KB: 2 ** 10, MB: 2 ** 20 };
    const listed = (await dryRun).matchAll(/^ +file:\S+ \((.+?)([A-Z]+)\)$/gm);
    const bytes = listed.reduce(
      (sum, [, size, unit]) => sum + Number(size) * units[unit!]!,
      0,
    );
    assert(bytes > 2 ** 20 && bytes < 20 * 2 ** 20, `it has ${bytes} bytes`);
  },
);

Deno.test("publish: package.json has the version and the exports of deno.json", () => {
  assertEquals(packageJson.version, manifest.version);
  assertEquals(
    Object.entries(packageJson.exports),
    Object.entries(manifest.exports).map((
      [name, path],
    ) => [name, path.replace(/^\.(.*)\.ts$/, "./dist$1.js")]),
  );
});

Deno.test("publish: one install brings each library that the package imports", () => {
  const declared = Object.entries(packageJson.dependencies)
    .map((entry) => entry.join("@"));
  // npm leaves an optional dependency out in silence if it asks for a newer Node.js.
  assertEquals(packagesIn(reachedFrom(exported, true)), declared.sort());
});

Deno.test("publish: a Worker may read all of its modules with the permissions of -P", async () => {
  const { read } = manifest.permissions.default;
  const ofWorkers = lateModules().filter((path) =>
    !path.startsWith("lib/cli/commands/")
  );
  const paths = [...(await modulesOf(ofWorkers)).keys()];
  assertEquals(
    paths.filter((path) => !read.some((each) => `./${path}`.startsWith(each))),
    [],
  );
});

Deno.test("publish: each connector has its drivers, and names the libraries that they import", () => {
  const shared = reachedFrom([
    ...exported,
    "lib/connectors/shared/schedule/cron.ts",
    "lib/connectors/shared/formats/zip/format.ts",
    "lib/connectors/shared/formats/excel/workbook.ts",
    "lib/connectors/shared/formats/protobuf/messages.ts",
  ]);
  for (const connector of builtins) {
    const { name, libraries = [] } = connector;
    const paths = new Set(
      rolesOf(connector).map((role) => `lib/connectors/${name}/${role}.ts`),
    );
    const imported = new Set<string>();
    for (const path of paths) {
      assert(modules.has(path), `no definition loads ${path}`);
      for (const { specifier } of modules.get(path)!.dependencies ?? []) {
        if (specifier.startsWith(".")) {
          paths.add(posix.join(path, "..", specifier));
        } else if (
          !/^(node:|@std\/)/.test(specifier) && !shared.has(specifier)
        ) {
          imported.add(/^(@[^/]+\/)?[^/]+/.exec(specifier)![0]);
        }
      }
    }
    assertEquals([...imported].sort(), libraries.toSorted(), name);
  }
});
