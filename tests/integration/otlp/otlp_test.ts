import { assertEquals, assertMatch } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { inTime } from "../../../lib/base/pause.ts";
import { otlpSink } from "../../../lib/connectors/otlp/definition.ts";
import {
  exportMethod,
  serviceNames,
} from "../../../lib/connectors/otlp/protocol.ts";
import { driver as sinkDriver } from "../../../lib/connectors/otlp/sink.ts";
import { drainTimeoutMs } from "../../../lib/core/net/limits.ts";
import { RpcServer } from "../../../lib/core/net/rpc/server.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { tlsFolder } from "../../fixtures/servers/server_program.ts";
import { listening } from "./listening.ts";

Deno.test("otlp source needs its token, and answers with a partial success or a retry", async () => {
  const [ca, cert, key] = ["ca.pem", "server.pem", "server.key"]
    .map((name) => Deno.readTextFileSync(`${tlsFolder}/${name}`));
  let calls = 0;
  await using source = await listening(
    { token: "t", tls: { cert, key } },
    () =>
      calls++ === 0
        ? Promise.resolve(["never"])
        : Promise.reject(new ConveyorError(Code.ResourceExhausted, "full")),
  );
  const given = {
    url: `https://localhost:${source.port}`,
    tls: { ca },
    signal: "logs",
  };
  await rejection(
    sinkDriver.check!(optionsOf(otlpSink, given), stageOf()),
    Code.FailedPrecondition,
  );
  const options = optionsOf(otlpSink, {
    ...given,
    headers: { Authorization: "Bearer t" },
  });
  assertEquals(await sinkDriver.check!(options, stageOf()), []);
  await using sink = await openSink(sinkDriver, options);
  const twoLogs = { payload: Uint8Array.fromHex("0a06120412001200") };
  assertMatch(
    (await sink.write([twoLogs]))[0]!,
    /rejected 2 of 2 items: never/,
  );
  await rejection(sink.write([twoLogs]), Code.Unavailable);
});

Deno.test("otlp source without split takes an equal request for a retry only after a failure", async () => {
  const delivered: string[] = [];
  let isDown = true;
  await using source = await listening({}, (_records, request) => {
    delivered.push(request!.identity);
    return isDown
      ? Promise.reject(new ConveyorError(Code.ResourceExhausted, "full"))
      : Promise.resolve([]);
  });
  const options = optionsOf(otlpSink, { url: source.url, signal: "logs" });
  await using sink = await openSink(sinkDriver, options);
  const twoLogs = { payload: Uint8Array.fromHex("0a06120412001200") };
  await rejection(sink.write([twoLogs]), Code.Unavailable);
  await rejection(sink.write([twoLogs]), Code.Unavailable);
  isDown = false;
  for (let n = 0; n < 3; n++) assertEquals(await sink.write([twoLogs]), ["ok"]);
  assertEquals(delivered.map((each) => delivered.indexOf(each)), [
    0,
    0,
    0,
    3,
    4,
  ]);
});

Deno.test("otlp sink suspects a record after RESOURCE_EXHAUSTED only if the server names no delay", async () => {
  let details = {};
  await using server = new RpcServer({}, () => {});
  server.add<
    { export: { request: Uint8Array; response: Uint8Array; kind: "unary" } }
  >(
    { name: serviceNames.logs, methods: { export: exportMethod("logs") } },
    {
      export: () => {
        throw new ConveyorError(
          Code.ResourceExhausted,
          "over the quota",
          details,
        );
      },
    },
  );
  const listen = `127.0.0.1:${freePort()}`;
  await server.listen(listen, "listen");
  await using sink = await openSink(
    sinkDriver,
    optionsOf(otlpSink, { url: `http://${listen}`, signal: "logs" }),
  );
  await rejection(sink.write(["x1"]), Code.DeadlineExceeded);
  details = { retryDelayMs: 1 };
  await rejection(sink.write(["x1"]), Code.Unavailable);
});

Deno.test("otlp sink refuses only the record at which its server gives a final code", async () => {
  let code: Code, requests = 0;
  await using server = new RpcServer({}, () => {});
  server.add<
    { export: { request: Uint8Array; response: Uint8Array; kind: "unary" } }
  >(
    { name: serviceNames.logs, methods: { export: exportMethod("logs") } },
    {
      export: () => {
        if (requests++ % 2 === 0) throw new ConveyorError(code, "too large");
        return new Uint8Array(0);
      },
    },
  );
  const listen = `127.0.0.1:${freePort()}`;
  await server.listen(listen, "listen");
  await using sink = await openSink(
    sinkDriver,
    optionsOf(otlpSink, { url: `http://${listen}`, signal: "logs" }),
  );
  for (
    code of [
      Code.FailedPrecondition,
      Code.AlreadyExists,
      Code.Internal,
      Code.Unknown,
    ]
  ) {
    assertMatch((await sink.write(["x1", "x2"])).join(), /too large,ok$/);
  }
  assertEquals(requests, 8);
  code = Code.PermissionDenied;
  await rejection(sink.write(["x1"]), Code.Aborted);
});

Deno.test("otlp check refuses a gRPC server without any signal", async () => {
  await using server = new RpcServer({}, () => {});
  const listen = `127.0.0.1:${freePort()}`;
  await server.listen(listen, "listen");
  await rejection(
    sinkDriver.check!(
      optionsOf(otlpSink, { url: `http://${listen}` }),
      stageOf(),
    ),
    Code.FailedPrecondition,
  );
});

Deno.test("otlp source takes a request of more than 4 MiB", async () => {
  const sizes: number[] = [];
  await using source = await listening({}, ([record]) => {
    sizes.push(record!.payload!.length);
    return Promise.resolve([]);
  });
  const given = { url: `http://127.0.0.1:${source.port}`, signal: "logs" };
  await using sink = await openSink(sinkDriver, optionsOf(otlpSink, given));
  // An unknown field with 6 MiB.
  const payload = new Uint8Array(5 + 6 * 1024 * 1024);
  payload.setFromHex("7a80808003");
  assertEquals(await sink.write([{ payload }]), ["ok"]);
  assertEquals(sizes, [payload.length]);
});

Deno.test("otlp reaches a server whose name alone is granted", async () => {
  let requests = 0;
  await using server = await listening({}, () => {
    requests++;
    return Promise.resolve([]);
  });
  await using router = await HostedRouter.start({
    args: [`--connector-hosts=localhost:${server.port}`],
  });
  const warnings = await router.apply(`id: named
enabled: true
stages:
  - { id: make, connector: { generate: { count: 1, template: "x1" } } }
  - { id: send, connector: { otlp: { url: "http://localhost:${server.port}", signal: logs } } }
edges: [make -> send]`);
  assertMatch(warnings, /^Warning: .* needs OTLP requests .*\n$/);
  await until(() => requests === 1);
});

Deno.test("otlp source frees its port, an open request and a silent connection when it closes", async () => {
  const [ca, cert, key] = ["ca.pem", "server.pem", "server.key"]
    .map((name) => Deno.readTextFileSync(`${tlsFolder}/${name}`));
  await Promise.all([false, true].map(async (hasTls) => {
    const delivered = Promise.withResolvers<void>();
    await using source = await listening(
      hasTls ? { tls: { cert, key } } : {},
      () => {
        delivered.resolve();
        return new Promise(() => {});
      },
    );
    const address = { hostname: "127.0.0.1", port: source.port };
    using silent =
      await (hasTls ? handshaken(source.port, ca!) : Deno.connect(address));
    await using sink = await openSink(
      sinkDriver,
      optionsOf(otlpSink, {
        url: `${hasTls ? "https" : "http"}://localhost:${source.port}`,
        ...hasTls && { tls: { ca } },
        signal: "logs",
      }),
    );
    const refused = rejection(sink.write(["x1"]), Code.Unavailable);
    await delivered.promise;
    const closed = source[Symbol.asyncDispose]().then(async () => {
      while (await silent.read(new Uint8Array(256)).catch(() => null));
      return true;
    });
    assertEquals(
      await inTime(drainTimeoutMs / 2, closed),
      true,
      `TLS: ${hasTls}`,
    );
    await refused;
    Deno.listen(address).close();
  }));
});

async function handshaken(port: number, ca: string): Promise<Deno.Conn> {
  const connection = await Deno.connectTls({
    hostname: "localhost",
    port,
    caCerts: [ca],
    alpnProtocols: ["h2"],
  });
  await connection.handshake();
  return connection;
}
