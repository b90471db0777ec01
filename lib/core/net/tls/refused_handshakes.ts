/**
 * Logs why TLS handshakes of a server fail. grpc-js 1.14.7 reports none of them.
 *
 * The runtime itself must refuse a bad client certificate, although it tells the client no reason.
 * If the server kept the connection to send one, the client would get a session ticket, and Deno
 * 2.9.10 counts each resumed session as authorized, also that of a refused certificate.
 */
import type { Socket } from "node:net";
import { plainClient } from "../../../base/address_forms.ts";
import type { TLSSocket } from "node:tls";
import { systemCodeOf } from "../../../base/platform.ts";
import { RareWarnings } from "../rare_warnings.ts";
import type { grpc } from "../runtime/grpc.ts";
import { onListener } from "../runtime/listeners.ts";
import { certificateFault } from "./certificate_fault.ts";
import { isServerRefused, reasonAtServer } from "./refusal_reasons.ts";
import { tlsSocketOf } from "./tls_socket.ts";

/** Facts about a client, saved early because a refused socket no longer has them. */
interface Client {
  readonly address: string | undefined;
  fault?: string | undefined;
}

/** Must be called before `server` listens. `ownCert` returns its current certificate, as PEM. */
export function logRefusedHandshakes(
  server: grpc.Server,
  ownCert: () => string,
): void {
  const warnings = new RareWarnings();
  const clients = new WeakMap<TLSSocket, Client>();
  const onConnection = (plain: Socket): void => {
    const socket = tlsSocketOf(plain);
    if (socket === undefined) return;
    const client: Client = { address: plain.remoteAddress };
    clients.set(socket, client);
    socket.prependOnceListener("secure", () => {
      client.fault = certificateFault(
        "client",
        () => socket.getPeerCertificate().raw,
      );
    });
  };
  const onRefused = (error: Error, socket: TLSSocket): void => {
    const { address = "unknown", fault } = clients.get(socket) ?? {};
    const code = String(socket.authorizationError ?? systemCodeOf(error));
    const ownFault = isServerRefused(code)
      ? certificateFault("server", ownCert)
      : undefined;
    const reason = fault ?? ownFault ?? reasonAtServer(code, error.message);
    if (reason === undefined) return;
    warnings.warn("TLS handshake failed", {
      client: plainClient(address),
      reason,
    });
  };
  onListener(server, (listener) =>
    listener.on("connection", onConnection)
      .prependListener("tlsClientError", onRefused));
}
