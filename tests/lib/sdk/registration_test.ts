/** Registration with a small router: a ServiceRegistry behind a real gRPC server. */
import { assert, assertEquals } from "@std/assert";
import { Code, messageOf } from "../../../lib/base/errors.ts";
import { serveSink } from "../../../lib/sdk/serve_sink.ts";
import { HealthStatus, ServiceType } from "../../../proto/messages/common.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  FakeRouter,
  serveRegistered,
  untilHealth,
} from "../../fixtures/routers/fake_router.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";

Deno.test("register sends identity and address, and then heartbeats", async () => {
  await using router = await FakeRouter.start();
  const server = await serveRegistered(router.url);
  const [request] = router.registered;
  assertEquals(request?.identity?.serviceId, "sink-1");
  assertEquals(request?.identity?.serviceType, ServiceType.Sink);
  assertEquals(
    `${request?.endpoint?.host}:${request?.endpoint?.port}`,
    server.address,
  );
  assertEquals(request?.metadata?.labels, { zone: "a" });
  assertEquals(request?.heartbeatInterval, { seconds: 0n, nanos: 5_000_000 });
  await router.until(() => router.heartbeats.length >= 3);
  const [beat] = router.heartbeats;
  assertEquals([beat?.serviceId, beat?.registrationId], ["sink-1", "r1"]);
  assertEquals(beat?.health?.status, HealthStatus.Healthy);
  await server.close();
  assertEquals(router.registered.length, 1);
  const [goodbye] = router.deregistered;
  assertEquals([goodbye?.serviceId, goodbye?.registrationId], ["sink-1", "r1"]);
  assertEquals(goodbye?.graceful, true);
});

Deno.test("close() reports no error if the router stops at the same time", async () => {
  await using router = await FakeRouter.start();
  router.ending = true;
  const reports: string[] = [];
  const server = await serveRegistered(router.url, {
    drainTimeoutMs: 200,
    onError: (_where, error) => void reports.push(messageOf(error)),
  });
  await router.until(() => router.heartbeats.length >= 1);
  await server.close();
  assertEquals(reports, []);
});

Deno.test("register repeats the registration if the router has lost it", async () => {
  await using router = await FakeRouter.start();
  router.forgotten.add("r1");
  await using _server = await serveRegistered(router.url);
  await router.until(() =>
    router.heartbeats.some(({ registrationId }) => registrationId === "r2")
  );
  assertEquals(router.registered.length, 2);
});

Deno.test("register waits while another service has its id, and registers again when that one is gone", async () => {
  await using router = await FakeRouter.start();
  const newer = { host: "10.0.0.9", port: 7_000 };
  router.forgotten.add("r1");
  router.endpoints = [{ serviceId: "sink-1", endpoint: newer }];
  const reports: string[] = [];
  await using _server = await serveRegistered(router.url, {
    onError: (_where, error) => void reports.push(messageOf(error)),
  });
  await router.until(() => router.lookups >= 3);
  assertEquals(router.registered.length, 1);
  assertEquals(reports, [
    'Service "sink-1" replaced: 10.0.0.9:7000 has registered under the same id; this service registers again when that one is gone',
  ]);
  router.endpoints = [];
  await router.until(() =>
    router.heartbeats.some(({ registrationId }) => registrationId === "r2")
  );
});

Deno.test("register fails if the router refuses, and leaves nothing running", async () => {
  await using router = await FakeRouter.start();
  router.refusing = true;
  const error = await rejection(
    serveRegistered(router.url),
    Code.FailedPrecondition,
  );
  assert(error.message.includes('"sink-1"'), error.message);
  assertEquals(router.deregistered, []);
});

Deno.test("onCommand gets the commands of the router in order, one at a time", async () => {
  await using router = await FakeRouter.start();
  const seen: string[] = [];
  const all = Promise.withResolvers<void>();
  const partitions = { groupId: "g", partitions: [1, 2], generation: 7n };
  await using _server = await serveRegistered(
    router.url,
    {},
    async (command) => {
      const [name] = Object.keys(command);
      seen.push(`${name} begins`);
      await new Promise((resolve) => setTimeout(resolve, 0));
      seen.push(`${name} ends`);
      if (command.assign) {
        assertEquals(command.assign, partitions);
        all.resolve();
      }
    },
  );
  router.commands = [
    { revoke: partitions },
    { config: { config: { mode: "fast" } } },
    { assign: partitions },
  ];
  await all.promise;
  assertEquals(seen, [
    "revoke begins",
    "revoke ends",
    "config begins",
    "config ends",
    "assign begins",
    "assign ends",
  ]);
});

Deno.test("health follows a drain, a resume, and a new registration", async () => {
  await using router = await FakeRouter.start();
  await using server = await serveRegistered(router.url);
  await untilHealth(server, "Serving");
  router.commands = [{ drain: { reason: "maintenance" } }];
  await untilHealth(server, "NotServing");
  router.commands = [{ resume: {} }];
  await untilHealth(server, "Serving");
  router.commands = [{ drain: { reason: "maintenance" } }];
  await untilHealth(server, "NotServing");
  router.forgotten.add("r1");
  await untilHealth(server, "Serving");
});

Deno.test("an onCommand function that throws is reported, and gets later commands", async () => {
  await using router = await FakeRouter.start();
  const reports: unknown[] = [];
  const second = Promise.withResolvers<void>();
  await using _server = await serveRegistered(router.url, {
    onError: (where, error) => reports.push([where, messageOf(error)]),
  }, (command) => {
    if (command.drain) throw new Error("cannot drain");
    second.resolve();
  });
  router.commands = [{ drain: { reason: "" } }, { resume: {} }];
  await second.promise;
  assertEquals(reports, [["registration", "cannot drain"]]);
  assertEquals(router.registered.length, 1);
});

Deno.test("close() does not wait for an onCommand function that never returns", async () => {
  await using router = await FakeRouter.start();
  const called = Promise.withResolvers<AbortSignal>();
  const server = await serveRegistered(router.url, {}, (_command, signal) => {
    called.resolve(signal);
    return new Promise(() => {});
  });
  router.commands = [{ drain: { reason: "" } }];
  const signal = await called.promise;
  await server.close();
  assertEquals(signal.aborted, true);
  assertEquals(router.deregistered.length, 1);
});

Deno.test("register refuses an onCommand that is not a function", async () => {
  const error = await rejection(
    serveRegistered("http://127.0.0.1:1", {}, "x" as never),
    Code.InvalidArgument,
  );
  assertEquals(error.details[0]?.field, "register.onCommand");
});

Deno.test("services with one list spread over its routers only with shuffle", async () => {
  await using a = await FakeRouter.start(), b = await FakeRouter.start();
  using seeded = new DisposableStack();
  seeded.adopt(Math.random, (random) => void (Math.random = random));
  Math.random = seededRandom(1);
  for (const shuffle of [false, true]) {
    for (let n = 0; n < 8; n++) {
      await using _server = await serveSink(() => {}, {
        address: "127.0.0.1:0",
        register: {
          router: [a.url, b.url],
          service: { serviceId: `sink-${n}`, name: "archive" },
          connect: { shuffle },
        },
      });
    }
    const used = [a, b].map((it) => it.registered.splice(0).length > 0);
    assertEquals(used, [true, shuffle]);
  }
});
