/**
 * The connections of each router to one server, with faults for each router alone. All routers dial
 * the same port, so `/proc` tells which process a connection comes from. It needs Linux.
 * No read of `/proc` may block: this process carries all links, and routers drop a link that stalls.
 */
import { readdir } from "node:fs/promises";
import { TcpProxy } from "../../../fixtures/net/tcp_proxy.ts";
import type { RouterNode } from "../../../fixtures/routers/router_cluster.ts";

export class Links implements AsyncDisposable {
  readonly #entrance: TcpProxy;
  readonly #links = new Map<RouterNode, TcpProxy>();

  /** `entrance` is the proxy that the routers dial. */
  constructor(entrance: TcpProxy, routers: readonly RouterNode[]) {
    this.#entrance = entrance;
    for (const router of routers) {
      this.#links.set(router, new TcpProxy(entrance.target));
    }
    entrance.route = async (clientPort) => {
      const running = routers.filter(({ runs }) => runs);
      const [socket, ...files] = await Promise.all([
        socketBetween(clientPort, entrance.port),
        ...running.map(({ process }) => filesOf(process.pid)),
      ]);
      const router = running.find((_, at) => files[at]!.includes(socket));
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
async function socketBetween(
  clientPort: number,
  serverPort: number,
): Promise<string> {
  const [client, server] = [clientPort, serverPort].map((port) =>
    `\\w+:${port.toString(16).padStart(4, "0")}`
  );
  const [, inode] = new RegExp(`${client} ${server}(?: +\\S+){6} +(\\d+)`, "i")
    .exec(await Deno.readTextFile("/proc/net/tcp")) ?? [];
  return `socket:[${inode}]`;
}

/** The process can close a file, or end, at any time. */
async function filesOf(pid: number): Promise<string[]> {
  const folder = `/proc/${pid}/fd`;
  const names = await readdir(folder).catch(() => []);
  return await Promise.all(
    names.map((name) => Deno.readLink(`${folder}/${name}`).catch(() => "")),
  );
}
