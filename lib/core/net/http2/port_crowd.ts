// Pure: no I/O, no clock, no randomness.
/**
 * Bounds the connections and the open calls of a port, because each takes memory even while it is idle. Only its first
 * call shows who has connected. So a connection above the bound stays as a surplus one, until that call decides.
 * A TLS handshake counts too, and gives way to later ones.
 * Urgent calls, such as those between routers, have a reserve above both bounds.
 */
import { connectionCallsMin, urgentReserveShare } from "../limits.ts";

/** Under a memory limit, a port has so many open calls for each connection that it can have. Further calls are refused. */
const callsPerConnection = 4;
/** Connections above the bound that wait for their first call. With one more, the oldest is closed. */
export const surplusConnectionsMax = 128;

export interface CrowdOptions {
  readonly connectionsMax: number;
  /** True if the method at this path may use the reserve. */
  isUrgent(path: string): boolean;
  /** Called for each refused call and each dropped connection. */
  refused(reason: string): void;
}

export interface CrowdConnection {
  /** The open calls of the connection, including the new call. */
  readonly calls: number;
  destroy(): void;
}

export interface CrowdHandshake {
  destroy(): void;
}

export class PortCrowd {
  readonly #options: CrowdOptions;
  readonly #admitted: Set<CrowdConnection> = new Set();
  /** The oldest is first. */
  readonly #surplus: Set<CrowdConnection> = new Set();
  /** The oldest is first. */
  readonly #handshakes: Set<CrowdHandshake> = new Set();
  #calls = 0;

  constructor(options: CrowdOptions) {
    this.#options = options;
  }

  /** Handshakes get the free room of the port. A full port still has some, because a router may be calling. */
  handshakeBegins(handshake: CrowdHandshake): void {
    const { connectionsMax } = this.#options;
    const room = Math.max(
      connectionsMax - this.#admitted.size,
      surplusConnectionsMax,
    );
    this.#handshakes.add(handshake);
    for (const oldest of this.#handshakes) {
      if (this.#handshakes.size <= room) return;
      this.#handshakes.delete(oldest);
      this.#refuse(`${connectionsMax} connections`);
      oldest.destroy();
    }
  }

  handshakeEnded(handshake: CrowdHandshake): void {
    this.#handshakes.delete(handshake);
  }

  connected(connection: CrowdConnection): void {
    const { connectionsMax } = this.#options;
    if (this.#admitted.size < connectionsMax) {
      return void this.#admitted.add(connection);
    }
    this.#surplus.add(connection);
    if (this.#surplus.size <= surplusConnectionsMax) return;
    const [oldest] = this.#surplus;
    this.#surplus.delete(oldest!);
    this.#refuse(`${connectionsMax} connections`);
    oldest!.destroy();
  }

  disconnected(connection: CrowdConnection): void {
    this.#admitted.delete(connection);
    this.#surplus.delete(connection);
  }

  isAdmitted(connection: CrowdConnection): boolean {
    return this.#admitted.has(connection);
  }

  /** Returns why the call is refused. Otherwise it counts until `callEnded`. */
  callBegins(connection: CrowdConnection, path: string): string | undefined {
    const { connectionsMax } = this.#options;
    if (!this.isAdmitted(connection)) {
      if (this.#isFull(this.#admitted.size, connectionsMax, path)) {
        return this.#refuse(`${connectionsMax} connections`);
      }
      this.#surplus.delete(connection);
      this.#admitted.add(connection);
    }
    const callsMax = connectionsMax * callsPerConnection;
    const hasFew = connection.calls <= connectionCallsMin;
    if (!hasFew && this.#isFull(this.#calls, callsMax, path)) {
      return this.#refuse(`${callsMax} open calls`);
    }
    this.#calls++;
    return undefined;
  }

  callEnded(): void {
    this.#calls--;
  }

  #isFull(count: number, max: number, path: string): boolean {
    if (count < max) return false;
    return count >= max * (1 + urgentReserveShare) ||
      !this.#options.isUrgent(path);
  }

  #refuse(bound: string): string {
    const reason = `The memory limit allows ${bound} at this port`;
    this.#options.refused(reason);
    return reason;
  }
}
