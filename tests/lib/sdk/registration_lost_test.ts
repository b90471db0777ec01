/**
 * Lost routers. The reconnect timer of grpc-js outlives its channel, so this file has no leak checks, like
 * tests/lib/core/net/channel_reconnect_test.ts.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { messageOf } from "../../../lib/base/errors.ts";
import { serveSink } from "../../../lib/sdk/mod.ts";
import { leaseTtlMsMin } from "../../../lib/core/cluster/limits.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import {
  FakeRouter,
  serveRegistered,
  untilHealth,
} from "../../fixtures/routers/fake_router.ts";

const unchecked = { sanitizeOps: false, sanitizeResources: false };

Deno.test(
  "a service that starts before its router waits for it, and reports that once",
  unchecked,
  async () => {
    const at = `127.0.0.1:${freePort()}`;
    const told: string[] = [];
    const waiting = Promise.withResolvers<void>();
    const serving = serveSink(() => {}, {
      address: "127.0.0.1:0",
      register: {
        router: `http://${at}`,
        service: { serviceId: "sink-1", name: "archive" },
      },
      onError: (where, error) => {
        told.push(`${where}: ${messageOf(error)}`);
        waiting.resolve();
      },
    });
    await waiting.promise;
    await using router = await FakeRouter.start(at);
    await using _server = await serving;
    await router.until(() => router.heartbeats.length > 0);
    assertEquals(told.length, 1);
    assertStringIncludes(told[0]!, `Cannot connect to "http://${at}"`);
  },
);

Deno.test(
  "close() does not wait for a lost router, and reports it",
  unchecked,
  async () => {
    const router = await FakeRouter.start();
    const told = Promise.withResolvers<string>();
    const server = await serveRegistered(router.url, {
      onError: (where) => told.resolve(where),
    });
    await router[Symbol.asyncDispose]();
    assertEquals(await told.promise, "registration");
    await server.close();
  },
);

Deno.test(
  "a service continues at another router under the same registration if its router is lost",
  unchecked,
  async () => {
    const first = await FakeRouter.start();
    await using second = await FakeRouter.start();
    await using _server = await serveRegistered(
      [first.url, second.url],
      { onError: () => {} },
    );
    await first.until(() => first.heartbeats.length > 0);
    await first[Symbol.asyncDispose]();
    await second.until(() => second.heartbeats.length > 2);
    assertEquals(second.heartbeats[0]?.registrationId, "r1");
    assertEquals(second.registered, []);
  },
);

Deno.test(
  "a service moves to another router before its lease expires if heartbeats get no answer",
  unchecked,
  async () => {
    await using first = await FakeRouter.start();
    await using second = await FakeRouter.start();
    const reasons: string[] = [];
    await using _server = await serveRegistered([first.url, second.url], {
      onError: (_where, error) => void reasons.push(messageOf(error)),
    });
    await first.until(() => first.heartbeats.length > 2);
    first.silent = true;
    await second.until(() => second.heartbeats.length > 2);
    assertEquals(second.heartbeats[0]?.registrationId, "r1");
    assertEquals(reasons, [
      `Cannot renew the lease: the router has not answered for ${leaseTtlMsMin} ms`,
    ]);
  },
);

Deno.test(
  "registration uses the first of several routers that is available",
  unchecked,
  async () => {
    const gone = await FakeRouter.start();
    await gone[Symbol.asyncDispose]();
    await using router = await FakeRouter.start();
    const server = await serveRegistered([gone.url, router.url]);
    assertEquals(router.registered.length, 1);
    await server.close();
    assertEquals(router.deregistered.length, 1);
  },
);

Deno.test(
  "a drain that a lost router requested ends with the stream of another one",
  unchecked,
  async () => {
    const first = await FakeRouter.start();
    await using second = await FakeRouter.start();
    await using server = await serveRegistered([first.url, second.url], {
      onError: () => {},
    });
    first.commands = [{ drain: { reason: "maintenance" } }];
    await untilHealth(server, "NotServing");
    await first[Symbol.asyncDispose]();
    await untilHealth(server, "Serving");
  },
);
