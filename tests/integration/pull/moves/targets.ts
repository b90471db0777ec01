/** Four targets that keep the last write of each key, each with its own reader. */
import { assertEquals } from "@std/assert";
import { serveSink } from "@conveyor/grpc/connector";
import { TcpProxy } from "../../../fixtures/net/tcp_proxy.ts";
import { freePort } from "../../../fixtures/process/free_ports.ts";
import { compacted, messagesOf } from "../../mirror/kafka.ts";
import type { KafkaServer } from "../../../fixtures/servers/kafka.ts";
import type { OpenSearch } from "../../../fixtures/servers/opensearch.ts";
import type { PostgresServer } from "../../../fixtures/servers/postgres.ts";
import type { Order } from "./orders.ts";

export interface Target {
  readonly name: string;
  /** The fields of the sink's stage. */
  readonly stage: object;
  /** Carries the connections of all routers. */
  readonly entrance: TcpProxy;
  /** The stored orders from this id on. */
  read(firstId: number): Promise<readonly Order[]>;
}

/** Creates a table. `owner` closes what the target needs. */
export async function postgresTarget(
  { sql, url, port }: PostgresServer,
  table: string,
  owner: AsyncDisposableStack,
): Promise<Target> {
  await sql`create table ${sql(table)} (id int primary key, step int)`;
  const entrance = owner.use(new TcpProxy(port));
  const postgres = {
    url: url.replace(`:${port}/`, `:${entrance.port}/`),
    table,
    on_conflict: "update",
  };
  return {
    name: "postgres",
    stage: { connector: { postgres } },
    entrance,
    read: (firstId) =>
      sql<Order[]>`select id, step from ${sql(table)} where id >= ${firstId}`,
  };
}

export async function openSearchTarget(
  server: OpenSearch,
  index: string,
  owner: AsyncDisposableStack,
): Promise<Target> {
  const size = 1_000_000;
  const created = await server.ask("PUT", index, {
    settings: { max_result_window: size, refresh_interval: -1 },
    mappings: { properties: { id: { type: "long" }, step: { type: "long" } } },
  });
  assertEquals(JSON.parse(created).index, index, created);
  const entrance = owner.use(new TcpProxy(server.port));
  const opensearch = { url: entrance.url, index, id: "json.id" };
  return {
    name: "opensearch",
    stage: { connector: { opensearch } },
    entrance,
    read: async (gte) => {
      await server.ask("POST", `${index}/_refresh`);
      const search = { size, query: { range: { id: { gte } } } };
      const { hits } = JSON.parse(
        await server.ask("POST", `${index}/_search`, search),
      );
      return hits.hits.map((hit: { _source: Order }) => hit._source);
    },
  };
}

export async function kafkaTarget(
  server: KafkaServer,
  topic: string,
): Promise<Target> {
  await server.createTopic(topic, 2, {
    "cleanup.policy": "compact",
    "segment.ms": "5000",
  });
  return {
    name: "kafka",
    stage: {
      connector: { kafka: { brokers: [server.proxiedAddress], topic } },
    },
    entrance: server.proxy,
    read: async (firstId) =>
      compacted(await messagesOf(server, topic))
        .filter(({ key }) => Number(key) >= firstId)
        .map(({ value }) => JSON.parse(value!)),
  };
}

/** Starts a gRPC sink that registers with the routers. */
export async function serviceTarget(
  router: readonly string[],
  owner: AsyncDisposableStack,
): Promise<Target> {
  const stored = new Map<number, Order>();
  const entrance = owner.use(new TcpProxy(freePort()));
  const sink = await serveSink({
    writeBatch: (records) => {
      for (const { payload } of records) {
        const order = JSON.parse(new TextDecoder().decode(payload));
        stored.set(order.id, order);
      }
      return Promise.resolve();
    },
  }, {
    address: `127.0.0.1:${entrance.target}`,
    signals: false,
    // The faults make heartbeats fail.
    onError: () => {},
    register: {
      router,
      service: { serviceId: "store-1", name: "store" },
      host: "127.0.0.1",
      port: entrance.port,
    },
  });
  owner.use(sink);
  return {
    name: "service",
    stage: { sink: "store" },
    entrance,
    read: (firstId) =>
      Promise.resolve([...stored.values()].filter(({ id }) => id >= firstId)),
  };
}
