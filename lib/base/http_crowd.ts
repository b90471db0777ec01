// Pure: no I/O, no clock, no randomness.
/**
 * Bounds the idle connections and the open requests of an HTTP port, because each takes memory. HTTP lets a server
 * close an idle connection at any time. So silent or dead clients cannot shut the others out.
 */

export interface HttpBounds {
  /** Open requests, and also idle connections. */
  readonly clientsMax: number;
  /** Further requests for urgent paths. */
  readonly reserve: number;
  isUrgent(path: string): boolean;
  /** Called for each refused request. */
  refused(reason: string): void;
}

export interface HttpConnection {
  destroy(): void;
}

export class HttpCrowd {
  readonly #bounds: HttpBounds;
  /** The connection that has been idle longest is first. */
  readonly #idle: Set<HttpConnection> = new Set();
  /** The other connections, with their open requests. */
  readonly #busy: Map<HttpConnection, number> = new Map();
  #requests = 0;

  constructor(bounds: HttpBounds) {
    this.#bounds = bounds;
  }

  connected(connection: HttpConnection): void {
    this.#idle.add(connection);
    if (this.#idle.size <= this.#bounds.clientsMax) return;
    const [oldest] = this.#idle;
    this.#idle.delete(oldest!);
    oldest!.destroy();
  }

  disconnected(connection: HttpConnection): void {
    this.#idle.delete(connection);
    this.#busy.delete(connection);
  }

  /** Returns why the request is refused. Otherwise it counts until `requestEnded`. */
  requestBegins(connection: HttpConnection, url: string): string | undefined {
    if (this.#isFullFor(url)) {
      const { clientsMax, refused } = this.#bounds;
      const reason =
        `The memory limit allows ${clientsMax} open requests at this port`;
      refused(reason);
      return reason;
    }
    this.#requests++;
    this.#idle.delete(connection);
    this.#busy.set(connection, (this.#busy.get(connection) ?? 0) + 1);
    return undefined;
  }

  requestEnded(connection: HttpConnection): void {
    this.#requests--;
    const open = this.#busy.get(connection);
    if (open === undefined) return;
    if (open > 1) return void this.#busy.set(connection, open - 1);
    this.#busy.delete(connection);
    this.connected(connection);
  }

  #isFullFor(url: string): boolean {
    const { clientsMax, reserve, isUrgent } = this.#bounds;
    if (this.#requests < clientsMax) return false;
    return this.#requests >= clientsMax + reserve ||
      !isUrgent(URL.parse(url)?.pathname ?? "");
  }
}
