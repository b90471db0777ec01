/**
 * Goal: an accepted stream has its headers before any message, and a refused one has none. Method: a client that sends
 * nothing until it has them, as a program on Rust's tonic does.
 */
import { assert, assertEquals } from "@std/assert";
import { Sidecar } from "@conveyor/grpc";
import { serveSink, serveTransform } from "@conveyor/grpc/connector";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { RouterChannel } from "../../../clients/router_channel.ts";
import type { CallContext } from "../../../lib/core/net/rpc/handler.ts";
import { reflectionServices } from "../../../lib/core/net/rpc/reflection.ts";
import { grpc } from "../../../lib/core/net/runtime/grpc.ts";
import {
  bufferOf,
  bytesOf,
} from "../../../lib/core/net/runtime/message_stream.ts";
import { RouterPass } from "../../../lib/sidecar/router_pass.ts";
import type { Method } from "../../../proto/service.ts";
import * as services from "../../../proto/services.ts";
import { served } from "../../fixtures/net/served.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";

const streams = [...Object.values(services), ...reflectionServices]
  .flatMap(({ methods }) => Object.values<Method<object, object>>(methods))
  .filter(({ kind }) => kind !== "unary");
const { heartbeat, watchServices } = services.registryService.methods;

/** Resolves with what comes first: "headers", or the name of a status. */
async function opening(url: string, { path, kind }: Method): Promise<string> {
  const client = new grpc.Client(
    new URL(url).host,
    grpc.credentials.createInsecure(),
  );
  const call = client.makeBidiStreamRequest(path, bufferOf, bytesOf, {
    deadline: Date.now() + 10_000,
  });
  if (kind === "server_stream") call.end(new Uint8Array(0));
  const first = await new Promise<string>((resolve) => {
    call.on("error", () => {}).resume();
    call.on("metadata", () => resolve("headers"));
    call.on("status", ({ code }) => resolve(Code[code] ?? "OK"));
  });
  call.cancel();
  client.close();
  return first;
}

/** Serves `method` with a handler that has no answer before `work` ends. Opens it directly, and as a passed stream. */
async function openings(
  method: Method<object, object>,
  work: (call: CallContext) => Promise<object>,
): Promise<string[]> {
  const service = { name: "test", methods: { method } };
  const handler = method.kind === "client_stream"
    ? (_: unknown, call: CallContext) => work(call)
    : async function* (_: unknown, call: CallContext) {
      yield await work(call);
    };
  await using server = await served(service, { method: handler });
  const routers = await RouterChannel.connect(server.url);
  const pass = new RouterPass(routers, { isRequired: false });
  await using sidecar = await served(...pass.serve(service));
  const found = [
    await opening(server.url, method),
    await opening(sidecar.url, method),
  ];
  await routers.close();
  return found;
}

const silent = ({ signal }: CallContext): Promise<object> =>
  new Promise((resolve) => signal.onabort = () => resolve({}));

Deno.test("each streaming method opens while its handler is silent", async () => {
  assert(streams.length >= 24, `${streams.length} methods`);
  for (const method of streams) {
    assertEquals(
      await openings(method, silent),
      ["headers", "headers"],
      method.path,
    );
  }
});

Deno.test("each streaming method refuses without headers", async () => {
  const refuse = () =>
    Promise.reject(new ConveyorError(Code.Unavailable, "stopping"));
  for (const method of streams) {
    assertEquals(
      await openings(method, refuse),
      ["Unavailable", "Unavailable"],
      method.path,
    );
  }
});

Deno.test("a stream opens although the server behind it sends no headers", async () => {
  const found = await openings(heartbeat, (call) => {
    call.holdHeaders!();
    return silent(call);
  });
  assertEquals(found, ["headers", "headers"]);
});

Deno.test("no stream of a router, a sidecar or the kit leaves its caller waiting", async () => {
  const options = { address: "127.0.0.1:0", signals: false };
  await using router = await EmbeddedRouter.start();
  await using sink = await serveSink(() => {}, options);
  await using transform = await serveTransform((record) => record, options);
  await using sidecar = new Sidecar({
    sidecarId: "pod",
    routers: router.url,
    grpcAddr: options.address,
    services: [{ name: "numbers", type: "source" }],
  });
  const ofRouter = [
    heartbeat,
    watchServices,
    services.pushService.methods.pushRecords,
    services.sidecarDataService.methods.pushRecords,
  ];
  const accepted: Record<string, Method[]> = {
    [router.url]: ofRouter,
    [`http://${(await sidecar.start()).grpc}`]: ofRouter,
    [`http://${sink.address}`]: [services.sinkService.methods.writeStream],
    [`http://${transform.address}`]: [
      services.transformService.methods.processStream,
    ],
  };
  for (const [url, methods] of Object.entries(accepted)) {
    for (const method of streams) {
      const first = await opening(url, method);
      if (methods.includes(method)) assertEquals(first, "headers", method.path);
      else assert(first !== "DeadlineExceeded", method.path);
    }
  }
});
