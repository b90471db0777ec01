/** What all connector servers have in common, tested with a transform. */
import { assert, assertEquals } from "@std/assert";
import { SinkClient } from "../../../clients/sink_client.ts";
import { TransformClient } from "../../../clients/transform_client.ts";
import { Code } from "../../../lib/base/errors.ts";
import {
  serveSink,
  serveSource,
  serveTransform,
} from "../../../lib/sdk/mod.ts";
import type { ConnectorOptions } from "../../../lib/sdk/serve.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import {
  HealthCheckResponseServingStatus as ServingStatus,
  type HealthMethods,
} from "../../../proto/messages/health.ts";
import { type Service, serviceOf } from "../../../proto/service.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { recordOf } from "../../fixtures/services/transform_server.ts";
import { signalsMissing } from "../../fixtures/process/system_lacks.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";

const address = "127.0.0.1:0";
const health: Service<HealthMethods> = serviceOf("grpc.health.v1.Health");

/** Resolves once `address` refuses or resets connections. */
async function refusal(address: string): Promise<void> {
  const [hostname, port] = address.split(":");
  const dial = async (): Promise<boolean> => {
    try {
      (await Deno.connect({ hostname: hostname!, port: Number(port) })).close();
      return true;
    } catch (error) {
      if (error instanceof Deno.errors.ConnectionRefused) return false;
      if (error instanceof Deno.errors.ConnectionReset) return true;
      throw error;
    }
  };
  while (await dial());
}

Deno.test("serve() fails with INVALID_ARGUMENT, and names the option, the rule and the value", async () => {
  const register = {
    router: "http://127.0.0.1:1",
    service: { serviceId: "s", name: "n" },
  };
  const cases: [ConnectorOptions, string, string][] = [
    [{ address: "nowhere" }, "address", '"nowhere"'],
    [{ address: "" }, "address", '""'],
    [{ address, id: "" }, "id", '""'],
    [{ address, concurrency: 0 }, "concurrency", "0"],
    [{ address, concurrency: 1.5 }, "concurrency", "1.5"],
    [{ address, drainTimeoutMs: -1 }, "drainTimeoutMs", "-1"],
    [{ address, messageBytesMax: 0 }, "messageBytesMax", "0"],
    [{ address, signals: "x" as never }, "signals", '"x"'],
    [{ address, onError: 5 as never }, "onError", "5"],
    [{ address, register: 5 as never }, "register", "5"],
    [{ address, register: null as never }, "register", "null"],
    [
      { address, recordTypes: "x" as never } as ConnectorOptions,
      "recordTypes",
      '"x"',
    ],
    [{ address, tls: { cert: "", key: "k" } }, "tls.cert", '"0 characters"'],
    [
      { address, register: { ...register, router: "router:1" } },
      "register.router",
      '"router:1"',
    ],
    [
      {
        address,
        register: { ...register, service: { serviceId: "", name: "n" } },
      },
      "register.service.serviceId",
      '""',
    ],
    [
      { address, register: { ...register, heartbeatIntervalMs: 0 } },
      "register.heartbeatIntervalMs",
      "0",
    ],
    [
      { address: "0.0.0.0:0", register },
      "register.host",
      "undefined",
    ],
  ];
  for (const [options, field, found] of cases) {
    const error = await rejection(
      serveTransform((record) => record, options),
      Code.InvalidArgument,
    );
    assertEquals(error.details[0]?.field, field);
    assert(error.message.endsWith(`found ${found}`), error.message);
  }
});

Deno.test("serve() fails with INVALID_ARGUMENT, and names a handler that is not a function", async () => {
  const write = (): void => {};
  const pull = async function* (): AsyncGenerator<never> {};
  const cases: [() => Promise<unknown>, string][] = [
    [() => serveSink({ write: 5 as never }, { address }), "sink.write"],
    [
      () => serveSink({ writeBatch: 5 as never }, { address }),
      "sink.writeBatch",
    ],
    [() => serveSink({ write, flush: 5 as never }, { address }), "sink.flush"],
    [
      () => serveSink({ write, capacity: 5 as never }, { address }),
      "sink.capacity",
    ],
    [
      () => serveSource({ pull, acknowledge: 5 as never }, { address }),
      "source.acknowledge",
    ],
    [
      () => serveSource({ pull, watermarks: 5 as never }, { address }),
      "source.watermarks",
    ],
  ];
  for (const [serve, field] of cases) {
    const error = await rejection(serve(), Code.InvalidArgument);
    assertEquals(error.details[0]?.field, field);
  }
});

Deno.test("serve() fails with UNAVAILABLE if the address is in use", async () => {
  await using server = await serveTransform((record) => record, { address });
  await rejection(
    serveTransform((record) => record, { address: server.address }),
    Code.Unavailable,
  );
});

Deno.test("close() finishes calls in flight, refuses new ones, and resolves `finished`", async () => {
  const begun = Promise.withResolvers<void>();
  const release = Promise.withResolvers<void>();
  const server = await serveTransform(async (record) => {
    begun.resolve();
    await release.promise;
    return record;
  }, { address });
  await using client = await TransformClient.connect(
    `http://${server.address}`,
    "t",
  );
  const answer = client.processBatch({ records: [recordOf(1n)] });
  await begun.promise;
  const closed = server.close();
  await refusal(server.address);
  release.resolve();
  assertEquals((await answer).results.length, 1);
  await closed;
  await server.finished;
  await server.close();
});

Deno.test("close() cancels unfinished calls after drainTimeoutMs", async () => {
  const begun = Promise.withResolvers<void>();
  const aborted = Promise.withResolvers<void>();
  const server = await serveTransform(async (_record, { signal }) => {
    signal.addEventListener("abort", () => aborted.resolve());
    begun.resolve();
    await aborted.promise;
    return null;
  }, { address, drainTimeoutMs: 50 });
  await using client = await TransformClient.connect(
    `http://${server.address}`,
    "t",
  );
  const answer = rejection(
    client.processBatch({ records: [recordOf(1n)] }),
    Code.Canceled,
  );
  await begun.promise;
  await server.close();
  await aborted.promise;
  await answer;
});

Deno.test("close() answers the requests of a stream, and then ends it with UNAVAILABLE", async () => {
  const server = await serveTransform((record) => record, {
    address,
    drainTimeoutMs: 60_000,
  });
  await using client = await TransformClient.connect(
    `http://${server.address}`,
    "t",
  );
  const more = Promise.withResolvers<void>();
  async function* records(): AsyncGenerator<ReturnType<typeof recordOf>> {
    yield recordOf(1n);
    await more.promise;
  }
  const results = client.processStream(records());
  assertEquals((await results.next()).value?.originalId?.sequenceNumber, 1n);
  const closed = server.close();
  await rejection(results.next(), Code.Unavailable);
  more.resolve();
  await closed;
});

Deno.test("close() sets the health to NOT_SERVING and ends health watches", async () => {
  const server = await serveTransform((record) => record, { address });
  const channel = await Channel.connect(`http://${server.address}`);
  const service = "conveyor.transform.TransformService";
  const watched: ServingStatus[] = [];
  const request = ReadableStream.from([{ service }]);
  for await (
    const { status } of channel.stream(health.methods.watch, request)
  ) {
    if (watched.push(status) === 1) void server.close();
  }
  await server.finished;
  await channel.close();
  assertEquals(watched, [ServingStatus.Serving, ServingStatus.NotServing]);
});

testOrSkip(
  signalsMissing,
  "serve() drains on SIGTERM, and removes its signal listener",
  async () => {
    const server = await serveTransform((record) => record, { address });
    Deno.kill(Deno.pid, "SIGTERM");
    await server.finished;
  },
);

testOrSkip(
  signalsMissing,
  "with signals: false, a service answers after SIGTERM until close()",
  async () => {
    await using server = await serveTransform((record) => record, {
      address,
      signals: false,
    });
    const other = await serveTransform((record) => record, { address });
    Deno.kill(Deno.pid, "SIGTERM");
    await other.finished;
    await using client = await TransformClient.connect(server.url, "same");
    const id = { sourceId: "shop", sequenceNumber: 1n };
    const { results } = await client.processBatch({
      records: [{ id, json: 7 }],
    });
    assertEquals(results[0]!.outputRecords[0]!.json, 7);
    await server.close();
    await server.finished;
  },
);

Deno.test("serve() passes errors to onError that it hides from callers", async () => {
  const told: [string, unknown][] = [];
  const fault = new Error("the disk is full");
  await using server = await serveSink(
    { write: () => {}, flush: () => Promise.reject(fault) },
    { address, onError: (where, error) => void told.push([where, error]) },
  );
  await using client = await SinkClient.connect(
    `http://${server.address}`,
    "s",
  );
  const error = await rejection(client.flush(), Code.Internal);
  assert(!error.message.includes("disk"), error.message);
  assertEquals(told, [["/conveyor.sink.SinkService/Flush", fault]]);
});
