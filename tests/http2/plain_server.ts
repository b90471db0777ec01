/**
 * Answers every request with a short text over the HTTP/2 under grpc-js, because h2spec and h2load do not
 * speak gRPC. Prints its port. The argument is the delay of each answer in ms.
 */
import { Buffer } from "node:buffer";
import type http2 from "node:http2";
import type { AddressInfo } from "node:net";
import { packageHttp2 } from "./package_http2.ts";

const content = Buffer.from("An answer of some bytes");
const answerMs = Number(Deno.args[0] ?? 0);
const options = {
  maxSendHeaderBlockLength: Number.MAX_SAFE_INTEGER,
  settings: { maxConcurrentStreams: 100 },
};
const server = packageHttp2.createServer(options);
server.on("stream", (stream: http2.ServerHttp2Stream) => {
  stream.on("error", () => {});
  stream.resume();
  if (answerMs === 0) answer(stream);
  else setTimeout(answer, answerMs, stream);
});
function answer(stream: http2.ServerHttp2Stream): void {
  if (stream.destroyed) return;
  stream.respond({ ":status": 200, "content-type": "text/plain" });
  stream.write(content);
  stream.end();
}
server.on("sessionError", () => {});
server.listen(0, "127.0.0.1", () => {
  const { port } = server.address() as AddressInfo;
  Deno.stdout.writeSync(new TextEncoder().encode(`${port}\n`));
});
