/**
 * Copies the bytes of a connection to a server on loopback, and back. It has two uses that the runtime lacks: a port
 * can change its server, and a server can end a TLS handshake, by cutting the relay before it.
 */
import { processPermits } from "./permissions.ts";

/** Bytes that a relay holds for each direction of a connection. Further bytes wait in the socket. */
const relayBufferBytes = 16 * 1024;

/** The address for a server behind a relay. */
export const relayedAddress = { hostname: "127.0.0.1", port: 0 } as const;

/** The open relays of this thread, by `linkName`. */
const relays: Map<string, TcpRelay> = new Map();

export function mayRelay(): boolean {
  return processPermits.query({ name: "net", host: relayedAddress.hostname });
}

/** The relay behind a connection that a server has accepted from `client`, if that relay is open. */
export function relayBetween(
  client: Deno.NetAddr,
  server: Deno.NetAddr,
): TcpRelay | undefined {
  return relays.get(linkName(client, server));
}

function linkName(client: Deno.NetAddr, server: Deno.NetAddr): string {
  return `${client.hostname}:${client.port} ${server.hostname}:${server.port}`;
}

export class TcpRelay {
  /** Resolves when both connections are closed. A failure closes them too, which tells the sender. */
  readonly ended: Promise<void>;
  readonly #sockets: DisposableStack = new DisposableStack();

  constructor(sender: Deno.TcpConn, server: Deno.NetAddr) {
    this.#sockets.use(sender);
    const close = (): void => this.close();
    this.ended = this.#run(sender, server).then(close, close);
  }

  /** Idempotent. */
  close(): void {
    this.#sockets.dispose();
  }

  /** Ends when the server closes. A server can answer and close before it has read the whole request. */
  async #run(sender: Deno.TcpConn, address: Deno.NetAddr): Promise<void> {
    const { hostname, port } = address;
    const server = await Deno.connect({ hostname, port });
    if (this.#sockets.disposed) return server.close();
    this.#sockets.use(server);
    const name = linkName(server.localAddr, address);
    relays.set(name, this);
    this.#sockets.defer(() => relays.delete(name));
    sender.setNoDelay(true);
    server.setNoDelay(true);
    copy(sender, server).finally(() => server.closeWrite()).catch(() => {});
    await copy(server, sender);
  }
}

async function copy(from: Deno.Conn, to: Deno.Conn): Promise<void> {
  const buffer = new Uint8Array(relayBufferBytes);
  for (;;) {
    const length = await from.read(buffer);
    if (length === null) return;
    let sent = 0;
    while (sent < length) sent += await to.write(buffer.subarray(sent, length));
  }
}
