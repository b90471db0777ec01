/** A command loads only what it runs, since each module delays its start. */
import { assert, assertEquals } from "@std/assert";
import { posix } from "node:path";
import { parts } from "../../../lib/cli/parts.ts";
import { builtins, definitionOf } from "../../../lib/connectors/connectors.ts";
import { matching } from "../../../lib/pack/package_files.ts";
import { loadDefinition } from "../../../lib/router/hosting/worker/load_driver.ts";
import { sources } from "../../fixtures/sources.ts";

const byPath = new Map(sources.map((each) => [each.path, each]));

function reachedBy(entries: readonly string[], withLate: boolean): string[] {
  for (const path of entries) assert(byPath.has(path), path);
  const reached = new Set(entries);
  for (const path of reached) {
    for (
      const { target, typeOnly, isLate } of byPath.get(path)?.imports ?? []
    ) {
      if (!typeOnly && (withLate || !isLate)) reached.add(target);
    }
  }
  return [...reached];
}

/** The modules that load before `entries` can run. */
const loadedBy = (...entries: string[]) => reachedBy(entries, false);
/** The same, and the modules that Deno reads because a literal `import()` names them. */
const readFor = (...entries: string[]) => reachedBy(entries, true);

const everyModule = reachedBy([...byPath.keys()], true);

function assertNone(paths: readonly string[], ...unwanted: RegExp[]): void {
  // A pattern that no module has would pass for ever.
  for (const pattern of unwanted) matching(everyModule, pattern);
  assertEquals(
    paths.filter((path) => unwanted.some((each) => each.test(path))),
    [],
  );
}

const program = "clients/ctl/conveyor.ts";
const connectorCode = /^lib\/connectors\/(?!shared\/|cutovers\.ts)/;

Deno.test("conveyor reads its command line without a library of npm or Node.js", () => {
  assertEquals(loadedBy(program).filter((path) => !byPath.has(path)).sort(), [
    "@std/cli",
    "deno.json",
  ]);
});

Deno.test("once starts its Workers before Deno reads the contract, a connector or YAML", () => {
  assertNone(
    readFor(program, "lib/cli/commands/once/once.ts"),
    /^proto\//,
    connectorCode,
    /^yaml$/,
  );
});

Deno.test("once runs its router without gRPC, protobufjs, the public services and the readers of a replay", () => {
  const entry = "lib/cli/commands/once/once_command.ts";
  assertNone(loadedBy(entry), /^@grpc\//, /^protobufjs/);
  assertNone(
    readFor(entry),
    /public_services/,
    /\/dashboard\//,
    /\/backup\//,
    /row_reader/,
  );
});

Deno.test("a router starts without protobufjs, YAML and dagre", () => {
  assertNone(
    loadedBy(
      "server.ts",
      "lib/router/router_server.ts",
      "lib/router/dashboard/dashboard.ts",
    ),
    /^protobufjs/,
    /^yaml$/,
    /dagre/,
  );
});

Deno.test("a Worker reads no definition of a connector before it has a stage", () => {
  assertNone(readFor("lib/router/hosting/worker/worker.ts"), connectorCode);
});

Deno.test("a Worker finds each connector in the folder with its name", async () => {
  for (
    const { name, summary, source } of [...builtins, definitionOf("function")!]
  ) {
    const found = await loadDefinition(name);
    assertEquals(found.summary, summary);
    assertEquals(
      Object.keys(found.source?.options.type.fields ?? {}),
      Object.keys(source?.options.type.fields ?? {}),
    );
  }
});

Deno.test("each part of a command is listed by its own path, and ctl reads all ahead", () => {
  const { imports } = byPath.get("lib/cli/parts.ts")!;
  assertEquals(
    Object.keys(parts).map((name) => posix.join("lib/cli", `${name}.ts`)),
    imports.map(({ target }) => target),
  );
  assert(readFor("clients/ctl/main.ts").includes("lib/cli/parts.ts"));
});

Deno.test("the library loads the reader of pipeline files and the steps of once only for a call", () => {
  assertNone(
    loadedBy("mod.ts"),
    /^lib\/cli\/(?!commands\/(once\/(run_once|typed_chain)|copy\/copy(_result)?\.))/,
    /^lib\/pipelines\/files\//,
    /^lib\/pipelines\/apply\/(?!admin_client)/,
    /^yaml$/,
    /forms\/pipeline/,
  );
});
