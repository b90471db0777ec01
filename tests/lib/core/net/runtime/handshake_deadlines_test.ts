import tls from "node:tls";
import { assertEquals, assertRejects } from "@std/assert";
import { installHandshakeDeadlines } from "../../../../../lib/core/net/runtime/handshake_deadlines.ts";
import { http2 } from "../../../../fixtures/net/guarded_http2.ts";

// Installed before any client or server installs the defaults.
const ms = 200;
installHandshakeDeadlines(ms);
const { Channel } = await import("../../../../../lib/core/net/channel.ts");
const { grpc } = await import("../../../../../lib/core/net/runtime/grpc.ts");
const { identityHandlers, startTransform, transformService } = await import(
  "../../../../fixtures/services/transform_server.ts"
);

/** Returns the server's end of a connection whose channel was closed after it had dialled. */
async function abandonedAt(
  silent: Deno.Listener,
  url: string,
): Promise<Deno.Conn> {
  const channel = await Channel.open(url);
  const refused = assertRejects(() =>
    channel.unary(transformService.methods.getCapabilities, {})
  );
  const connection = await silent.accept();
  await channel.close();
  await refused;
  return connection;
}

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
      using connection = await abandonedAt(
        silent,
        `${scheme}://localhost:${port}`,
      );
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

Deno.test({
  name:
    "installHandshakeDeadlines() leaves other connections of the program open",
  // grpc-js may still be dialling an address that is gone.
  sanitizeOps: false,
  sanitizeResources: false,
  fn: async () => {
    using silent = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    using open = new DisposableStack();
    const { port } = silent.addr as Deno.NetAddr;
    const address = `127.0.0.1:${port}`;
    const secure = tls.connect(port, "127.0.0.1").on("error", () => {});
    const session = http2.connect(`http://${address}`).on("error", () => {});
    const other = new grpc.Channel(
      address,
      grpc.credentials.createInsecure(),
      {},
    );
    other.getConnectivityState(true);
    for (let n = 0; n < 3; n++) open.use(await silent.accept());
    // This connection begins later, so the others are past the deadline when it ends.
    const own = await abandonedAt(silent, `http://${address}`);
    await own.readable.pipeTo(new WritableStream()).catch(() => {});
    assertEquals(
      [secure.destroyed, session.destroyed, other.getConnectivityState(false)],
      [false, false, grpc.connectivityState.CONNECTING],
    );
    secure.destroy();
    other.close();
  },
});
