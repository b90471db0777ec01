/**
 * Finds the server that has the stream. A stage uses one slot of a Redis Cluster, so it needs no map of
 * slots. It follows MOVED and ASK, and asks another node if its node fails. The library's cluster
 * client would queue and repeat commands, which hides an outage.
 */
import type { Redis } from "ioredis";
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import { pause } from "../../base/pause.ts";
import { brokerConnectionsMax } from "../shared/connection/limits.ts";
import {
  type Connections,
  joinPool,
  type Pool,
} from "../shared/connection/pool.ts";
import type { Redialer } from "../shared/connection/redialer.ts";
import { Shared } from "../shared/connection/shared.ts";
import { hostOf } from "../shared/contract/option.ts";
import {
  isReply,
  nodeConnection,
  NodeError,
  serverInfo,
} from "./connection.ts";
import { type RedisOptions, redisPort } from "./definition.ts";
import { addressOf, type Redirect, redirectOf } from "./redirect.ts";
import { Sentinels } from "./sentinels.ts";

/** Nodes of a Redis Cluster that one command tries, and the pause after the second. Then it fails. */
const redisHopsMax = 16;
const redisHopPauseMs = 50;

/** Errors that any command would get. After another error, the server is used as a single one. */
const refusesAll = /^(LOADING|BUSY|NOAUTH|DENIED|MASTERDOWN|ERR max number)/;

/** What a stage knows about its servers. It outlives the connections. */
export class Route {
  readonly #options: RedisOptions;
  readonly #given: readonly string[];
  #addresses: readonly string[];
  #mayAsk: boolean;
  readonly #asked = new WeakSet<Redis>();
  /** The `host:port` that gets the next command. */
  current: string;

  constructor(options: RedisOptions) {
    this.#options = options;
    this.current = hostOf(options.url, redisPort);
    this.#mayAsk = !options.sentinel;
    this.#addresses = this.#given = [
      ...new Set([this.current, ...options.nodes ?? []]),
    ];
  }

  get stream(): string {
    return this.#options.stream;
  }

  connect(): Connection {
    return new Connection(this, this.#options);
  }

  /** Turns to the next node, unless another call has left this one already. */
  leave(address: string): void {
    if (address !== this.current) return;
    const all = this.#addresses;
    this.current = all[(all.indexOf(address) + 1) % all.length]!;
  }

  /** Asks each connection once for the nodes of its cluster. */
  async learn(redis: Redis, address: string): Promise<void> {
    if (!this.#mayAsk || this.#asked.has(redis)) return;
    try {
      const ranges = await redis.cluster("SLOTS");
      const found = ranges.flatMap(([, , ...nodes]) =>
        nodes.map(([host, port]) => addressOf(host, port, address))
      );
      this.#addresses = [...new Set([...this.#given, ...found])];
      this.#asked.add(redis);
    } catch (error) {
      const words = messageOf(error);
      if (!isReply(error) || refusesAll.test(words)) throw error;
      const isUnknown = words.startsWith("ERR unknown command");
      if (isUnknown && (await serverInfo(redis))("sentinel_masters")) {
        throw new ConveyorError(
          Code.FailedPrecondition,
          `Redis at ${address} is a Sentinel: set "sentinel.master" to the name of the primary`,
        );
      }
      // Servers that are no cluster would each get a part of the records.
      if (this.#addresses.length > 1 && words.includes("support disabled")) {
        throw new ConveyorError(
          Code.FailedPrecondition,
          `Redis at ${address} is not in a cluster: check "url", or remove "nodes"`,
        );
      }
      this.#mayAsk = false;
    }
  }
}

/** A connection to the server of the stream, for a single use. */
export function redisConnection(options: RedisOptions): Connection {
  return new Route(options).connect();
}

const pools = new Shared<Pool<Connection>>();

/** Each call has its connection alone, because WAIT blocks it. */
export function joinRedis(options: RedisOptions): Connections<Connection> {
  const { url, nodes, username, password, tls, sentinel } = options;
  const route = new Route(options);
  const { use, close } = joinPool(
    pools,
    [url, nodes, username, password, tls, sentinel],
    {
      server: `Redis at ${route.current}`,
      open: () => route.connect(),
      max: brokerConnectionsMax,
    },
  );
  return {
    use: (work, call) =>
      use((connection, loan) => {
        connection.serve(route);
        return work(connection, loan);
      }, call),
    close,
  };
}

export class Connection implements AsyncDisposable {
  #route: Route;
  /** Errors name its stream. */
  readonly #options: RedisOptions & { stream: string };
  readonly #nodes = new Map<string, Redialer<Redis>>();
  readonly #sentinels: Sentinels | undefined;
  #isClosed = false;

  constructor(route: Route, options: RedisOptions) {
    this.#route = route;
    this.#options = { ...options };
    this.#sentinels = options.sentinel && new Sentinels(options);
  }

  /** The replicas that a Sentinel could promote. Undefined without Sentinels. */
  async promotable(): Promise<number | undefined> {
    return (await this.#sentinels?.primary())?.replicas;
  }

  /** Continues for another stage with the same servers and login. */
  serve(route: Route): void {
    this.#route = route;
    this.#options.stream = route.stream;
  }

  /**
   * Runs `work`, and runs it again if a node has redirected one of its commands. A command whose answer
   * is lost is not repeated. Rejects only with a ConveyorError.
   */
  async use<T>(work: (redis: Redis) => T | Promise<T>): Promise<T> {
    if (this.#sentinels) {
      const { address } = await this.#sentinels.primary();
      return await this.#node(address, false).use(work);
    }
    const route = this.#route;
    const unreached = new Set<string>();
    let redirect: Redirect | undefined;
    for (let hops = 1;; hops++) {
      const address = redirect?.address ?? route.current;
      const node = this.#node(address, redirect?.kind === "ask");
      let isReached = false;
      try {
        return await node.use(async (redis) => {
          if (redirect?.kind !== "ask") await route.learn(redis, address);
          isReached = true;
          return await work(redis);
        });
      } catch (error) {
        if (!(error instanceof NodeError)) throw error;
        const { reply } = error;
        if (!isReached || !reply || reply.startsWith("CLUSTERDOWN")) {
          route.leave(address);
        }
        if (hops === redisHopsMax) throw error;
        if (!isReached) {
          // If the cluster has named this node, no other node can help.
          if (redirect || unreached.add(address).has(route.current)) {
            throw error;
          }
          continue;
        }
        redirect = redirectOf(reply ?? "", address);
        if (!redirect && !reply?.startsWith("TRYAGAIN")) throw error;
        if (redirect?.kind === "moved") route.current = redirect.address;
        // The nodes disagree, or the keys are on two nodes. Both end when the slot has moved.
        if (hops > 2) await pause(redisHopPauseMs);
      }
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const all = [...this.#nodes.values(), this.#sentinels];
    await Promise.all(all.map((each) => each?.close()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #node(address: string, isAsking: boolean): Redialer<Redis> {
    if (this.#isClosed) {
      throw new ConveyorError(Code.Unavailable, "The connector is closed");
    }
    const name = `${address} ${isAsking}`;
    const node = this.#nodes.get(name) ??
      nodeConnection(
        this.#options,
        address,
        isAsking ? askBeforeEachCommand : undefined,
      );
    this.#nodes.set(name, node);
    return node;
  }
}

/** A node that imports a slot serves its keys only to a command that follows ASKING. */
function askBeforeEachCommand(redis: Redis): void {
  const send = redis.sendCommand.bind(redis);
  redis.sendCommand = (command) => {
    // If ASKING fails, the command fails too, and reports it.
    if (command.name !== "asking") redis.asking().catch(() => {});
    return send(command);
  };
}
