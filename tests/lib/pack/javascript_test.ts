import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { compile } from "../../../lib/pack/javascript.ts";

Deno.test("compile() links to compiled files only", {
  // TypeScript closes the input of its process, but does not wait for the exit.
  sanitizeOps: false,
  sanitizeResources: false,
}, async () => {
  const files = await compile([
    "lib/pipelines/files/files.ts",
    "lib/base/log.ts",
  ]);
  assertStringIncludes(
    files.get("lib/pipelines/files/files.d.ts")!,
    "readText(path: string)",
  );
  assertStringIncludes(
    files.get("lib/base/log.js")!,
    'from "./offline/std_log/mod.js"',
  );
  assert(files.has("lib/base/offline/std_log/mod.js"));
  const unreadable = /from "(@std\/.*|.*\.ts)"/;
  assertEquals(
    [...files.keys()].filter((path) =>
      path.endsWith(".js") && unreadable.test(files.get(path)!)
    ),
    [],
  );
});
