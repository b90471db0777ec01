import { assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { installHandshakeDeadlines } from "../../../../lib/net/runtime/handshake_deadlines.ts";
import { rejection } from "../../../fixtures/rejection.ts";

// Installed before any client or server installs the defaults.
const ms = 200;
installHandshakeDeadlines(ms);
const { Channel } = await import("../../../../lib/net/channel.ts");
const { identityHandlers, startTransform, transformService } = await import(
  "../../../fixtures/transform_server.ts"
);

for (const scheme of ["http", "https"]) {
  Deno.test({
    name:
      `installHandshakeDeadlines() closes a connection over ${scheme} whose peer is silent`,
    // grpc-js may still be dialling an address that is gone.
    sanitizeOps: false,
    sanitizeResources: false,
    fn: async () => {
      using silent = Deno.listen({ hostname: "127.0.0.1", port: 0 });
      const { port } = silent.addr as Deno.NetAddr;
      const refused = rejection(
        Channel.connect(`${scheme}://localhost:${port}`, {
          connectTimeoutMs: 50,
        }),
        Code.Unavailable,
      );
      using connection = await silent.accept();
      await refused;
      let bytes = 0;
      const read = new Uint8Array(1_000);
      for (;;) {
        const some = await connection.read(read).catch(() => null);
        if (some === null) break;
        bytes += some;
      }
      assertEquals(bytes > 0, true);
    },
  });
}

Deno.test("installHandshakeDeadlines() does not close a connection whose peer has answered", async () => {
  await using server = await startTransform(identityHandlers());
  const channel = await Channel.connect(server.url);
  const endMs = performance.now() + 2 * ms;
  while (performance.now() < endMs) {
    await channel.unary(transformService.methods.getCapabilities, {});
  }
  assertEquals(channel.losses, 0);
  await channel.close();
});
