/** The bundle keeps the paths of the modules that are imported late. A miss would show only when one is needed. */
import { assertEquals } from "@std/assert";
import { builtins } from "../../../lib/connectors/connectors.ts";
import { entries } from "../../../lib/pack/command_bundle.ts";
import { sourceFiles } from "../../../lib/pack/package_files.ts";

Deno.test("the bundle has an entry for each connector, for the Worker, and for a part of a command", () => {
  const bundled = entries();
  const needed = [
    ...builtins.map(({ name }) => `lib/connectors/${name}/definition.ts`),
    "lib/router/hosting/worker/worker.ts",
    "lib/cli/commands/once/once.ts",
  ];
  assertEquals(needed.filter((path) => !bundled.has(path)), []);
});

Deno.test("each entry of the bundle is a source file", () => {
  assertEquals([...entries().difference(new Set(sourceFiles()))], []);
});
