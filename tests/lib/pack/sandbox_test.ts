import { assertEquals } from "@std/assert";
import { bundleDigest } from "../../../lib/function/sandbox_bundle.ts";
import { sandboxDigest } from "../../../lib/pack/sandbox.ts";

Deno.test("the bundle of the sandbox is current", async () => {
  assertEquals(bundleDigest, await sandboxDigest(), 'run "deno task sandbox"');
});
