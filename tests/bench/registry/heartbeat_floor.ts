// deno-lint-ignore-file no-console -- speaks to its parent by lines
/** The floor of heartbeats: plain grpc-js that answers each with the same bytes. Prints its address. */
import { Buffer } from "node:buffer";
import { grpc } from "../../../lib/core/net/runtime/grpc.ts";
import { ownConnection } from "../../../lib/core/net/runtime/own_connections.ts";
import { registryService } from "../../../proto/services.ts";

const { heartbeat } = registryService.methods;
const answer = Buffer.from(heartbeat.response.encode({
  acknowledged: true,
  nextHeartbeatDeadline: { seconds: 15n, nanos: 0 },
}));
const asItIs = (bytes: Buffer) => bytes;
const server = new grpc.Server(ownConnection);
server.addService({
  heartbeat: {
    path: heartbeat.path,
    requestStream: true,
    responseStream: true,
    requestSerialize: asItIs,
    requestDeserialize: asItIs,
    responseSerialize: asItIs,
    responseDeserialize: asItIs,
  },
}, {
  heartbeat: (call: grpc.ServerDuplexStream<Buffer, Buffer>) => {
    call.on("data", () => call.write(answer));
    call.on("end", () => call.end());
  },
});
server.bindAsync(
  "127.0.0.1:0",
  grpc.ServerCredentials.createInsecure(),
  (_error, port) => console.log(`http://127.0.0.1:${port}`),
);
