/** Sends one request to a URL over the HTTP/2 under grpc-js, and stays until the server closes. */
import { packageHttp2 } from "./package_http2.ts";
import net from "node:net";

const url = new URL(Deno.args[0]!);
const socket = net.connect(Number(url.port), url.hostname);
socket.on("connect", () => {
  const session = packageHttp2.connect(url, {
    maxSendHeaderBlockLength: Number.MAX_SAFE_INTEGER,
    createConnection: () => socket,
  });
  session.on("error", () => {});
  const end = (): void => Deno.exit(0);
  session.on("close", end);
  session.on("goaway", end);
  const stream = session.request({ ":method": "GET", ":path": "/" });
  stream.on("error", () => {});
  stream.resume();
  stream.end();
});
