/**
 * Allows TLS connections to IP addresses. In the handshake, grpc-js 1.14.7 sends the dialled host
 * as the server name. An IP address is not permitted there (RFC 6066, section 3), and the runtime
 * throws an error that nobody can catch. Without a server name, the server sends its default
 * certificate, which is checked against the address as usual.
 */
import { isIP } from "node:net";
import type { grpc } from "./grpc.ts";

/** The part of a connector with the TLS options. */
interface TlsConnector {
  readonly connectionOptions?: { servername?: string };
}

/** Changes `credentials` so that they never send an IP address as the server name. */
export function withoutIpServerName(
  credentials: grpc.ChannelCredentials,
): grpc.ChannelCredentials {
  const make = credentials._createSecureConnector.bind(credentials);
  credentials._createSecureConnector = (...args) => {
    const connector = make(...args);
    const { connectionOptions } = connector as TlsConnector;
    if (connectionOptions && isIP(connectionOptions.servername ?? "") !== 0) {
      delete connectionOptions.servername;
    }
    return connector;
  };
  return credentials;
}
