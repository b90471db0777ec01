/** Goal: a passed call ends as a direct one would. Method: both ends in memory, and a scripted service. */
import { assertEquals, assertNotEquals, assertRejects } from "@std/assert";
import { once } from "node:events";
import type { ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import {
  Code,
  ConveyorError,
  UnansweredError,
} from "../../../lib/base/errors.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import { errorCodes } from "../../../lib/core/net/http2/protocol/codes.ts";
import { createServer } from "../../../lib/core/net/http2/server.ts";
import { causeOf } from "../../../lib/core/flow/stages/error_policy.ts";
import { throughSidecar } from "../../../lib/router/replicas/passed_call.ts";
import { PassedCalls } from "../../../lib/sidecar/passed_calls.ts";
import { rawMethod } from "../../../proto/service.ts";
import { podService, sinkService } from "../../../proto/services.ts";

const { passCall } = podService.methods;
const { writeBatch, getCapacity } = sinkService.methods;
const { signal } = new AbortController();
const localEndpoint = "http://localhost:1";

function podWith(error?: ConveyorError, target = {}) {
  const service = { connection: 1, calls: 0 };
  const list = [{ serviceName: "store", serviceType: 3, localEndpoint }];
  const passed = new PassedCalls(
    "pod",
    { list },
    {
      call: (_url, _method, request) => {
        service.calls++;
        return error ? Promise.reject(error) : Promise.resolve(request);
      },
      incarnation: () => service.connection,
      keepOnly: () => {},
    },
  );
  const { call, incarnation } = throughSidecar(
    async (_method, bytes) => {
      const context = { signal, metadata: {}, peer: "" };
      return passCall.response.encode(
        await passed.passCall(passCall.request.decode(bytes), context),
      );
    },
    "store",
    { sidecarId: "pod", localEndpoint, reach: "sidecar", ...target },
  );
  const send = (path = writeBatch.path) =>
    call({ ...rawMethod(writeBatch), path }, Uint8Array.of(7), {
      signal,
      timeoutMs: 1_000,
      records: 1,
    });
  return { service, passed, send, incarnation };
}

async function assertUnsent(send: () => Promise<unknown>): Promise<void> {
  assertEquals((await assertRejects(send, UnansweredError)).reason, "unsent");
}

Deno.test("a passed call keeps the status of its service, and tells it from no answer", async () => {
  const busy = new ConveyorError(Code.ResourceExhausted, "busy", {
    retryDelayMs: 5,
    metadata: { server: ["envoy"] },
  });
  const got = await assertRejects(podWith(busy).send, ConveyorError, "busy");
  assertEquals(
    [got.code, got.retryDelayMs, got.metadata, got instanceof UnansweredError],
    [busy.code, 5, busy.metadata, false],
  );
  await assertUnsent(
    podWith(new UnansweredError("unsent", Code.Unavailable, "gone")).send,
  );
});

Deno.test("a sidecar passes only the methods of stages, and only to its own services", async () => {
  await assertUnsent(
    podWith(undefined, { localEndpoint: "http://localhost:2" }).send,
  );
  await assertUnsent(podWith(undefined, { sidecarId: "other" }).send);
  await assertUnsent(() => podWith().send("/shop.Admin/Reset"));
});

Deno.test("the caller learns that a service has a new connection", async () => {
  const { service, send, incarnation } = podWith();
  const before = incarnation();
  await send();
  await send(getCapacity.path);
  assertEquals(incarnation(), before);
  service.connection++;
  await send(getCapacity.path);
  assertNotEquals(incarnation(), before);
});

Deno.test("a sidecar that stops passes no call", async () => {
  const { service, passed, send } = podWith();
  await passed.drain(0);
  await assertUnsent(send);
  await assertUnsent(() => send(getCapacity.path));
  assertEquals(service.calls, 0);
});

/** The error of a real call that its server ends in this way. */
async function errorAfter(
  end: (call: ServerHttp2Stream) => void,
): Promise<ConveyorError> {
  const server = createServer({}).on("stream", (call) => end(call));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const channel = await Channel.connect(`http://127.0.0.1:${port}`);
  const error = await assertRejects(
    () => channel.unary(writeBatch, {}, { retry: { maxAttempts: 1 } }),
    ConveyorError,
  );
  await channel.close();
  await once(server.close(), "close");
  return error;
}

Deno.test("a reset with CANCEL is an ordinary failure, also of a passed call, and an outage is none", async () => {
  const reset = (code: number) => (call: ServerHttp2Stream) => call.close(code);
  const page = (status: number) => (call: ServerHttp2Stream) =>
    call.respond({ ":status": status }, { endStream: true });
  const ends = [
    ["CANCEL", reset(errorCodes.cancel), "other"],
    ["REFUSED_STREAM", reset(errorCodes.refusedStream), "away"],
    ["INTERNAL_ERROR", reset(errorCodes.internalError), "away"],
    ["502", page(502), "away"],
    ["503", page(503), "away"],
    ["504", page(504), "away"],
  ] as const;
  for (const [name, end, cause] of ends) {
    const direct = await errorAfter(end);
    const passed = await assertRejects(podWith(direct).send, ConveyorError);
    assertEquals(
      [direct.code, causeOf(direct), causeOf(passed)],
      [Code.Unavailable, cause, cause],
      name,
    );
  }
});

const status = (code: Code, more: object) => (call: ServerHttp2Stream) =>
  call.respond(
    {
      ":status": 200,
      "content-type": "application/grpc",
      "grpc-status": `${code}`,
      ...more,
    },
    { endStream: true },
  );

Deno.test("each answer of a proxy is an outage with an unknown outcome, also of a passed call", async () => {
  const ofService = await errorAfter(status(Code.NotFound, {}));
  assertEquals(
    [ofService.code, causeOf(ofService)],
    [Code.NotFound, "other"],
    ofService.message,
  );
  const ofLinkerd = { "l5d-proxy-error": "service in fail-fast" };
  const ends = [
    ...[
      Code.DeadlineExceeded,
      Code.NotFound,
      Code.Internal,
      Code.InvalidArgument,
    ].map((code) => status(code, ofLinkerd)),
    ...[400, 403, 500, 520].map((code) => (call: ServerHttp2Stream) =>
      call.respond({ ":status": code }, { endStream: true })
    ),
    // A proxy that uses grpc-js passes on the words of its last attempt.
    status(Code.Unavailable, {
      "grpc-message":
        "No connection established. Last error: x. Resolution note: y",
    }),
    status(Code.Unavailable, { "grpc-message": "Stream refused by server" }),
  ];
  for (const end of ends) {
    const direct = await errorAfter(end);
    const passed = await assertRejects(podWith(direct).send, ConveyorError);
    for (const error of [direct, passed]) {
      assertEquals(
        [Object(error).reason, causeOf(error)],
        ["proxy", "away"],
        error.message,
      );
    }
  }
});
