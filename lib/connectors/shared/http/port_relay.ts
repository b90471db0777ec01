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
import { TcpRelay } from "../../../base/tcp_relay.ts";
import { lastAnswersMs } from "./limits.ts";

/** Pause of a relay that cannot accept, as when the process has too many open files. Senders wait meanwhile. */
const acceptPauseMs = 50;

export interface PortServer {
  readonly server: LastingServer;
  /** Stops the server, and cuts its connections. */
  readonly cut: AbortController;
}

export class PortRelay {
  readonly #listener: Deno.TcpListener;
  readonly #relays: Map<TcpRelay, PortServer> = new Map();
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
    const own = this.#relays.entries().filter(([, it]) => it === previous);
    void Promise.all(own.map(([relay]) => relay.ended))
      .then(() => previous.cut.abort());
  }

  /** Idempotent. Answers that a server has sent still reach their senders. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#listener.close();
    this.#target.cut.abort();
    const open = [...this.#relays.keys()];
    for (const target of this.#relays.values()) target.cut.abort();
    await inTime(lastAnswersMs, Promise.all(open.map(({ ended }) => ended)));
    for (const relay of this.#relays.keys()) relay.close();
  }

  async #accept(): Promise<void> {
    while (!this.#isClosed) {
      try {
        const sender = await this.#listener.accept();
        const relay = new TcpRelay(sender, this.#target.server.addr);
        this.#relays.set(relay, this.#target);
        void relay.ended.then(() => this.#relays.delete(relay));
      } catch {
        if (!this.#isClosed) await pause(acceptPauseMs);
      }
    }
  }
}
