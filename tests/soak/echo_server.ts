/**
 * A server to be killed. It prints its port, serves until its standard input ends, and sends a GOAWAY on
 * SIGTERM. Its argument is the port, if any.
 */
import { Buffer } from "node:buffer";
import { grpc } from "../../lib/core/net/runtime/grpc.ts";
import { ownConnection } from "../../lib/core/net/runtime/own_connections.ts";
import { echoService } from "./echo.ts";
import { say } from "./lines.ts";

const [port = "0"] = Deno.args;

const server = new grpc.Server({
  ...ownConnection,
  "grpc.max_concurrent_streams": 1_000,
});
const echo: grpc.handleUnaryCall<Buffer, Buffer> = (call, answer) =>
  answer(null, call.request);
const rss: grpc.handleUnaryCall<Buffer, Buffer> = (_call, answer) =>
  answer(null, Buffer.from(`${Deno.memoryUsage().rss}`));
server.addService(echoService, { echo, rss });
const bound = await new Promise<number>((resolve, reject) =>
  server.bindAsync(
    `127.0.0.1:${port}`,
    grpc.ServerCredentials.createInsecure(),
    (error, port) => error ? reject(error) : resolve(port),
  )
);
Deno.addSignalListener("SIGTERM", () => server.tryShutdown(() => Deno.exit()));
say(`${bound}`);
for await (const _ of Deno.stdin.readable);
Deno.exit();
