import { assert, assertEquals } from "@std/assert";

/** V8 discards the code that reads bytes only once in each thread, and its trace tells when. */
async function discardsAtLoad(module: string): Promise<boolean> {
  const script = `import "${import.meta.resolve(`../../../lib/${module}`)}";`;
  const { success, stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["eval", "--v8-flags=--trace-protector-invalidation", script],
  }).output();
  assert(success);
  return new TextDecoder().decode(stdout).includes("ArrayBufferDetaching");
}

Deno.test("a router and a Worker move their first buffer as they load, so they keep their compiled code under load", async () => {
  const modules = [
    "base/first_move.ts",
    "core/net/runtime/release_bytes.ts",
    "router/hosting/worker/link.ts",
  ];
  const found = await Promise.all(modules.map(discardsAtLoad));
  assertEquals(found, [false, true, true]);
});
