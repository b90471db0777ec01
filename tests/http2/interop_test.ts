/**
 * The interoperability tests of gRPC with this package on both sides. The server runs with each available
 * HTTP/2. `deno task wire:suites` runs them against Go.
 */
import { grpc } from "../../lib/net/runtime/grpc.ts";
import { http2Variable } from "../../lib/net/runtime/own_http2.ts";
import { Child } from "../fixtures/process/child.ts";
import type { Http2Kind } from "./expected_failures.ts";
import { connectInterop, interopCases } from "./interop_client.ts";

/** Starts a server in its own process, which gets its HTTP/2 from the environment. */
function startServer(kind: Http2Kind, tls: boolean): Child {
  const before = Deno.env.get(http2Variable);
  Deno.env.set(http2Variable, kind);
  try {
    const script = new URL("./interop_server.ts", import.meta.url);
    return new Child(script, ...(tls ? ["tls"] : []));
  } finally {
    if (before === undefined) Deno.env.delete(http2Variable);
    else Deno.env.set(http2Variable, before);
  }
}

for (const kind of ["own", "node"] as const) {
  for (const tls of [false, true]) {
    const server = `a server with HTTP/2 "${kind}"${tls ? " and TLS" : ""}`;
    Deno.test(`gRPC's interoperability tests pass with ${server}`, async (t) => {
      await using server = startServer(kind, tls);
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
