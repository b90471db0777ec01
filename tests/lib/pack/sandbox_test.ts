import { assertEquals } from "@std/assert";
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
