/**
 * Keeps a port open while the servers behind it change. The relay copies the encrypted bytes of each connection to a
 * server on loopback. `reusePort` is no way out: it needs an unstable flag, and a server that stops cuts its handshakes.
 *
 *   sender A connects to :443    the relay connects it to the old server, on 127.0.0.1:40001
 *   `sendTo` the new server      A stays with the old server
 *   sender B connects to :443    the relay connects it to the new server, on 127.0.0.1:40002
 *   A closes its connection      the old server stops
 */
import type { LastingServer } from "../../../base/lasting_server.ts";
import { inTime, pause } from "../../../base/pause.ts";
import { processPermits } from "../../../base/permissions.ts";
import { lastAnswersMs } from "./limits.ts";

/** Bytes that a relay holds for each direction of a connection. Further bytes wait in the socket. */
const relayBufferBytes = 16 * 1024;
/** Pause of a relay that cannot accept, as when the process has too many open files. Senders wait meanwhile. */
const acceptPauseMs = 50;

/** The address for a server behind a relay. */
export const relayedAddress = { hostname: "127.0.0.1", port: 0 } as const;

export interface PortServer {
  readonly server: LastingServer;
  /** Stops the server, and cuts its connections. */
  readonly cut: AbortController;
}

interface Relayed {
  readonly target: PortServer;
  readonly ended: Promise<unknown>;
}

export function mayRelay(): boolean {
  return processPermits.query({ name: "net", host: relayedAddress.hostname });
}

export class PortRelay {
  readonly #listener: Deno.TcpListener;
  readonly #senders = new Map<Deno.TcpConn, Relayed>();
  #target: PortServer;
  #isClosed = false;

  /** The relay stops each server that it gets, also if it cannot listen. */
  constructor(address: Deno.TcpListenOptions, target: PortServer) {
    this.#target = target;
    try {
      this.#listener = Deno.listen(address);
    } catch (error) {
      target.cut.abort();
      throw error;
    }
    void this.#accept();
  }

  /** New connections go to `target`. The previous server stops after its last connection. */
  sendTo(target: PortServer): void {
    const previous = this.#target;
    this.#target = target;
    const own = this.#senders.values().filter((it) => it.target === previous);
    void Promise.all(own.map(({ ended }) => ended))
      .then(() => previous.cut.abort());
  }

  /** Idempotent. Answers that a server has sent still reach their senders. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#listener.close();
    this.#target.cut.abort();
    const open = [...this.#senders.values()];
    for (const { target } of open) target.cut.abort();
    await inTime(lastAnswersMs, Promise.all(open.map(({ ended }) => ended)));
    for (const sender of this.#senders.keys()) sender[Symbol.dispose]();
  }

  async #accept(): Promise<void> {
    while (!this.#isClosed) {
      try {
        const sender = await this.#listener.accept();
        const target = this.#target;
        // A failure closes the connection, which tells the sender.
        const ended = relay(sender, target.server.addr).catch(() => {})
          .then(() => this.#senders.delete(sender));
        this.#senders.set(sender, { target, ended });
      } catch {
        if (!this.#isClosed) await pause(acceptPauseMs);
      }
    }
  }
}

/** Ends when the server closes. A server can answer and close before it has read the whole request. */
async function relay(
  accepted: Deno.TcpConn,
  { hostname, port }: Deno.NetAddr,
): Promise<void> {
  using sender = accepted;
  using server = await Deno.connect({ hostname, port });
  sender.setNoDelay(true);
  server.setNoDelay(true);
  copy(sender, server).finally(() => server.closeWrite()).catch(() => {});
  await copy(server, sender);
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
