/**
 * The interoperability tests of gRPC with this package on both sides. The client also calls a server on
 * node:http2, as a user's service can have it. `deno task wire:suites` runs them against Go.
 */
import { grpc } from "../../lib/core/net/runtime/grpc.ts";
import { Child } from "../fixtures/process/child.ts";
import { connectInterop, interopCases } from "./interop_client.ts";

const script = new URL("./interop_server.ts", import.meta.url);

for (const kind of ["own", "node"] as const) {
  for (const tls of [false, true]) {
    const server = `a server with HTTP/2 "${kind}"${tls ? " and TLS" : ""}`;
    Deno.test(`gRPC's interoperability tests pass with ${server}`, async (t) => {
      await using server = new Child(script, tls ? "tls" : "plain", kind);
      const client = await connectInterop(Number(await server.line()), tls);
      for (const [name, test] of Object.entries(interopCases)) {
        await t.step(name, () => test(client));
      }
      // grpc-js keeps a timer until the socket has closed, and `close` does not wait for that.
      const { READY } = grpc.connectivityState;
      server.kill("SIGKILL");
      await new Promise((resolve) =>
        client.getChannel().watchConnectivityState(READY, Infinity, resolve)
      );
      client.close();
    });
  }
}
