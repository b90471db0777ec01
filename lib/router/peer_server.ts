/**
 * The server for other nodes. A router that is alone does not listen for others, as the port may be
 * in use or not permitted. It starts to listen when the first other node joins.
 */
import { Code, ConveyorError } from "../base/errors.ts";
import {
  forbiddenAddress,
  type Permits,
  processPermits,
} from "../base/permissions.ts";
import type { RpcServer } from "../core/net/rpc/server.ts";

export class PeerServer {
  readonly #server: Pick<RpcServer, "listen">;
  readonly #raftAddr: string;
  readonly #fail: (reason: Error) => void;
  readonly #permits: Pick<Permits, "query">;
  #hasPeers = false;
  /** Whether the services were added. */
  #isComplete = false;
  #listening: Promise<string> | undefined;

  /** `fail` is called if there are other nodes and the server cannot listen. */
  constructor(
    server: Pick<RpcServer, "listen">,
    raftAddr: string,
    fail: (reason: Error) => void,
    permits: Pick<Permits, "query"> = processPermits,
  ) {
    this.#server = server;
    this.#raftAddr = raftAddr;
    this.#fail = fail;
    this.#permits = permits;
  }

  /** The log says that there are other nodes. */
  peersFound(): void {
    this.#hasPeers = true;
    if (this.#isComplete) this.listen().catch(this.#fail);
  }

  /** All services were added. Resolves with the address if other nodes must reach this one. */
  async start(isReachable: boolean): Promise<string | undefined> {
    this.#isComplete = true;
    return isReachable || this.#hasPeers ? await this.listen() : undefined;
  }

  /** Starts to listen if needed. Resolves with `host:port`. */
  listen(): Promise<string> {
    return this.#listening ??= this.#listen().catch((error) => {
      this.#listening = undefined;
      throw error;
    });
  }

  async #listen(): Promise<string> {
    const forbidden = forbiddenAddress(this.#raftAddr, this.#permits);
    if (forbidden) throw new ConveyorError(Code.PermissionDenied, forbidden);
    return await this.#server.listen(this.#raftAddr, "raftAddr");
  }
}
