/** The exporter with a receiver that fails or hangs. tests/integration/traces/hosted_stages_test.ts has a real one. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import { systemScheduler } from "../../../../lib/base/scheduler.ts";
import {
  exportMethod,
  serviceNames,
} from "../../../../lib/connectors/otlp/protocol.ts";
import { RpcServer } from "../../../../lib/core/net/rpc/server.ts";
import type { Span } from "../../../../lib/core/flow/traces/tracer.ts";
import { endpointOf } from "../../../../lib/core/traces/otlp_endpoint.ts";
import {
  spanCloseMs,
  spanExportAttemptsMax,
  SpanExporter,
  spanExportMs,
} from "../../../../lib/core/traces/span_exporter.ts";
import { rejection } from "../../../fixtures/assertions/rejection.ts";
import { freePort } from "../../../fixtures/process/free_ports.ts";
import { until } from "../../../fixtures/time/until.ts";

const span: Span = {
  traceId: "ab".repeat(16),
  spanId: "12".repeat(8),
  parentId: "",
  traceState: "",
  name: "route orders",
  kind: "consumer",
  startMs: 1,
  endMs: 2,
  attributes: {},
  failure: undefined,
};

/** An exporter that does not wait, except for the timeout of a request. */
function exporterTo({ addr }: Deno.HttpServer<Deno.NetAddr>): SpanExporter {
  const settings = {
    url: `http://127.0.0.1:${addr.port}/`,
    isGrpc: false,
    headers: { team: "a" },
    resource: {},
    sampling: { followsParent: true, ratio: 1 },
  };
  return new SpanExporter(settings, endpointOf(settings), {
    ...systemScheduler,
    after: (ms, work) =>
      systemScheduler.after(
        [spanExportMs, spanCloseMs].includes(ms) ? 0 : ms,
        work,
      ),
  });
}

function countsOf(exporter: SpanExporter) {
  const [exported, dropped] = exporter.metrics().map(({ samples }) =>
    samples[0]!.value
  );
  return { exported: exported!, dropped: dropped! };
}

const local = { hostname: "127.0.0.1", port: 0, onListen: () => {} };

Deno.test("SpanExporter retries a few times while the receiver is busy, and never after a refusal", async () => {
  const statuses = [
    429,
    200,
    400,
    ...Array(spanExportAttemptsMax).fill(503),
    200,
  ];
  await using server = Deno.serve(
    local,
    ({ headers }) =>
      new Response(null, {
        status: headers.get("team") === "a" ? statuses.shift() : 401,
      }),
  );
  const exporter = exporterTo(server);
  for (let added = 1; added <= 4; added++) {
    exporter.add(span);
    await until(() =>
      countsOf(exporter).exported + countsOf(exporter).dropped === added
    );
  }
  assertEquals(
    [countsOf(exporter), statuses],
    [{ exported: 2, dropped: 2 }, []],
  );
  await exporter.close();
});

Deno.test("SpanExporter drops spans if the receiver hangs, and closes without its answer", async () => {
  const answer = Promise.withResolvers<Response>();
  const asked = Promise.withResolvers<void>();
  await using server = Deno.serve(local, () => {
    asked.resolve();
    return answer.promise;
  });
  const exporter = exporterTo(server);
  for (let n = 0; n < 20_000; n++) exporter.add(span);
  const { dropped } = countsOf(exporter);
  await asked.promise;
  await exporter.close();
  answer.resolve(new Response());
  assert(dropped > 0);
  assertEquals(countsOf(exporter), { exported: 0, dropped: 20_000 });
});

Deno.test("endpointOf() hides a header that a gRPC receiver quotes", async () => {
  const token = "k7Qw2Zr9Lm4Xv8Tb";
  await using server = new RpcServer({}, () => {});
  server.add<
    { export: { request: Uint8Array; response: Uint8Array; kind: "unary" } }
  >(
    { name: serviceNames.traces, methods: { export: exportMethod("traces") } },
    {
      export: () => {
        const words = `unknown key ${token}, or ${btoa(`Bearer ${token}`)}`;
        throw new ConveyorError(Code.Unauthenticated, words);
      },
    },
  );
  const listen = `127.0.0.1:${freePort()}`;
  await server.listen(listen, "listen");
  const endpoint = endpointOf({
    url: `http://${listen}`,
    isGrpc: true,
    headers: { authorization: `Bearer ${token}` },
    resource: {},
    sampling: { followsParent: true, ratio: 1 },
  });
  const { message } = await rejection(
    endpoint.send(new Uint8Array(0), new AbortController().signal),
    Code.Unauthenticated,
  ).finally(() => endpoint.close());
  assertStringIncludes(message, "key (authorization), or (authorization)");
});
