import { assert, assertEquals, assertRejects } from "@std/assert";
import { systemClock } from "../../../lib/base/clock.ts";
import { systemScheduler } from "../../../lib/base/scheduler.ts";
import type {
  InstanceRequest,
  ServedKind,
  ServiceInstance,
} from "../../../lib/core/flow/ports.ts";
import type { ServiceSelection } from "../../../lib/core/topology/types.ts";
import { PulledStages } from "../../../lib/core/pull/pulled_stages.ts";
import { StateDirectory } from "../../../lib/router/service_directory.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import { HealthStatus, ServiceType } from "../../../proto/messages/common.ts";
import type { Service } from "../../../proto/messages/state.ts";
import { askAll, UnpluggedPool } from "../../fixtures/net/unplugged_pool.ts";
import { Machine, serviceNamed } from "../../fixtures/state/machine.ts";

/** A state, and a directory that follows its changes. */
class Register implements AsyncDisposable {
  readonly #machine = new Machine();
  readonly #pool = new UnpluggedPool();
  readonly directory = new StateDirectory(
    this.#machine.state,
    this.#pool,
    new PulledStages(1, systemClock, systemScheduler),
    {
      instance: () => {
        throw new Error("no stage is hosted");
      },
    },
    () => 0,
  );

  add(serviceId: string, more: MessageInit<Service> = {}): void {
    const service = serviceNamed(serviceId, more);
    this.#machine.run({ registerService: { service } });
    this.directory.changed();
  }

  join(serviceId: string, groupId: string): void {
    this.#machine.run({ joinGroup: { serviceId, groupId } });
    this.directory.changed();
  }

  leave(serviceId: string, groupId: string): void {
    this.#machine.run({ leaveGroup: { serviceId, groupId } });
    this.directory.changed();
  }

  report(serviceId: string, status: HealthStatus): void {
    const registrationId = `${serviceId}-registration`;
    const health = { status };
    this.#machine.run({
      setServiceHealth: { serviceId, registrationId, health },
    });
    this.directory.changed();
  }

  drain(serviceId: string): void {
    const registrationId = `${serviceId}-registration`;
    this.#machine.run({
      setServiceDraining: { serviceId, registrationId, draining: true },
    });
    this.directory.changed();
  }

  remove(serviceId: string): void {
    const registrationId = `${serviceId}-registration`;
    this.#machine.run({ deregisterService: { serviceId, registrationId } });
    this.directory.changed();
  }

  async pick<Kind extends ServedKind>(
    asked: InstanceRequest<Kind>,
  ): Promise<ServiceInstance<Kind> | undefined> {
    await askAll(this.directory, asked);
    const picked = this.directory.pick(asked);
    return typeof picked === "object" ? picked : undefined;
  }

  /** The ids of this many picks in a row. "-" means none. */
  async picks(
    count: number,
    selector: Partial<ServiceSelection> = {},
    more: Partial<InstanceRequest> = {},
  ): Promise<string> {
    const asked = request(selector, more), ids = [];
    while (ids.length < count) ids.push((await this.pick(asked))?.id ?? "-");
    return ids.join(" ");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pool.close();
  }
}

function request(
  selector: Partial<ServiceSelection>,
  more: Partial<InstanceRequest> = {},
): InstanceRequest {
  return {
    kind: "transform",
    pipelineId: "orders",
    stageId: "enrich",
    selector: {
      serviceName: "enrich",
      groupId: "",
      labels: new Map(),
      loadBalance: "round_robin",
      ...selector,
    },
    pulled: false,
    keyHash: 0,
    leaveOut: () => false,
    ...more,
  };
}

Deno.test("StateDirectory.pick() takes the selected instances in turn", async () => {
  await using register = new Register();
  assertEquals(await register.picks(1), "-");
  register.add("a");
  register.add("b", { metadata: { labels: { zone: "eu", tier: "1" } } });
  register.add("c", { identity: { name: "enrich", groupId: "blue" } });
  register.add("d", { identity: { name: "other" } });
  assertEquals(await register.picks(4), "a b c a");
  assertEquals(await register.picks(2, { groupId: "blue" }), "c c");
  register.join("a", "blue");
  register.join("d", "blue");
  assertEquals(await register.picks(3, { groupId: "blue" }), "a c a");
  register.leave("a", "blue");
  assertEquals(await register.picks(2, { groupId: "blue" }), "c c");
  const labels = new Map([["zone", "eu"], ["conveyor/delivery", "push"]]);
  assertEquals(await register.picks(2, { labels }), "b b");
  const nowhere = new Map([["zone", "us"]]);
  assertEquals(await register.picks(1, { labels: nowhere }), "-");
  assertEquals(await register.picks(1, { serviceName: "none" }), "-");
});

Deno.test("StateDirectory.pick() separates the instances that two versions of a stage select", async () => {
  await using register = new Register();
  register.add("a");
  register.add("b", { identity: { name: "other" } });
  const [old, next] = [request({}), request({ serviceName: "other" })];
  const picked = [];
  for (const asked of [old, next, old, next]) {
    picked.push((await register.pick(asked))?.id);
  }
  assertEquals(picked, ["a", "b", "a", "b"]);
});

Deno.test("StateDirectory.pick() skips instances that are unhealthy, draining, removed, or failed a moment ago", async () => {
  await using register = new Register();
  for (const id of ["a", "b", "c"]) register.add(id);
  register.report("a", HealthStatus.Unhealthy);
  assertEquals(await register.picks(2), "b c");
  register.report("a", HealthStatus.Healthy);
  register.drain("b");
  register.remove("c");
  assertEquals(await register.picks(2), "a a");
  const leaveOut = (id: string): boolean => id === "a";
  assertEquals(await register.picks(1, {}, { leaveOut }), "-");
});

Deno.test("StateDirectory.pick() uses the services that are registered at the time of the call", async () => {
  await using register = new Register();
  const asked = request({});
  const picked = async () => (await register.pick(asked))?.id;
  assertEquals(await picked(), undefined);
  register.add("a");
  register.add("b");
  assertEquals(
    [await picked(), await picked(), await picked()],
    ["a", "b", "a"],
  );
  register.drain("b");
  assertEquals([await picked(), await picked()], ["a", "a"]);
});

Deno.test("StateDirectory.pick() respects the maximum of calls of an instance", async () => {
  await using register = new Register();
  register.add("a", { metadata: { maxConcurrentRequests: 1 } });
  const asked: InstanceRequest<"transform"> = {
    ...request({}),
    kind: "transform",
  };
  const pick = () => register.pick(asked);
  const { signal } = new AbortController();
  const limits = { timeoutMs: 1_000, records: 3, signal };
  const call = (await pick())!.port.call(new Uint8Array(), limits);
  assertEquals(register.directory.pick(asked), "busy");
  await assertRejects(() => Promise.resolve(call));
  assertEquals((await pick())?.id, "a");
});

Deno.test("StateDirectory.pick() with a hashing selector uses one instance for each key", async () => {
  await using register = new Register();
  for (const id of ["a", "b", "c"]) register.add(id);
  const selector = { loadBalance: "consistent_hash" } as const;
  const seen = new Set<string>();
  for (let keyHash = 0; keyHash < 2 ** 32; keyHash += 2 ** 27) {
    const [one, other] = (await register.picks(2, selector, { keyHash })).split(
      " ",
    );
    assertEquals(one, other);
    seen.add(one!);
  }
  assertEquals(seen.size, 3);
});

Deno.test("StateDirectory.pick() reports whether a sink drops duplicates", async () => {
  await using register = new Register();
  const identity = { name: "enrich", serviceType: ServiceType.Sink };
  register.add("plain", { identity });
  register.add("once", {
    identity: { ...identity, capabilities: ["exactly_once"] },
  });
  const asked = request({}, { kind: "sink" });
  const flags = [await register.pick(asked), await register.pick(asked)].map((
    each,
  ) => `${each!.id} ${each!.exactlyOnce}`);
  assertEquals(flags.sort(), ["once true", "plain false"]);
});

Deno.test("StateDirectory.replicas() asks only the sinks of a name whether they drop repeats, and remembers those that left", async () => {
  await using register = new Register();
  const stage = request({}, { kind: "sink" });
  const drops = () => register.directory.replicas(stage)?.dropsRepeats;
  const add = (
    id: string,
    serviceType: ServiceType,
    ...capabilities: string[]
  ) => {
    const identity = {
      serviceId: id,
      name: "enrich",
      serviceType,
      capabilities,
    };
    register.add(id, { identity });
    return drops();
  };
  assertEquals(add("t", ServiceType.Transform), false);
  assertEquals(add("a", ServiceType.Sink, "exactly_once"), true);
  register.remove("a");
  assertEquals([drops(), add("b", ServiceType.Sink)], [true, false]);
});

Deno.test("StateDirectory.source() finds a registered source by its id", async () => {
  await using register = new Register();
  register.add("shop-1", {
    identity: { name: "shop", groupId: "shops" },
    metadata: { labels: { zone: "eu" } },
  });
  const source = register.directory.source("shop-1");
  assertEquals(source?.name, "shop");
  assertEquals(source?.groupIds, new Set(["shops"]));
  assertEquals(source?.labels.get("zone"), "eu");
  register.join("shop-1", "late");
  assertEquals(
    register.directory.source("shop-1")?.groupIds,
    new Set(["shops", "late"]),
  );
  assert(register.directory.source("nobody") === undefined);
});

Deno.test("StateDirectory.pick() returns the consumers of a stage that is pulled from", async () => {
  await using register = new Register();
  assertEquals(
    await register.picks(2, {}, { pulled: true }),
    "consumers consumers",
  );
});
