/** Three routers with one pipeline from the orders to each target, and all links between these parts. */
import { assertEquals } from "@std/assert";
import { AdminClient } from "../../../../lib/pipelines/apply/admin_client.ts";
import { TcpProxy } from "../../../fixtures/net/tcp_proxy.ts";
import type {
  ServerProcess,
  ServerProcessOptions,
} from "../../../fixtures/process/server_process.ts";
import {
  RouterCluster,
  type RouterNode,
} from "../../../fixtures/routers/router_cluster.ts";
import { until } from "../../../fixtures/time/until.ts";
import type { Chance } from "../../../simulation/chance.ts";
import type { KafkaServer } from "../../../fixtures/servers/kafka.ts";
import type { OpenSearch } from "../../../fixtures/servers/opensearch.ts";
import type { PostgresServer } from "../../../fixtures/servers/postgres.ts";
import { Links } from "./links.ts";
import { Orders, partitions } from "./orders.ts";
import {
  kafkaTarget,
  openSearchTarget,
  postgresTarget,
  serviceTarget,
  type Target,
} from "./targets.ts";

export interface Servers {
  readonly kafka: KafkaServer;
  readonly openSearch: OpenSearch;
  readonly postgres: PostgresServer;
}

/** Its pause is part of the load, and waits for nothing. It keeps records inside the function, where a fault can find them. */
const slowFunction = `export default async (record) => {
  await new Promise((done) => setTimeout(done, 2));
  return record;
}`;

export class Trial implements AsyncDisposable {
  cluster!: RouterCluster;
  orders!: Orders;
  targets: readonly Target[] = [];
  /** Each process that a router has had. */
  readonly processes: (readonly [RouterNode, ServerProcess])[] = [];
  readonly #options: ServerProcessOptions;
  readonly #owned = new AsyncDisposableStack();
  #toRouters: readonly Links[] = [];
  #toTargets: readonly Links[] = [];

  constructor(options: ServerProcessOptions) {
    this.#options = options;
  }

  get routers(): readonly RouterNode[] {
    return this.cluster.nodes;
  }

  /** Starts the routers, the pipelines and the load. `name` is a new name for topics, table and index. */
  async open(servers: Servers, name: string, chance: Chance): Promise<void> {
    const owned = this.#owned, { kafka } = servers;
    const entrances: TcpProxy[] = [];
    this.cluster = owned.use(
      await RouterCluster.start(3, this.#options, [
        "--connector-hosts=*",
      ], (raftPort) => {
        entrances.push(owned.use(new TcpProxy(raftPort)));
        return entrances.at(-1)!.port;
      }),
    );
    for (const each of this.routers) this.processes.push([each, each.process]);
    const linksOf = (entrance: TcpProxy): Links =>
      owned.use(new Links(entrance, this.routers));
    this.#toRouters = entrances.map(linksOf);
    // The first connections were made before they could be told apart.
    for (const entrance of entrances) entrance.cut();

    const topic = `${name}_in`;
    await kafka.createTopic(topic, partitions);
    this.targets = await Promise.all([
      postgresTarget(servers.postgres, name, owned),
      openSearchTarget(servers.openSearch, name, owned),
      kafkaTarget(kafka, name),
      serviceTarget(this.cluster.urls, owned),
    ]);
    this.#toTargets = this.targets.map(({ entrance }) => linksOf(entrance));
    const source = { kafka: { brokers: [kafka.address], topic } };
    await this.cluster.apply(
      this.targets.map((target) => pipeline(source, target, chance))
        .join("\n---\n"),
    );
    this.orders = owned.use(new Orders(kafka, topic));
  }

  targetLinks(router: RouterNode): TcpProxy[] {
    return this.#toTargets.map((links) => links.from(router));
  }

  /** The links between a router and these others, in both directions. */
  peerLinks(router: RouterNode, peers = this.routers): TcpProxy[] {
    const to = (node: RouterNode) => this.#toRouters[node.id - 1]!;
    return peers.filter((peer) => peer !== router)
      .flatMap((peer) => [to(peer).from(router), to(router).from(peer)]);
  }

  async start(router: RouterNode): Promise<void> {
    this.processes.push([router, router.start(this.#options)]);
    await router.ready();
  }

  async stop(router: RouterNode): Promise<void> {
    assertEquals(await router.stop(), 0, `exit code of router ${router.id}`);
  }

  /** Resolves when each partition has passed the present orders at each target. */
  async progress(): Promise<void> {
    const firstId = this.orders.laterId;
    await until(() => this.orders.nextId >= firstId + partitions);
    for (const { name, read } of this.targets) {
      let seen = new Set<number>();
      await until(async () => {
        seen = new Set((await read(firstId)).map(({ id }) => id % partitions));
        if (seen.size < partitions) await this.orders.ticks(3);
        return seen.size === partitions;
      }, {
        progress: async () =>
          (await read(0)).filter(({ id }) => id < firstId).length,
      }).catch((cause) => {
        const message = `${name} gets only the partitions [${[...seen]}]`;
        throw new Error(message, { cause });
      });
    }
  }

  /** Resolves when the other routers pull all partitions. A busy router can have a longer lease. */
  movedFrom(router: RouterNode): Promise<void> {
    const others = this.routers.filter((each) => each !== router);
    const all = partitions * this.targets.length;
    return until(async () => {
      await this.orders.ticks(3);
      return await sumOf(/^conveyor_pulls\b/, others) >= all;
    });
  }

  /** True if no router has a record in flight. */
  async isIdle(): Promise<boolean> {
    return await sumOf(/waiting_records/, this.routers) === 0;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#owned.disposeAsync();
  }
}

async function sumOf(
  metric: RegExp,
  routers: readonly RouterNode[],
): Promise<number> {
  let sum = 0;
  for (const { url } of routers) {
    await using admin = await AdminClient.connect(url);
    for (const [name, value] of Object.entries(await admin.metrics())) {
      if (metric.test(name)) sum += value;
    }
  }
  return sum;
}

function pipeline(connector: object, target: Target, chance: Chance): string {
  const stages = [
    { id: "read", connector },
    ...chance.happens(0.4) ? [{ id: "enrich", function: slowFunction }] : [],
    { id: "store", parallelism: chance.pick([1, 3]), ...target.stage },
  ];
  const edges = [stages.map(({ id }) => id).join(" -> ")];
  return JSON.stringify({ id: target.name, enabled: true, stages, edges });
}
