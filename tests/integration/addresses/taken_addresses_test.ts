/**
 * Goal: records wait while another service has the address of theirs. Method: a
 * router, a sidecar and services, mostly in this process. A registration without heartbeats stands for a killed service. No
 * leak checks: grpc-js may still be dialling an address that is gone.
 */
import { assertEquals } from "@std/assert";
import {
  RegistryClient,
  ServiceType,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import {
  type ConnectorOptions,
  serveLookup,
  serveSink,
  serveSource,
  serveTransform,
} from "@conveyor/grpc/connector";
import { pause } from "../../../lib/base/pause.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import {
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { until } from "../../fixtures/time/until.ts";

const types = {
  sink: ServiceType.Sink,
  transform: ServiceType.Transform,
  lookup: ServiceType.Lookup,
  source: ServiceType.Source,
};
type Role = keyof typeof types;

const wanted = "rechnung für 東京";
// Words of a quota and of a proxy must mean nothing in a name.
const other = "quota-gateway-ü";
const quickRetry = {
  max_attempts: 1,
  initial_backoff: "1ms",
  max_backoff: "5ms",
};

function test(name: string, fn: () => Promise<void>): void {
  Deno.test({ name, sanitizeOps: false, sanitizeResources: false, fn });
}

/** If a test fails before it awaits its push, the push must not hide that failure. */
function awaitedLater<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => {});
  return promise;
}

/** Returns the numbers of the records that the service has handled. */
async function serve(setup: RouterSetup, role: Role, name: string, port = 0) {
  const handled: number[] = [];
  const options: ConnectorOptions = {
    ...registered(setup.url, name),
    address: `127.0.0.1:${port}`,
  };
  const note = (record: Parameters<typeof numberOf>[0]) =>
    void handled.push(numberOf(record));
  const start = {
    sink: () => serveSink(note, options),
    transform: () =>
      serveTransform((record) => note(record) ?? record, options),
    lookup: () =>
      serveLookup((record) => note(record) ?? { found: "yes" }, options),
    source: () =>
      serveSource(async function* ({ sourceId, positions }) {
        for (
          const record of numbers(3).slice(Number(positions.get(0) ?? 1n) - 1)
        ) {
          handled.push(Number(record.id.sequenceNumber));
          yield { ...record, id: { ...record.id, sourceId } };
        }
      }, options),
  };
  return { handled, server: setup.own(await start[role]()) };
}

/** Registers `wanted` at this port for an hour. The returned function starts the heartbeats. Its result stops them. */
async function registerWanted(
  setup: RouterSetup,
  role: Role,
  port: number,
): Promise<() => () => Promise<void>> {
  const registry = setup.own(await RegistryClient.connect(setup.url));
  const serviceId = `${wanted}-1`;
  const { registrationId } = await registry.register({
    identity: {
      serviceId,
      name: wanted,
      serviceType: types[role],
      capabilities: ["pull"],
    },
    endpoint: { host: "127.0.0.1", port },
    heartbeatInterval: { seconds: 1_200n },
  });
  const over = new AbortController();
  async function* beats() {
    while (!over.signal.aborted) {
      yield { serviceId, registrationId };
      await pause(50, over.signal);
    }
  }
  return () => {
    const answers = Array.fromAsync(registry.heartbeats(beats()));
    const stop = async (): Promise<void> => {
      over.abort();
      await answers;
    };
    setup.own({ [Symbol.asyncDispose]: stop });
    return stop;
  };
}

/** Applies a pipeline in which `wanted` has this role. Returns what reaches the end, if `wanted` is not the end. */
async function applyLine(
  setup: RouterSetup,
  role: Role,
  rules: object = {},
): Promise<readonly number[]> {
  const service = role === "lookup"
    ? {
      stage_type: "lookup",
      service_selector: { service_name: wanted },
      lookup: { key_fields: ["key"] },
    }
    : { [role]: wanted };
  const stages = [
    ...role === "source" ? [] : [{ id: "in", source: "numbers" }],
    {
      id: "it",
      ...service,
      ...role !== "source" && { retry: quickRetry, ...rules },
    },
    ...role === "sink" ? [] : [{ id: "out", sink: "store" }],
  ];
  const stored = await setup.store();
  const edges = [stages.map(({ id }) => id).join(" -> ")];
  await (await setup.admin()).apply(
    { id: "line", enabled: true, stages, edges } as never,
  );
  return stored;
}

/** Waits for more refusals than any record has attempts. */
async function untilOftenRefused(setup: RouterSetup): Promise<void> {
  const admin = await setup.admin();
  await until(async () => {
    const { status } = (await admin.getPipeline("line"))!;
    return Number(status.stageStatuses.it?.errors ?? 0) > 60;
  });
}

async function untilProblem(
  setup: RouterSetup,
  wrong: readonly number[],
): Promise<void> {
  const admin = await setup.admin();
  const text = new RegExp(`has that address now.*service "${other}"`);
  await until(async () => {
    assertEquals(wrong, []);
    const { open } = await admin.problems();
    return open.some((it) => text.test(it.detail));
  });
}

const deadLetters = { on_error: "dead_letter" };
const situations:
  readonly (readonly [string, Role, holder: Role, rules?: object])[] = [
    ["another sink", "sink", "sink"],
    ["another role", "sink", "transform", deadLetters],
    ["another transform", "transform", "transform", deadLetters],
    ["another lookup", "lookup", "lookup"],
  ];
for (const [what, role, holder, rules] of situations) {
  test(`the records of a ${role} wait while ${what} has its address`, async () => {
    await using setup = await RouterSetup.start();
    const port = freePort();
    await registerWanted(setup, role, port);
    const wrong = await serve(setup, holder, other, port);
    await applyLine(setup, role, rules);
    const pushed = (await setup.source()).push(numbers(3));
    await Promise.race([untilOftenRefused(setup), pushed]);
    const right = await serve(setup, role, wanted);
    await pushed;
    assertEquals([right.handled.toSorted(), wrong.handled], [[1, 2, 3], []]);
  });
}

test("a live replica gets all records while the address of a dead one is taken", async () => {
  await using setup = await RouterSetup.start();
  const port = freePort();
  await registerWanted(setup, "sink", port);
  const wrong = await serve(setup, "sink", other, port);
  const stored: number[] = [];
  const service = { serviceId: "live", name: wanted };
  await setup.sink(wanted, (record) => void stored.push(numberOf(record)), {
    register: { router: setup.url, service },
  });
  await applyLine(setup, "sink");
  const source = await setup.source();
  for (const record of numbers(20)) await source.push([record]);
  assertEquals([stored.length, wrong.handled], [20, []]);
});

async function waitsWithProblem(role: "source" | "sink"): Promise<void> {
  await using setup = await RouterSetup.start();
  const port = freePort();
  const wrong = await serve(setup, role, other, port);
  const beat = await registerWanted(setup, role, port);
  const stopBeats = beat();
  const stored = await applyLine(setup, role);
  const pushed = role === "sink" &&
    awaitedLater((await setup.source()).push(numbers(3)));
  await untilProblem(setup, wrong.handled);
  await stopBeats();
  const right = await serve(setup, role, wanted);
  await pushed;
  const arrived = role === "sink" ? right.handled : stored;
  await until(() => arrived.length === 3);
  assertEquals([arrived, wrong.handled], [[1, 2, 3], []]);
}

test("a problem says whose address a live source or sink has registered", async () => {
  await Promise.all([waitsWithProblem("source"), waitsWithProblem("sink")]);
});

for (const policy of ["drop", "dead_letter"]) {
  test(`a taken address loses no record with on_unavailable: ${policy}`, async () => {
    await using setup = await RouterSetup.start();
    const port = freePort();
    await registerWanted(setup, "sink", port);
    const wrong = await serve(setup, "sink", other, port);
    await applyLine(setup, "sink", { on_unavailable: policy });
    const pushed = awaitedLater((await setup.source()).push(numbers(3)));
    await Promise.race([untilOftenRefused(setup), pushed]);
    const right = await serve(setup, "sink", wanted);
    await pushed;
    assertEquals([right.handled, wrong.handled], [[1, 2, 3], []]);
  });
}

/** A sidecar whose pod has the source "numbers", and the sink `wanted` at this port. */
async function sourceInPod(
  setup: RouterSetup,
  port: number,
): Promise<SourceClient> {
  const sidecar = setup.own(
    new Sidecar({
      sidecarId: "pod",
      routers: setup.url,
      grpcAddr: "127.0.0.1:0",
      services: [
        { name: "numbers", type: "source" },
        { name: wanted, type: "sink", url: `http://127.0.0.1:${port}` },
      ],
    }),
  );
  const { grpc } = await sidecar.start();
  return setup.own(
    await SourceClient.connectToSidecar(`http://${grpc}`, "numbers"),
  );
}

test("a sidecar names a registered service in its own calls, and in passed ones", async () => {
  await using setup = await RouterSetup.start();
  const port = freePort();
  const before = await serve(setup, "sink", wanted, port);
  await applyLine(setup, "sink");
  const source = await sourceInPod(setup, port);
  await source.push(numbers(1));
  await before.server.close();
  const wrong = await serve(setup, "sink", other, port);
  // The router has no registration left, so it calls through the sidecar.
  const pushes = [
    source.push(numbers(1, 2)),
    (await setup.source()).push([{
      id: { partition: 1, sequenceNumber: 1n },
      text: "3",
    }]),
  ].map(awaitedLater);
  await untilProblem(setup, wrong.handled);
  await wrong.server.close();
  const after = await serve(setup, "sink", wanted, port);
  await Promise.all(pushes);
  assertEquals([after.handled.toSorted(), wrong.handled], [[2, 3], []]);
});

test("a sidecar sends no name that only the sidecar knows", async () => {
  await using setup = await RouterSetup.start();
  const port = freePort();
  const { handled } = await serve(setup, "sink", other, port);
  await applyLine(setup, "sink");
  await (await sourceInPod(setup, port)).push(numbers(3));
  assertEquals(handled, [1, 2, 3]);
});

test("a sidecar names a registered source in its pulls", async () => {
  await using setup = await RouterSetup.start();
  const port = freePort();
  const address = `127.0.0.1:${port}`;
  const serveUpTo = async (name: string, last: number) =>
    setup.own(
      await serveSource(async function* ({ sourceId, positions }) {
        const first = Number(positions.get(0) ?? 1n);
        for (const record of numbers(last).slice(first - 1)) {
          yield { ...record, id: { ...record.id, sourceId } };
        }
      }, { ...registered(setup.url, name), address }),
    );
  const before = await serveUpTo(wanted, 1);
  const stored = await applyLine(setup, "source");
  await setup.own(
    new Sidecar({
      sidecarId: "pod",
      routers: setup.url,
      grpcAddr: "127.0.0.1:0",
      services: [{ name: wanted, type: "source", url: `http://${address}` }],
    }),
  ).start();
  await until(() => stored.length > 0);
  await before.close();
  const wrong = await serveUpTo(other, 9);
  const admin = await setup.admin();
  await until(async () => {
    assertEquals(new Set(stored), new Set([1]));
    const { open } = await admin.problems();
    return open.some((it) => `${it.text} ${it.detail}`.includes(other));
  });
  await wrong.close();
  await serveUpTo(wanted, 2);
  await until(() => stored.includes(2));
  assertEquals(new Set(stored), new Set([1, 2]));
});

test("a call through a sidecar loses no record to a taken address", async () => {
  await using setup = await RouterSetup.start();
  const port = freePort();
  const before = await serve(setup, "sink", wanted, port);
  await applyLine(setup, "sink");
  await (await sourceInPod(setup, port)).push(numbers(1));
  await before.server.close();
  const holder = await serve(setup, "sink", other, port);
  await applyLine(setup, "sink", { on_unavailable: "drop" });
  const record = { id: { partition: 1, sequenceNumber: 1n }, text: "2" };
  const pushed = awaitedLater((await setup.source()).push([record]));
  await Promise.race([untilOftenRefused(setup), pushed]);
  const right = await serve(setup, "sink", wanted);
  await pushed;
  assertEquals([right.handled, holder.handled], [[2], []]);
});
