/**
 * Goal: hooks see the calls of grpc-js in one order on both sides, and no calls of other clients. Method:
 * hooks and a client of node:http2 beside those of this package.
 */
import { Buffer } from "node:buffer";
import type { ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { assertEquals } from "@std/assert";
import { grpc } from "../../../../lib/net/runtime/grpc.ts";
import { hookHttp2 } from "../../../../lib/net/runtime/http2_hooks.ts";
import { clientSessionsEnded } from "../../../../lib/net/runtime/http2_session_guard.ts";
import { isOwnHttp2Chosen } from "../../../../lib/net/runtime/own_http2.ts";
import { http2 } from "../../../fixtures/net/guarded_http2.ts";

/** Hooks see only calls over node:http2. */
const overNodeHttp2 = { ignore: isOwnHttp2Chosen() };

const seen: string[] = [];
for (const name of ["first", "second"]) {
  hookHttp2(name, {
    session: (_, side) => seen.push(`${name} ${side} session`),
    call: (_stream, _headers, side) => seen.push(`${name} ${side} call`),
  });
}
hookHttp2("first", { call: () => seen.push("never") });

const same = (bytes: Buffer): Buffer => bytes;

Deno.test(
  "hookHttp2() runs hooks on sessions and streams of grpc-js in order, each name once",
  overNodeHttp2,
  async () => {
    seen.length = 0;
    const server = new grpc.Server();
    server.addService({
      call: {
        path: "/a/b",
        requestStream: false,
        responseStream: false,
        requestSerialize: same,
        requestDeserialize: same,
        responseSerialize: same,
        responseDeserialize: same,
      },
    }, {
      call: (
        call: grpc.ServerUnaryCall<Buffer, Buffer>,
        answer: grpc.sendUnaryData<Buffer>,
      ) => answer(null, call.request),
    });
    const port = await new Promise<number>((resolve) =>
      server.bindAsync(
        "127.0.0.1:0",
        grpc.ServerCredentials.createInsecure(),
        (_, port) => resolve(port),
      )
    );
    const client = new grpc.Client(
      `127.0.0.1:${port}`,
      grpc.credentials.createInsecure(),
    );
    await new Promise<void>((resolve) => {
      client.makeUnaryRequest(
        "/a/b",
        same,
        same,
        Buffer.of(1),
        () => resolve(),
      );
    });
    const of = (what: string): string[] =>
      seen.filter((it) => it.endsWith(what));
    for (
      const what of [
        "client session",
        "server session",
        "client call",
        "server call",
      ]
    ) assertEquals(of(what), [`first ${what}`, `second ${what}`]);
    client.close();
    await clientSessionsEnded(1_000);
    await new Promise<void>((resolve) => server.tryShutdown(() => resolve()));
  },
);

Deno.test("hookHttp2() does not change how another gRPC client reads its data", async () => {
  const answer = Buffer.concat(
    ["one", "two", "three"].map((text) => {
      const prefix = Buffer.alloc(5);
      prefix.writeUInt32BE(text.length, 1);
      return Buffer.concat([prefix, Buffer.from(text)]);
    }),
  );
  const server = http2.createServer();
  server.on("stream", (stream: ServerHttp2Stream) => {
    stream.respond({ ":status": 200, "content-type": "application/grpc" });
    stream.end(answer);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const session = http2.connect(`http://127.0.0.1:${port}`);
  const request = { ":method": "POST", "content-type": "application/grpc" };

  const chunks: Uint8Array[] = [];
  const listening = session.request(request);
  listening.on("data", (chunk: Uint8Array) => chunks.push(chunk));
  await new Promise<void>((resolve) => listening.on("end", () => resolve()));
  assertEquals(Buffer.concat(chunks), answer);

  const asked: Uint8Array[] = [];
  for await (const chunk of session.request(request)) asked.push(chunk);
  assertEquals(Buffer.concat(asked), answer);

  const closed = new Promise<void>((resolve) => session.once("close", resolve));
  session.close();
  await closed;
  await new Promise<void>((resolve) => server.close(() => resolve()));
});
