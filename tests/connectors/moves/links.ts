/**
 * The connections of each router to one server, with faults for each router alone. All routers dial
 * the same port, so `/proc` tells which process a connection comes from. It needs Linux.
 */
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import type { RouterNode } from "../../fixtures/routers/router_cluster.ts";

export class Links implements AsyncDisposable {
  readonly #entrance: TcpProxy;
  readonly #links = new Map<RouterNode, TcpProxy>();

  /** `entrance` is the proxy that the routers dial. */
  constructor(entrance: TcpProxy, routers: readonly RouterNode[]) {
    this.#entrance = entrance;
    for (const router of routers) {
      this.#links.set(router, new TcpProxy(entrance.target));
    }
    entrance.route = (clientPort) => {
      const socket = socketBetween(clientPort, entrance.port);
      const router = routers.find(({ runs, process }) =>
        runs && hasOpen(process.pid, socket)
      );
      if (!router) throw new Error("The router of this connection has ended");
      return this.from(router).port;
    };
  }

  from(router: RouterNode): TcpProxy {
    return this.#links.get(router)!;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#entrance.route = () => this.#entrance.target;
    for (const link of this.#links.values()) await link[Symbol.asyncDispose]();
  }
}

/** The name that the client's socket has in `/proc/PID/fd`. */
function socketBetween(clientPort: number, serverPort: number): string {
  const [client, server] = [clientPort, serverPort].map((port) =>
    `\\w+:${port.toString(16).padStart(4, "0")}`
  );
  const [, inode] = new RegExp(`${client} ${server}(?: +\\S+){6} +(\\d+)`, "i")
    .exec(Deno.readTextFileSync("/proc/net/tcp")) ?? [];
  return `socket:[${inode}]`;
}

function hasOpen(pid: number, socket: string): boolean {
  const folder = `/proc/${pid}/fd`;
  return [...Deno.readDirSync(folder)].some(({ name }) => {
    try {
      return Deno.readLinkSync(`${folder}/${name}`) === socket;
    } catch {
      // The process has just closed this file.
      return false;
    }
  });
}
