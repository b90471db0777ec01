/**
 * Goal: each view that follows changes equals one that is built anew. Method: random commands, and at times an
 * earlier snapshot. After each step, a copy of the state without any kept result gives the expected values.
 */
import { assert, assertEquals, assertStrictEquals } from "@std/assert";
import type { Random } from "../../../lib/base/random.ts";
import { changedServiceNames } from "../../../lib/core/cluster/state/changed_services.ts";
import { encodeCommand } from "../../../lib/core/cluster/state/command.ts";
import {
  sourceIdFor,
  sourceIdLabel,
} from "../../../lib/core/cluster/state/pull_assignments.ts";
import { State } from "../../../lib/core/cluster/state/state.ts";
import type { ServedStage } from "../../../lib/core/flow/ports.ts";
import {
  directoryFor,
  podReplicasMax,
} from "../../../lib/router/replicas/pod_directory.ts";
import { StateDirectory } from "../../../lib/router/service_directory.ts";
import type { PodDirectory } from "../../../proto/messages/sidecar.ts";
import { sidecarService } from "../../../proto/services.ts";
import { UnpluggedPool } from "../../fixtures/net/unplugged_pool.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import {
  bytesOf,
  serviceNamed,
  sidecarNamed,
} from "../../fixtures/state/machine.ts";
import { withPods } from "../../fixtures/state/pods.ts";
import { randomCommand } from "../../fixtures/state/random_commands.ts";
import { restore } from "../../fixtures/state/restore.ts";
import { testSeed } from "../../fixtures/test_seed.ts";

const names = ["name-0", "name-1", "name-2", "name-3", ""];
const sourceIds = ["source-0", "source-1"];
const answerCodec = sidecarService.methods.heartbeat.response;

const stages = names.flatMap((serviceName) =>
  ["", "group-0", "group-2"].map((groupId): ServedStage => ({
    kind: "transform",
    pipelineId: "orders",
    stageId: "enrich",
    pulled: false,
    selector: {
      serviceName,
      groupId,
      labels: new Map(),
      loadBalance: "round_robin",
    },
  }))
);

/** The directory of a router, and all that it shows. */
function routerOf(state: State) {
  const pool = new UnpluggedPool();
  let urls: string[] = [];
  pool.keepOnly = (kept) => {
    urls = Iterator.from(kept.keys()).toArray().sort();
  };
  const unused = (): never => {
    throw new Error("no stage is pulled or hosted");
  };
  const directory = new StateDirectory(
    state,
    pool,
    { of: unused },
    { instance: unused },
    () => 0,
  );
  directory.changed();
  const offered = (stage: ServedStage): string[] => {
    const ids = new Set<string>();
    directory.pick({
      ...stage,
      keyHash: 0,
      leaveOut: (id) => ids.add(id).has(id),
    });
    return [...ids].sort();
  };
  const view = () => ({
    urls,
    stages: stages.map((stage) => [directory.replicas(stage), offered(stage)]),
    sources: [...names, ...sourceIds].map((id) => directory.source(id)),
  });
  return { directory, view };
}

/** Adds what the general commands lack: pods that pass calls, and registrations of their services. */
function nextCommand(random: Random): Uint8Array {
  const below = (n: number) => Math.floor(random() * n);
  const registrationId = `registration-${below(2)}`;
  const sidecarId = `sidecar-${below(6)}`;
  if (random() < 0.85) return randomCommand(random);
  if (random() < 0.5) {
    const services = [1, 2].map((port) => ({
      serviceName: `name-${below(4)}`,
      serviceType: below(3),
      localEndpoint: `http://localhost:${port}`,
      traits: { labels: { zone: `${below(2)}` } },
    }));
    return encodeCommand({
      registerSidecar: sidecarNamed(sidecarId, [], {
        registrationId,
        services,
      }),
    });
  }
  const service = serviceNamed(`service-${below(20)}`, {
    registrationId,
    identity: { name: names[below(5)] },
    endpoint: { host: sidecarId, port: 1 + below(2) },
    metadata: { labels: { [sourceIdLabel]: sourceIds[below(2)] } },
  });
  return encodeCommand({ registerService: { service } });
}

function copyOf(state: State): State {
  const copy = new State();
  restore(copy, state.snapshot());
  return copy;
}

Deno.test("the views of services equal those that are built anew, also after a snapshot", () => {
  const random = seededRandom(testSeed);
  const state = new State();
  const router = routerOf(state);
  const inSidecars = new Map<string, PodDirectory>();
  let earlier = bytesOf(state.snapshot());
  let fresh = new State();
  let replicasSeen = 0;
  for (let step = 1; step <= 300; step++) {
    const where = `SEED ${testSeed}, step ${step}`;
    const results = Array.from({ length: 4 }, () => {
      const command = nextCommand(random);
      const applied = state.apply(command, { atMs: step });
      assertEquals(applied, fresh.apply(command, { atMs: step }), where);
      return applied;
    });
    if (step % 50 === 40) earlier = bytesOf(state.snapshot());
    if (step % 50 === 0) restore(state, [earlier]);
    if (step % 50 === 0 || results.some(({ replaced }) => replaced)) {
      router.directory.changed();
    } else {
      const events = results.flatMap(({ events }) => events);
      router.directory.changed(new Set(events.flatMap(changedServiceNames)));
    }
    fresh = copyOf(state);
    assertEquals(router.view(), routerOf(fresh).view(), where);
    const all = state.services.list({ includeUnhealthy: true });
    for (const id of sourceIds) {
      const last = all.findLast((each) => sourceIdFor(each) === id);
      assertStrictEquals(state.services.replicaOf(id), last, where);
    }
    for (const [at, { sidecarId }] of state.sidecars.list().entries()) {
      assertEquals(
        state.assignments.of(sidecarId),
        fresh.assignments.of(sidecarId),
        where,
      );
      const serviceNames = names.slice(at, at + 1);
      const { version = "" } = inSidecars.get(sidecarId) ?? {};
      const directory = directoryFor(state, sidecarId, {
        version,
        serviceNames,
      });
      const isLost = random() < 0.1;
      if (isLost) continue;
      const answer = answerCodec.decode(answerCodec.encode({ directory }));
      if (directory.version !== version) {
        inSidecars.set(sidecarId, answer.directory!);
      }
      const whole = directoryFor(fresh, sidecarId, {
        version: "",
        serviceNames,
      });
      assertEquals(inSidecars.get(sidecarId), whole, where);
      replicasSeen += whole.replicas.length;
    }
  }
  assert(replicasSeen > 300);
});

Deno.test("a heartbeat reads no replica if only other services have changed", () => {
  const machine = withPods([{}], [{}]);
  const { pods, sidecars, assignments } = machine.state;
  const list = pods.named("store");
  let reads = 0;
  const counted = new Proxy(list, {
    get: (target, key) => {
      if (key !== "length") reads++;
      return Reflect.get(target, key);
    },
  });
  const state = { sidecars, assignments, pods: { named: () => counted } };
  const beat = (version: string) =>
    directoryFor(state, "pod-1", { version, serviceNames: ["store"] });
  const { version, replicas } = beat("");
  assertEquals(replicas.length, 2);
  machine.run({ registerSidecar: sidecarNamed("pod-3", ["other"]) });
  assertStrictEquals(pods.named("store"), list);
  reads = 0;
  assertEquals(beat(version), { version, replicas: [] });
  assertEquals(reads, 0);
});

Deno.test("of very many replicas, a sidecar gets the next ones after its id, and no news of the others", () => {
  const machine = withPods();
  const ids = Array.from(
    { length: podReplicasMax + 2 },
    (_, at) => `pod-${1_000 + at}`,
  );
  const add = (id: string) =>
    machine.run({ registerSidecar: sidecarNamed(id, ["store"]) });
  ids.forEach(add);
  const beat = (version: string) =>
    directoryFor(machine.state, ids[5]!, { version, serviceNames: ["store"] });
  const { version, replicas } = beat("");
  assertEquals(replicas.map(({ sidecarId }) => sidecarId), [
    ...ids.slice(5),
    ...ids.slice(0, 3),
  ]);
  add(`${ids[3]}-outside`);
  assertEquals(beat(version), { version, replicas: [] });
  add(`${ids[5]}-inside`);
  assertEquals(beat(version).replicas[1]?.sidecarId, `${ids[5]}-inside`);
});
