/**
 * The rules of the tree: permitted imports, pure files, and the length, the tests and the layer of
 * each file.
 */
import { assert, assertEquals } from "@std/assert";
import manifest from "../deno.json" with { type: "json" };
import { builtins } from "../lib/connectors/connectors.ts";
import { namesOf } from "../lib/connectors/shared/contract/definition.ts";
import { losesRecord } from "./fixtures/manual/limits_page.ts";
import { matching } from "../lib/pack/package_files.ts";
import { root, type Source, sources, sourcesIn } from "./fixtures/sources.ts";

/** The folders of `lib/`, from the top down. */
const folders = [
  "pack",
  "cli",
  "sidecar",
  "router",
  "pipelines",
  "connectors",
  "functions",
  "sdk",
  "core",
  "base",
];
/**
 * The layers, from the top down. A file may import from its own layer and from those below, types
 * included. It belongs to the first folder that it is in. The exports outside `lib/` are above all but the first.
 */
const layers: readonly string[] = [
  "lib/pack/",
  "clients/ctl/",
  "lib/cli/(?!arguments/|settings/|process/)",
  "lib/cli/",
  "lib/sidecar/",
  "lib/router/once/",
  "lib/router/(?!hosting/)",
  "lib/router/hosting/(stages|placement|addresses)/",
  "lib/router/hosting/",
  "lib/pipelines/(apply|files)/",
  "lib/pipelines/",
  "lib/connectors/(cutovers|\\w+/cutover/)",
  "lib/connectors/(?!shared/)",
  "lib/connectors/shared/sql/",
  "lib/connectors/shared/mirror/",
  "lib/connectors/shared/(?!formats/|column_types/)",
  "lib/connectors/shared/formats/",
  "lib/connectors/",
  "lib/functions/",
  "lib/sdk/",
  "clients/",
  "lib/core/(pull|dead_letters|replicas|traces)/",
  "lib/core/flow/front/",
  "lib/core/flow/admission/",
  "lib/core/flow/pipelines/",
  "lib/core/flow/stages/",
  "lib/core/flow/scheduling/",
  "lib/core/flow/calls/",
  "lib/core/(?!cluster/|net/|monitoring/|records/)",
  "lib/core/cluster/",
  "lib/core/net/",
  "lib/core/monitoring/",
  "lib/core/records/",
  "proto/",
  "lib/base/",
];
const layerPatterns = layers.map((folder) => new RegExp(`^${folder}`));
const paths = sources.map(({ path }) => path);
const entries = Object.values(manifest.exports).map((path) => path.slice(2))
  .filter((path) => !path.startsWith("lib/"));
/** All files in these folders are pure. Other pure files say so in their first line. */
const pureFolders = [
  "lib/connectors/shared/column_types/",
  "lib/core/cluster/raft/",
  "lib/core/cluster/registry/",
  "lib/core/cluster/state/",
  "lib/core/net/http2/hpack/",
  "lib/core/net/http2/protocol/",
  "lib/core/records/",
  "lib/core/topology/",
  "lib/pipelines/plan/",
];
const pureLine = "// Pure";
/** A plan also calls the definitions of connectors. They have no test of their own each, so they do not count as pure. */
const definitions =
  /^lib\/connectors\/(connector(s|_options)|shared\/(contract\/option|lookup\/lookup_checks|mirror\/options))\.ts$/;
/** The connectors, and the moves between their databases. */
const connectorCode = /^lib\/connectors\/(?!shared\/)/;
/** These names of connectors are also plain words. They count only if code compares a name with them. */
const plainNames = ["disk", "file", "generate", "http", "log", "stdout"];
/** The texts outside of their folders that may name a connector, by the start of a path. */
const namedOutside: readonly (readonly [path: string, text: RegExp])[] = [
  // Names in the metadata of records, which buffers and dead letters store.
  ["lib/", /"(kafka\.tombstone|postgres\.lsn|mysql\.gtid)"/],
  // The field's term, and an example in a message.
  ["lib/", /tombstone of Kafka/],
  ["clients/forms/short_forms.ts", /such as \{ kafka:/],
  // Mirrors store and send the types of columns by their names in PostgreSQL.
  ["lib/", /\/postgres_types\.ts"/],
  // A refusal names the buffer that a cluster can use.
  ["lib/pipelines/plan/checks/buffer_checks.ts", /the buffer "jetstream"/],
  // The name of a library.
  ["lib/pack/bundling.ts", /\|postgres\|/],
  // Other uses of a product or a protocol: Deno KV's file, the first bytes of a file, the router's own spans.
  ["lib/core/cluster/store/", /node:sqlite/],
  ["lib/connectors/shared/formats/encoding.ts", /SQLite/],
  ["lib/core/traces/", /otlp/i],
];
/** Node.js runs these files too, beside those of `clients/`. */
const portableFiles = [
  "lib/cli/commands/copy/copy.ts",
  "lib/cli/commands/copy/copy_result.ts",
  "lib/cli/commands/once/run_once.ts",
  "lib/cli/process/deno_launcher.ts",
  "lib/cli/render.ts",
  "lib/pipelines/apply/admin_client.ts",
  "lib/pipelines/files/files.ts",
  "lib/sdk/mod.ts",
];
const reExporters = [
  "mod.ts",
  "clients/mod.ts",
  "lib/core/net/runtime/grpc.ts",
  "lib/sdk/mod.ts",
  "lib/pack/client/mod.ts",
  "lib/router/mod.ts",
];
/** The files and folders that tasks write. */
const generated = Array.from(
  readText(".gitattributes").matchAll(/^([^*\s]+)\** linguist-generated$/gm),
  ([, path]) => path!,
);
const linesMax = 400;

/** Index of a file's layer in `layers`, or -1 if it has none. */
function layerOf(path: string): number {
  if (entries.includes(path)) return layers.indexOf("clients/ctl/");
  return layerPatterns.findIndex((pattern) => pattern.test(path));
}

function readText(path: string): string {
  return Deno.readTextFileSync(new URL(path, root));
}

function isGenerated(path: string): boolean {
  return generated.some((start) => path.startsWith(start));
}

function isPure({ path, text }: Source): boolean {
  return pureFolders.some((folder) => path.startsWith(folder)) ||
    text.startsWith(pureLine);
}

/** Without comments and blank lines. A generator method begins with a star too. */
function codeLines(text: string): string[] {
  return text.split("\n").filter((line) =>
    !/^\s*(\/[/*]|\*([\s/]|$)|$)/.test(line)
  );
}

/** The violations of all files, one per line. */
function faults(find: (source: Source) => readonly string[]): string[] {
  return sources.flatMap((source) =>
    find(source).map((what) => `${source.path}: ${what}`)
  );
}

Deno.test("architecture every file has a layer, and imports nothing from above", () => {
  assert(sources.length > 20);
  assertEquals(
    faults(({ path, imports }) => {
      const layer = layerOf(path);
      if (layer < 0) return ["is in no layer of tests/architecture_test.ts"];
      return imports.filter(({ target }) =>
        target.endsWith(".ts") && layerOf(target) < layer
      ).map(({ target }) => `imports ${target}, which is in a layer above`);
    }),
    [],
  );
});

Deno.test("architecture lib/ has ten folders, and none imports from one above it", () => {
  assertEquals(
    Array.from(Deno.readDirSync(new URL("lib", root)), ({ name }) => name)
      .sort(),
    folders.toSorted(),
  );
  const rankOf = (path: string): number =>
    folders.findIndex((name) => path.startsWith(`lib/${name}/`));
  assertEquals(
    faults(({ path, imports }) =>
      imports.filter(({ target }) =>
        target.startsWith("lib/") && rankOf(target) < rankOf(path)
      ).map(({ target }) => `imports ${target}`)
    ),
    [],
  );
});

Deno.test("architecture base, core, sdk and the clients import no connector", () => {
  const connectors = new Set(matching(paths, /^lib\/connectors\//));
  const below = new Set(
    [/^lib\/base\//, /^lib\/core\//, /^lib\/sdk\//, /^clients\//]
      .flatMap((folder) => matching(paths, folder)),
  );
  assertEquals(
    faults(({ path, imports }) =>
      imports.filter(({ target }) => below.has(path) && connectors.has(target))
        .map(({ target }) => `imports ${target}`)
    ),
    [],
  );
});

Deno.test("architecture each rule names files that exist, so that it cannot pass for ever after a move", () => {
  const used = new Set(paths.map(layerOf));
  assertEquals(layers.filter((_, index) => !used.has(index)), []);
  const named = [...pureFolders, ...portableFiles, ...reExporters];
  assertEquals(named.filter((path) => !isThere(new URL(path, root))), []);
  matching(paths, connectorCode);
});

Deno.test("architecture the picture in the manual has the layers in their order", () => {
  const pictured = readText("docs/contributors/source-tree.md").matchAll(
    /^│ (\S+)/gm,
  );
  const tops = layers.map((layer) => /^\w+\/(\w+\/)?/.exec(layer)![0]);
  assertEquals(Array.from(pictured, ([, folder]) => folder), [
    ...new Set(tops),
  ]);
});

Deno.test("architecture .gitattributes marks exactly the files that say they are generated", () => {
  assertEquals(generated.filter((path) => !isThere(new URL(path, root))), []);
  assertEquals(
    faults(({ path, text }) => {
      const says =
        /^\/\/ (Generated|Written) by |`deno task options` writes it/m.test(
          text.slice(0, 300),
        );
      return says === isGenerated(path)
        ? []
        : [says ? "is not marked" : "is marked"];
    }),
    [],
  );
});

Deno.test("architecture no values are imported in a circle", () => {
  const targets = new Map(
    sources.map(({ path, imports }) => [
      path,
      imports.filter(({ typeOnly }) => !typeOnly).map(({ target }) => target),
    ]),
  );
  const done = new Set<string>();
  const visit = (path: string, trail: readonly string[]): string[] => {
    if (trail.includes(path)) {
      return [[...trail.slice(trail.indexOf(path)), path].join(" -> ")];
    }
    if (done.has(path)) return [];
    // A circle through a file that this test has not read would go unnoticed.
    if (path.endsWith(".ts") && !targets.has(path)) {
      return [`${path} is not read`];
    }
    const found = (targets.get(path) ?? []).flatMap((next) =>
      visit(next, [...trail, path])
    );
    done.add(path);
    return found;
  };
  assertEquals(sources.flatMap(({ path }) => visit(path, [])), []);
});

Deno.test("architecture only the lists of connectors and addresses are imported from their folder", () => {
  assertEquals(
    faults(({ path, imports }) =>
      imports.filter(({ target }) =>
        connectorCode.test(target) && !connectorCode.test(path) &&
        !isGenerated(path) &&
        !/\/(connectors|connector_options|addresses|cutovers)\.ts$/.test(target)
      ).map(({ target }) => `imports ${target}`)
    ),
    [],
  );
});

Deno.test("architecture no code outside of their folder names a connector", () => {
  const own = builtins.flatMap(namesOf).filter((name) =>
    !plainNames.includes(name)
  );
  const plain = `"(${plainNames.join("|")})"`;
  const naming = [
    new RegExp(`(?i:${own.join("|")})(ql)?(?![a-z\\d])`),
    new RegExp(`\\bname [!=]== ${plain}`),
    new RegExp(`${plain}.*\\.(includes|has)\\([\\w.?]*\\bname\\)`),
  ];
  const used = new Set<unknown>();
  const found = faults(({ path, text }) => {
    if (connectorCode.test(path) || isGenerated(path)) return [];
    return codeLines(text).filter((line) => {
      if (!naming.some((each) => each.test(line))) return false;
      const exception = namedOutside.find(([start, words]) =>
        path.startsWith(start) && words.test(line)
      );
      used.add(exception);
      return exception === undefined;
    }).map((line) => `names a connector: ${line.trim().slice(0, 100)}`);
  });
  assertEquals(found, []);
  assertEquals(namedOutside.filter((each) => !used.has(each)), []);
});

Deno.test("architecture one file imports grpc-js, and only lib/core/net/ uses it", () => {
  const door = "lib/core/net/runtime/grpc.ts";
  assertEquals(
    faults(({ path, imports }) =>
      imports.filter(({ target, typeOnly }) =>
        target === "@grpc/grpc-js" && path !== door ||
        target === door && !typeOnly && !path.startsWith("lib/core/net/")
      ).map(({ target }) => `imports ${target}`)
    ),
    [],
  );
});

Deno.test("architecture tests open sessions of node:http2 only with its guard", () => {
  const unguarded = sourcesIn("tests/", true).filter(({ path, text }) =>
    path.endsWith("_test.ts") && /\bhttp2\.(connect|create\w+)\(/.test(text) &&
    !text.includes("fixtures/net/guarded_http2.ts")
  );
  assertEquals(unguarded.map(({ path }) => path), []);
});

Deno.test("architecture pure files do not wait, and have no I/O, clock or random numbers", () => {
  const banned =
    /\bawait\b|\basync\b(?!: false)|\bPromise\b|\bset(Timeout|Interval|Immediate)\b|\bDate\.|\bnew Date\(\)|Math\.random|\bDeno\.|\bconsole\b|performance\.|\bcrypto\b/;
  assertEquals(
    faults((source) => {
      if (!isPure(source)) return [];
      return codeLines(source.text).filter((line) => banned.test(line))
        .map((line) => `is pure, but says: ${line.trim()}`);
    }),
    [],
  );
});

Deno.test("architecture pure files call only pure files, lib/base/ and proto/", () => {
  const callable = new Set(
    sources.filter((source) =>
      isPure(source) || /^(lib\/base|proto)\/|\/limits\.ts$/.test(source.path)
    ).map(({ path }) => path),
  );
  assertEquals(
    faults((source) =>
      isPure(source)
        ? source.imports.filter(({ target, typeOnly }) =>
          target.endsWith(".ts") && !typeOnly && !callable.has(target) &&
          !(source.path.startsWith("lib/pipelines/plan/") &&
            definitions.test(target))
        ).map(({ target }) => `is pure, but imports ${target}`)
        : []
    ),
    [],
  );
});

Deno.test("architecture clients, ctl and the kit reach Deno through one file, so they run under Node.js", () => {
  const door = "lib/base/platform.ts";
  const portable = new Set([
    ...matching(paths, /^clients\/\w+\.ts$/),
    ...matching(paths, /^clients\/ctl\/\w+\.ts$/),
    ...portableFiles,
  ]);
  // Code that needs Deno is loaded with `import()`, which this walk does not follow.
  for (const path of portable) {
    const imports = sources.find((source) => source.path === path)?.imports;
    for (const { target, typeOnly, isLate } of imports ?? []) {
      if (!typeOnly && !isLate) {
        portable.add(target);
      }
    }
  }
  assert(portable.delete(door));
  assertEquals(
    faults(({ path, text }) =>
      (portable.has(path) ? codeLines(text) : [])
        .filter((line) => /\bDeno\.\w/.test(line))
        .map((line) => `must use ${door} or a node: module for: ${line.trim()}`)
    ),
    [],
  );
});

Deno.test("architecture at their start, the clients and the kit load no library but grpc-js, and nothing that reads pipelines", () => {
  const loaded = new Set([
    "clients/mod.ts",
    "lib/sdk/mod.ts",
    "lib/pack/client/mod.ts",
  ]);
  for (const path of loaded) {
    const imports = sources.find((source) => source.path === path)?.imports;
    for (const { target, typeOnly, isLate } of imports ?? []) {
      if (!typeOnly && !isLate) loaded.add(target);
    }
  }
  const needed = [
    /^(node:|@grpc\/grpc-js|@std\/log)/,
    /^(proto\/|clients\/\w+\.ts|lib\/(base|sdk|core\/(records|net))\/)/,
    /\/limits\.ts$/,
    /^lib\/(pipelines\/apply\/admin_client|pack\/client\/mod)\.ts$/,
    // Rules that a client shares with the router.
    /^lib\/core\/cluster\/\w+\/(pull_assignments|rendezvous|rules)\.ts$/,
    /^lib\/core\/.*(credits|large_record|rejection)\.ts$/,
  ];
  assert(loaded.has("@grpc/grpc-js"));
  assertEquals(
    [...loaded].filter((path) => !needed.some((each) => each.test(path))),
    [],
  );
});

Deno.test("architecture only entry points re-export", () => {
  assertEquals(
    faults(({ path, text }) =>
      !reExporters.includes(path) &&
        /^export\s+(type\s+)?(\*|\{[^}]*\})\s*(as \w+\s+)?from/m.test(text)
        ? ["re-exports"]
        : []
    ),
    [],
  );
});

Deno.test("architecture files have at most 400 lines of code", () => {
  assertEquals(
    faults(({ path, text }) => {
      const lines = codeLines(text).length;
      return isGenerated(path) || lines <= linesMax
        ? []
        : [`has ${lines} lines of code`];
    }),
    [],
  );
});

Deno.test("architecture every pure file has a test", () => {
  assertEquals(
    faults((source) => {
      const { path } = source;
      if (!isPure(source) || /\/(types|ports|limits)\.ts$/.test(path)) {
        return [];
      }
      const test = `tests/${path.replace(/\.ts$/, "_test.ts")}`;
      try {
        Deno.statSync(new URL(test, root));
        return [];
      } catch {
        return [`has no ${test}`];
      }
    }),
    [],
  );
});

Deno.test("architecture the clock and random numbers are read in one place", () => {
  assertEquals(
    faults(({ path, text }) => {
      // The bundle contains clock.ts.
      if (
        /^lib\/(base\/(clock|random)|functions\/network_bundle)\.ts$/.test(path)
      ) {
        return [];
      }
      return /\bDate\.now\(|Math\.random\(/.test(text)
        ? ["reads the clock or draws numbers"]
        : [];
    }),
    [],
  );
});

function isThere(file: URL): boolean {
  try {
    return Deno.statSync(file).isFile || Deno.statSync(file).isDirectory;
  } catch {
    return false;
  }
}

Deno.test("architecture only released_texts.ts matches the product's own sentences", () => {
  const all = sources.filter(({ path }) => !/_(bundle|files)\.ts$/.test(path))
    .flatMap(({ text }) => codeLines(text));
  const match =
    /\/\^?(?:Cannot|Stage|Stopped) .*\/|\.(?:includes|startsWith|endsWith)\("([a-z]+(?: [a-z]+){2,})"\)/i;
  const isOwn = (line: string): boolean => {
    const [found, words] = match.exec(line) ?? [];
    return !!found && (!words ||
      all.some((other) =>
        other.includes(words) &&
        !/\.(test|includes|startsWith|endsWith)\(/.test(other)
      ));
  };
  assertEquals(
    faults(({ path, text }) =>
      /(released_texts|_bundle|page_files)\.ts$/.test(path)
        ? []
        : codeLines(text).filter(isOwn)
    ),
    [],
  );
});

Deno.test("architecture a pipeline without aggregate loads only the options of it", () => {
  const options = "lib/connectors/shared/sql/aggregate/options.ts";
  // The host loads a driver `aggregate.ts` by its URL, and only for a sink with the option.
  const isOfTotals = (path: string) =>
    /^lib\/connectors\/(shared\/sql\/aggregate\/|.*\/aggregate\.ts)/.test(
      path,
    ) &&
    path !== options;
  assert(sources.some(({ path }) => path === options));
  assertEquals(
    faults(({ path, imports }) =>
      (isOfTotals(path) ? [] : imports)
        .filter((it) => !it.typeOnly && !it.isLate && isOfTotals(it.target))
        .map(({ target }) => `must not load ${target}`)
    ),
    [],
  );
});

/** A comment, and the constants that it describes. */
const limitGroup =
  /^\/\*\*((?:(?!\*\/).)*)\*\/\n((?:(?:export )?const [^;]*;\n)+)/gms;

Deno.test("architecture a limits.ts has only limits that are shared, or that the manual shows", () => {
  const manual = readText("tests/fixtures/manual/limits.md");
  const files = sources.filter(({ path }) => path.endsWith("/limits.ts"));
  assert(files.length > 20);
  const found = files.flatMap(({ path, text }) => {
    const importers = sources.filter(({ imports }) =>
      imports.some(({ target }) => target === path)
    );
    return Array.from(text.matchAll(limitGroup)).flatMap(([group, , code]) => {
      const names = code!.match(/(?<=^export const )\w+/gm) ?? [];
      const anyName = new RegExp(`\\b(${names.join("|")})\\b`);
      const uses = (text: string) => anyName.test(codeLines(text).join("\n"));
      const users = importers.filter(({ text }) => uses(text));
      const isShown = names.some((name) =>
        new RegExp(`[{.]${name}\\}`).test(manual)
      );
      const isInOtherLimit = uses(text.replace(group, "")) ||
        users.some((user) => files.includes(user));
      return isShown || isInOtherLimit || users.length !== 1
        ? []
        : [`${path}: declare ${names.join(", ")} in ${users[0]!.path}`];
    });
  });
  assertEquals(found, []);
});

Deno.test("architecture a limit that costs a record is in a limits.ts, where the manual finds it", () => {
  assertEquals(
    faults(({ path, text }) =>
      path.endsWith("/limits.ts") ? [] : Array.from(text.matchAll(limitGroup))
        .filter(([, comment, code]) =>
          losesRecord.test(comment!.replaceAll("\n *", "")) &&
          /^[^=]*= \d/.test(code!)
        )
        .map(([, , code]) => `declares ${code!.trim()}`)
    ),
    [],
  );
});
