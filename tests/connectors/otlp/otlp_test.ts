import { assertEquals, assertMatch } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { inTime } from "../../../lib/base/pause.ts";
import { otlpSink } from "../../../lib/connector/builtin/otlp/definition.ts";
import {
  exportMethod,
  serviceNames,
} from "../../../lib/connector/builtin/otlp/protocol.ts";
import { driver as sinkDriver } from "../../../lib/connector/builtin/otlp/sink.ts";
import { drainTimeoutMs } from "../../../lib/net/limits.ts";
import { RpcServer } from "../../../lib/net/rpc/server.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  python,
  pythonMissing,
  PythonServer,
} from "../servers/python_server.ts";
import { tlsFolder } from "../servers/server_program.ts";
import { listening } from "./peers.ts";

async function exported(port: number, ...names: string[]): Promise<void> {
  const { stdout, stderr } = await new Deno.Command(python, {
    args: [
      `${import.meta.dirname}/otlp_exporter.py`,
      `127.0.0.1:${port}`,
      ...names,
    ],
  }).output();
  assertEquals(textOf(stdout), "SUCCESS\n", textOf(stderr));
}

testOrSkip(
  pythonMissing,
  "otlp passes the SDK's requests on, and reads the server's answers",
  async () => {
    const records: Record[] = [];
    await using source = await listening({}, ([record]) => {
      records.push(record as Record);
      return Promise.resolve([]);
    });
    for (
      const names of [["a", "old"], ["x".repeat(10_000)], ["b"], ["metrics"]]
    ) {
      await exported(source.port, ...names);
    }
    const metrics = records.pop()!;
    assertEquals([metrics.recordType, metrics.metadata], ["otlp.metrics", {
      items: "3",
    }]);
    await using server = new PythonServer("otlp_server.py");
    await server.restart();
    await using sink = await openSink(
      sinkDriver,
      optionsOf(otlpSink, { url: server.url }),
    );
    const malformed = { recordType: "otlp.traces", payload: bytesOf("no") };
    assertMatch(
      (await sink.write(["no type", malformed, ...records])).join(),
      /record type.*Cannot read.*rejected 1 of 2 items: too old.*larger than max.*,ok$/,
    );
    assertEquals(Deno.readTextFileSync(`${server.folder}/spans`), "a\nb\n");
    await rejection(sink.write([metrics]), Code.Aborted);
  },
);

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

testOrSkip(
  pythonMissing,
  "otlp forwards requests, and waits for its server",
  async () => {
    await using server = new PythonServer("otlp_server.py");
    await using router = await HostedRouter.start();
    const port = freePort();
    await router.apply(`id: telemetry
enabled: true
stages:
  - { id: receive, connector: { otlp: { listen: "127.0.0.1:${port}" } } }
  - { id: forward, connector: { otlp: { url: "${server.url}" } } }
edges: [receive -> forward]`);
    const answered = exported(port, "a", "b");
    await until(async () =>
      /Cannot export/.test(
        (await router.stage("telemetry", "forward"))?.trouble ?? "",
      )
    );
    await server.restart();
    await answered;
    assertEquals(Deno.readTextFileSync(`${server.folder}/spans`), "a\nb\n");
  },
);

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
