/** A Redis Cluster of real nodes. No node replaces a failed one by itself, unless the settings say so. */
import type { Redis } from "ioredis";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { until } from "../../fixtures/time/until.ts";
import { RedisServer } from "./redis.ts";

/** `busPort` and `peerPort` are for other nodes. With `tls-cluster yes`, `peerPort` is the port for TLS. */
export type ClusterNode = RedisServer & {
  id: string;
  busPort: number;
  peerPort: number;
};

export class RedisCluster implements AsyncDisposable {
  readonly nodes: ClusterNode[] = [];
  readonly #settings: readonly string[];

  private constructor(settings: readonly string[]) {
    this.#settings = settings;
  }

  /** Starts three primaries, each with a third of the slots, and a fourth node without slots. */
  static async start(...settings: readonly string[]): Promise<RedisCluster> {
    const cluster = new RedisCluster(settings);
    for (let n = 0; n < 3; n++) {
      const node = await cluster.#add();
      const [from, to] = [n, n + 1].map((n) => Math.floor(n * 16_384 / 3));
      await command(node, "ADDSLOTSRANGE", from!, to! - 1);
    }
    await cluster.#add();
    await cluster.#meet();
    for (const node of cluster.nodes) {
      const restart = node.restart.bind(node);
      // A node that has restarted serves no key for two seconds.
      node.restart = () =>
        restart().then(() => cluster.#untilAll("INFO", /cluster_state:ok/));
    }
    return cluster;
  }

  /** Makes the fourth node a replica. Resolves when it is online, and all nodes know its role. */
  async addReplica(primary: ClusterNode): Promise<ClusterNode> {
    const replica = this.nodes[3]!;
    await command(replica, "REPLICATE", primary.id);
    await until(async () =>
      await primary.use((redis) => redis.wait(1, 50)) > 0
    );
    await this.#untilAll("NODES", new RegExp(`^${replica.id} .*slave`, "m"));
    return replica;
  }

  async ownerOf(key: string): Promise<ClusterNode> {
    let owner: ClusterNode | undefined;
    await until(async () => {
      for (const node of this.nodes) {
        await node.use((redis) => redis.exists(key))
          .then(() => owner = node, () => {});
      }
      return owner !== undefined;
    });
    return owner!;
  }

  async use<T>(key: string, work: (redis: Redis) => Promise<T>): Promise<T> {
    return await (await this.ownerOf(key)).use(work);
  }

  /** Moves the slot of `key` as `redis-cli --cluster reshard` does. `between` runs after each step. */
  async move(
    key: string,
    from: ClusterNode,
    to: ClusterNode,
    between: (step: "marked" | "a key" | "all keys") => unknown = () => {},
  ): Promise<void> {
    const slot = await command(from, "KEYSLOT", key) as number;
    await command(to, "SETSLOT", slot, "IMPORTING", from.id);
    await command(from, "SETSLOT", slot, "MIGRATING", to.id);
    await between("marked");
    const keys = await command(from, "GETKEYSINSLOT", slot, 9) as string[];
    for (const [at, each] of keys.entries()) {
      await from.use((redis) =>
        redis.call(
          "MIGRATE",
          "127.0.0.1",
          to.peerPort,
          each,
          0,
          60_000,
          ...to.password ? ["AUTH", to.password] : [],
        )
      );
      await between(at === keys.length - 1 ? "all keys" : "a key");
    }
    await command(to, "SETSLOT", slot, "NODE", to.id);
    await command(from, "SETSLOT", slot, "NODE", to.id);
    // A node that has missed the new epoch could lose the slot to an old claim later.
    const [epoch] = /cluster_current_epoch:\d+\s/.exec(
      `${await command(to, "INFO")}`,
    )!;
    await this.#untilAll("INFO", RegExp(epoch));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node[Symbol.asyncDispose]()));
  }

  async #add(): Promise<ClusterNode> {
    const busPort = freePort();
    const tlsPort = this.#settings.includes("tls-cluster yes") ? freePort() : 0;
    const server = await RedisServer.start(
      "cluster-enabled yes",
      `cluster-port ${busPort}`,
      "cluster-node-timeout 600000",
      "cluster-allow-replica-migration no",
      "repl-diskless-sync no",
      `tls-port ${tlsPort}`,
      ...this.#settings,
    );
    const id = await command(server, "MYID") as string;
    const node = Object.assign(server, {
      id,
      busPort,
      peerPort: tlsPort || server.port,
    });
    await command(node, "SET-CONFIG-EPOCH", this.nodes.push(node));
    return node;
  }

  /** Introduces each node to all others, because gossip takes seconds. */
  async #meet(): Promise<void> {
    for (const node of this.nodes) {
      for (const { peerPort, busPort } of this.nodes) {
        if (peerPort === node.peerPort) continue;
        await command(node, "MEET", "127.0.0.1", peerPort, busPort);
      }
    }
    for (const { id } of this.nodes) await this.#untilAll("NODES", RegExp(id));
    await this.#untilAll("INFO", /cluster_state:ok/);
  }

  async #untilAll(name: string, holds: RegExp): Promise<void> {
    for (const node of this.nodes) {
      await until(async () => holds.test(`${await command(node, name)}`));
    }
  }
}

/** Runs a subcommand of CLUSTER. */
export function command(
  node: RedisServer,
  ...args: (string | number)[]
): Promise<unknown> {
  return node.use((redis) => redis.call("CLUSTER", args));
}
