/** Runs the program of the newest release. `deno check` and programs_test.ts check its types. */
import { assertEquals } from "@std/assert";
import { runServer } from "../fixtures/process/server_process.ts";
import { onLoopback } from "../fixtures/routers/hosted_router.ts";

Deno.test("the program of the fourth release runs with this version", async () => {
  const { code, stderr } = await runServer([], {
    script: "tests/releases/fourth_program.ts",
    deno: onLoopback,
  });
  assertEquals(code, 0, stderr);
});
