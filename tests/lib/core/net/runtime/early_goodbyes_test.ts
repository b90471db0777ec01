/** No leak checks: grpc-js may still be dialling an address that is gone. */
import { assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { Channel } from "../../../../../lib/core/net/channel.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import {
  identityHandlers,
  startTransform,
  transformService,
} from "../../../../fixtures/services/transform_server.ts";

const settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];
const goaway = [0, 0, 8, 7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
const goodbye = Uint8Array.from([...settings, ...goaway]);
const { getCapabilities } = transformService.methods;

Deno.test({
  name:
    "a channel survives a server that sends a GOAWAY right after its settings",
  sanitizeOps: false,
  sanitizeResources: false,
  fn: async () => {
    const closing = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const { port } = closing.addr as Deno.NetAddr;
    const served = (async () => {
      for await (const connection of closing) {
        await connection.write(goodbye);
        await connection.closeWrite();
        // Waits until the client has disconnected.
        await new Response(connection.readable).arrayBuffer().catch(() => {});
      }
    })();
    const channel = await Channel.open(`http://127.0.0.1:${port}`);
    await rejection(channel.unary(getCapabilities, {}), Code.Unavailable);
    closing.close();
    await served;
    await using _server = await startTransform(
      identityHandlers(),
      `127.0.0.1:${port}`,
    );
    const retry = { maxAttempts: 20, initialBackoffMs: 50 };
    const { message } = await channel.unary(getCapabilities, {}, { retry });
    assertEquals(message.transformId, "identity");
    await channel.close();
  },
});
