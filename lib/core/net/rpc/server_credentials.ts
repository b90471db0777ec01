/** The certificates of a gRPC server in the form of grpc-js. */
import { Buffer } from "node:buffer";
import { grpc } from "../runtime/grpc.ts";
import { requireServerTls, type ServerTlsOptions } from "./server_options.ts";

/** Makes the listeners that use `credentials` use `tls` for new connections. */
export function renewCredentials(
  credentials: grpc.ServerCredentials,
  tls: ServerTlsOptions,
): void {
  // The method is protected, so it is called by its name as a string.
  credentials["updateSecureContextOptions"](
    credentialsFor(tls)._getSecureContextOptions(),
  );
}

export function credentialsFor(
  tls: ServerTlsOptions | undefined,
): grpc.ServerCredentials {
  if (tls === undefined) return grpc.ServerCredentials.createInsecure();
  const { cert, key, clientCa } = requireServerTls(tls);
  // Root certificates are always set. Otherwise the runtime adds all its authorities to the chain
  // that it sends, and handshakes fail.
  return grpc.ServerCredentials.createSsl(
    Buffer.from(clientCa ?? cert),
    [{ cert_chain: Buffer.from(cert), private_key: Buffer.from(key) }],
    clientCa !== undefined,
  );
}
