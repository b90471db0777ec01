import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { compile } from "../../../lib/pack/javascript.ts";

Deno.test("compile() leaves nothing that Node.js 20 cannot read", () => {
  const files = compile(["lib/apply/files.ts", "lib/base/log.ts"]);
  assertStringIncludes(
    files.get("lib/apply/files.js")!,
    "Symbol.asyncDispose",
  );
  assertStringIncludes(
    files.get("lib/apply/files.d.ts")!,
    "readText(path: string)",
  );
  assertStringIncludes(
    files.get("lib/base/log.js")!,
    'from "../offline/std_log/mod.js"',
  );
  assert(files.has("lib/offline/std_log/mod.js"));
  const unreadable = /^\s*(await )?using |from "(@std\/.*|.*\.ts)"/m;
  assertEquals(
    [...files.keys()].filter((path) =>
      path.endsWith(".js") && unreadable.test(files.get(path)!)
    ),
    [],
  );
});
