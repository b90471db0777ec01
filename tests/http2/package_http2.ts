/** The HTTP/2 that the channels and servers of this package use, with the types of node:http2. */
import type http2 from "node:http2";
// This import installs the patches that the HTTP/2 relies on.
import "../../lib/core/net/runtime/grpc.ts";
import { ownHttp2 } from "../../lib/core/net/runtime/own_http2.ts";

export const packageHttp2 = ownHttp2 as unknown as Pick<
  typeof http2,
  "connect" | "createServer"
>;
