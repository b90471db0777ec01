import { assertEquals, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import { dashboard } from "../../../../../lib/cli/commands/status/dashboard.ts";

Deno.test("dashboard advises --router only if the default router is away", async () => {
  for (const namesRouter of [false, true]) {
    const away = new ConveyorError(Code.Unavailable, "No connection");
    const session = { namesRouter, transport: () => Promise.reject(away) };
    const { code, message } = await assertRejects(
      () => dashboard({ session } as never),
      ConveyorError,
    );
    assertEquals(code, Code.Unavailable);
    assertEquals(message.includes("Set --router"), !namesRouter);
  }
});
