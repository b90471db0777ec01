/**
 * The gRPC service of the soak test. It returns the bytes that it gets, and reports the memory of the
 * server.
 */
import type { Buffer } from "node:buffer";
import type { grpc } from "../../lib/core/net/runtime/grpc.ts";

export type Grpc = typeof grpc;

const identity = (bytes: Buffer): Buffer => bytes;

function unary(path: string): grpc.MethodDefinition<Buffer, Buffer> {
  return {
    path,
    requestStream: false,
    responseStream: false,
    requestSerialize: identity,
    requestDeserialize: identity,
    responseSerialize: identity,
    responseDeserialize: identity,
  };
}

export const echoService = {
  echo: unary("/soak.Echo/Echo"),
  rss: unary("/soak.Echo/Rss"),
} as const;

/** A client that reconnects within 50 ms after it has lost its server. */
export function dial({ Client, credentials }: Grpc, port: number): grpc.Client {
  return new Client(`127.0.0.1:${port}`, credentials.createInsecure(), {
    "grpc.initial_reconnect_backoff_ms": 50,
    "grpc.max_reconnect_backoff_ms": 50,
    // Otherwise channels to the same address share one connection.
    "grpc.use_local_subchannel_pool": 1,
  });
}

/** Makes one call with a timeout of 10 seconds. */
export function call(
  client: grpc.Client,
  method: keyof typeof echoService,
  request: Buffer,
): Promise<Buffer> {
  return new Promise((resolve, reject) =>
    client.makeUnaryRequest(
      echoService[method].path,
      identity,
      identity,
      request,
      { deadline: Date.now() + 10_000 },
      (error, response) => error ? reject(error) : resolve(response!),
    )
  );
}
