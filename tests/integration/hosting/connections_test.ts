/** Many sinks write to one server at once. A proxy counts their connections, and sees the idle ones close. */
import { assertEquals, assertLessOrEqual } from "@std/assert";
import { specOf } from "../../../lib/connectors/connectors.ts";
import { bufferWriter } from "../../../lib/connectors/jetstream/definition.ts";
import { brokerConnectionsMax } from "../../../lib/connectors/shared/connection/limits.ts";
import type { SinkDriver } from "../../../lib/connectors/shared/contract/contract.ts";
import type { Spec } from "../../../lib/connectors/shared/contract/definition.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { listening } from "../otlp/listening.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import { redisMissing, RedisServer } from "../../fixtures/servers/redis.ts";

const count = 2 * brokerConnectionsMax;

interface Target {
  readonly name: string;
  readonly spec?: Spec<unknown>;
  readonly port: number;
  readonly max: number;
  options(address: string, n: number): object;
  arrived(): number | Promise<number>;
}

async function tryTarget(target: Target): Promise<void> {
  const { name, spec = specOf({ name, role: "sink" })! } = target;
  await using proxy = new TcpProxy(target.port);
  await using stack = new AsyncDisposableStack();
  const driver = (await spec.load()).driver as SinkDriver<unknown>;
  const writes = await Promise.all(
    Array.from({ length: count }, async (_, n) => {
      const given = target.options(`127.0.0.1:${proxy.port}`, n);
      const sink = stack.use(
        await openSink(driver, optionsOf(spec, given), stageOf(`shop-${n}`)),
      );
      // These bytes are also a request of OTLP.
      return (round: number) =>
        sink.write([{
          id: {
            sourceId: "in",
            partition: 0,
            sequenceNumber: 0n,
            idempotencyKey: Uint8Array.of(round, n),
          },
          payload: new TextEncoder().encode("x1"),
        }]);
    }),
  );
  await Promise.all(writes.map((write) => write(1)));
  assertLessOrEqual(proxy.accepted, target.max, name);
  await until(() => proxy.open === 0);
  const { accepted } = proxy;
  for (const write of writes) await write(2);
  assertLessOrEqual(proxy.accepted - accepted, 2, name);
  assertEquals(await target.arrived(), 2 * count, name);
}

testOrSkip(
  natsMissing ?? redisMissing,
  "sinks of one server share a few connections, and close the idle ones",
  async () => {
    await using redis = await RedisServer.start("appendfsync no");
    await using nats = await NatsServer.start("", "2m");
    await nats.use(({ manager }) =>
      manager.streams.add({ name: "out", subjects: ["out"] })
    );
    let exported = 0, posted = 0;
    await using collector = await listening({}, () => {
      exported++;
      return Promise.resolve([]);
    });
    await using api = new LoopbackApi(async (_, request) => {
      if (await request.text() === "x1") posted++;
      return new Response();
    });
    const messagesIn = async (stream: string) =>
      (await nats.state(stream)).messages;
    const targets: Target[] = [{
      name: "redis",
      port: redis.port,
      max: brokerConnectionsMax,
      options: (address) => ({ url: `redis://${address}`, stream: "out" }),
      arrived: async () => (await redis.entries("out")).length,
    }, {
      name: "nats",
      port: nats.port,
      max: brokerConnectionsMax,
      options: (address) => ({ servers: [address], subject: "out" }),
      arrived: () => messagesIn("out"),
    }, {
      name: "buffer",
      spec: bufferWriter as Spec<unknown>,
      port: nats.port,
      max: brokerConnectionsMax,
      options: (address, n) => ({
        servers: [address],
        stream: `buffer-${n}`,
        partitions: 1,
        max_bytes: 2 ** 21,
      }),
      async arrived() {
        let sum = 0;
        for (let n = 0; n < count; n++) sum += await messagesIn(`buffer-${n}`);
        return sum;
      },
    }, {
      name: "otlp",
      port: collector.port,
      max: 1,
      options: (address) => ({ url: `http://${address}`, signal: "logs" }),
      arrived: () => exported,
    }, {
      name: "http",
      port: Number(new URL(api.url).port),
      max: count,
      options: (address) => ({ url: `http://${address}`, format: "raw" }),
      arrived: () => posted,
    }];
    await Promise.all(targets.map(tryTarget));
  },
);
