import { assert, assertEquals } from "@std/assert";
import { bundleDigest } from "../../../lib/functions/sandbox_bundle.ts";
import { readSource } from "../../../lib/pack/package_files.ts";
import { sandboxDigest, sandboxFiles } from "../../../lib/pack/sandbox.ts";

Deno.test("the bundle of the sandbox is current", async () => {
  assertEquals(bundleDigest, await sandboxDigest(), 'run "deno task sandbox"');
});

Deno.test("the sandbox uses each limit that it contains, so no other limit outdates its bundle", () => {
  const { limits = [], code = [] } = Object.groupBy(
    sandboxFiles(),
    (path) => path.endsWith("/limits.ts") ? "limits" : "code",
  );
  const used = new Set(code.flatMap((path) => readSource(path).split(/\W+/)));
  const names = limits.flatMap((path) =>
    readSource(path).match(/(?<=^export const )\w+/gm)!
  );
  assertEquals(names.filter((name) => !used.has(name)), []);
});

Deno.test("the bundles name only files that exist", () => {
  for (const name of ["network_bundle", "sandbox_bundle"]) {
    const paths = readSource(`lib/functions/${name}.ts`)
      .match(/(?<=\/\/ )lib\/[\w/]+\.ts/g) ?? [];
    assert(paths.length > 0, `${name} names no file`);
    const known = sandboxFiles();
    const unknown = paths.filter((path) => !known.includes(path));
    assertEquals(unknown, [], "run: deno task sandbox");
  }
});
