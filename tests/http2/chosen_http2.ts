/** The HTTP/2 that the channels and servers of this package use, with the types of node:http2. */
import http2 from "node:http2";
// This import installs the guards, if node:http2 is chosen.
import "../../lib/net/runtime/grpc.ts";
import { isOwnHttp2Chosen, ownHttp2 } from "../../lib/net/runtime/own_http2.ts";

export const chosenHttp2: Pick<typeof http2, "connect" | "createServer"> =
  isOwnHttp2Chosen() ? ownHttp2 as unknown as typeof http2 : http2;
