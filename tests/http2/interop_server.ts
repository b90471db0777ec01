/**
 * The server side of gRPC's interoperability tests, with grpc-js and the options of this package. Prints
 * its port. With the argument `tls` it uses the test certificate. With `node` as the second argument, it is a
 * plain server of grpc-js on node:http2.
 */
import { setTimeout as delay } from "node:timers/promises";
import { credentialsFor } from "../../lib/core/net/rpc/server_credentials.ts";
import { resolveRpcServerOptions } from "../../lib/core/net/rpc/server_options.ts";
import { grpc } from "../../lib/core/net/runtime/grpc.ts";
import {
  echoedHeader,
  echoedTrailer,
  type OutputRequest,
  payload,
  type PayloadMessage,
  type TestHandlers,
  testService,
} from "./interop_service.ts";
import { tlsFile } from "./tls_file.ts";

/** The common part of all grpc-js calls. */
interface ServedCall {
  readonly metadata: grpc.Metadata;
  sendMetadata(metadata: grpc.Metadata): void;
}

/** Sends back the header that the client set, and returns the trailers. */
function echoMetadata(call: ServedCall): grpc.Metadata {
  const header = new grpc.Metadata();
  const trailer = new grpc.Metadata();
  for (const value of call.metadata.get(echoedHeader)) {
    header.add(echoedHeader, value);
  }
  for (const value of call.metadata.get(echoedTrailer)) {
    trailer.add(echoedTrailer, value);
  }
  call.sendMetadata(header);
  return trailer;
}

async function answer(
  call: { write(message: PayloadMessage): unknown },
  { responseParameters = [] }: OutputRequest,
): Promise<void> {
  for (const { size, intervalUs = 0 } of responseParameters) {
    if (intervalUs > 0) await delay(intervalUs / 1_000);
    call.write(payload(size));
  }
}

const handlers: TestHandlers = {
  emptyCall: (_call, callback) => callback(null, {}),
  unaryCall: (call, callback) => {
    const trailer = echoMetadata(call);
    const { responseSize = 0, responseStatus: status } = call.request;
    if (status) callback({ code: status.code, details: status.message });
    else callback(null, payload(responseSize), trailer);
  },
  streamingInputCall: (call, callback) => {
    let aggregatedPayloadSize = 0;
    call.on("data", ({ payload }: PayloadMessage) => {
      aggregatedPayloadSize += payload?.body.length ?? 0;
    });
    call.on("end", () => callback(null, { aggregatedPayloadSize }));
  },
  streamingOutputCall: async (call) => {
    await answer(call, call.request);
    call.end();
  },
  fullDuplexCall: (call) => {
    const trailer = echoMetadata(call);
    let answered = Promise.resolve();
    let isFailed = false;
    call.on("data", (request: OutputRequest) => {
      const status = request.responseStatus;
      answered = answered.then(() => answer(call, request));
      if (!status) return;
      isFailed = true;
      call.emit("error", { code: status.code, details: status.message });
    });
    call.on("end", async () => {
      await answered;
      if (!isFailed) call.end(trailer);
    });
  },
};

const credentials = credentialsFor(
  Deno.args[0] === "tls"
    ? { cert: tlsFile("server.pem"), key: tlsFile("server.key") }
    : undefined,
);
const isPlain = Deno.args[1] === "node";
if (isPlain) await import("../fixtures/net/guarded_http2.ts");
const server = new grpc.Server(isPlain ? {} : resolveRpcServerOptions());
server.addService(testService, handlers);
server.bindAsync("127.0.0.1:0", credentials, (error, port) => {
  if (error) throw error;
  Deno.stdout.writeSync(new TextEncoder().encode(`${port}\n`));
});
