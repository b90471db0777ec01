import http2 from "node:http2";
import tls from "node:tls";
import { assert, assertEquals } from "@std/assert";
import { Session } from "../../../../../lib/core/net/http2/session.ts";

const functions = () => [
  tls.connect,
  http2.connect,
  http2.createServer,
  http2.createSecureServer,
];
// Read before the package is loaded.
const original = functions();
const { grpc } = await import("../../../../../lib/core/net/runtime/grpc.ts");
const { ownConnection } = await import(
  "../../../../../lib/core/net/runtime/own_connections.ts"
);
await import("../../../../../lib/sdk/mod.ts");

/** The parts of grpc-js that hold the sessions. */
interface Served {
  readonly http2Servers: ReadonlyMap<
    unknown,
    { readonly sessions: ReadonlySet<unknown> }
  >;
}

for (
  const [whose, options] of [
    ["this package", ownConnection],
    ["the program", {}],
  ] as const
) {
  Deno.test({
    name:
      `installOwnHttp2() chooses the HTTP/2 for a server of ${whose}, and leaves node:http2 and node:tls as they are`,
    fn: async () => {
      const server = new grpc.Server(options);
      const port = await new Promise<number>((resolve) =>
        server.bindAsync(
          "127.0.0.1:0",
          grpc.ServerCredentials.createInsecure(),
          (_, port) => resolve(port),
        )
      );
      using client = await Deno.connect({ hostname: "127.0.0.1", port });
      const buffer = new Uint8Array(1_024);
      // A server begins its session with its settings.
      assert(await client.read(buffer));
      const [listener] = (server as unknown as Served).http2Servers.values();
      const [session] = listener!.sessions;
      assert(session);
      assertEquals(session instanceof Session, options === ownConnection);
      assertEquals(functions(), original);
      server.forceShutdown();
      while (await client.read(buffer).catch(() => null) !== null);
    },
  });
}
