/** Sources that stand still without an error, over a real state in virtual time. A new finder stands for a restart. */
import { assertEquals } from "@std/assert";
import { nextTurn } from "../../../../lib/base/pause.ts";
import { checkpointOf } from "../../../../lib/sdk/cursors/cursor_store.ts";
import {
  type LastRun,
  lastRunName,
  triggerName,
} from "../../../../lib/connectors/shared/schedule/last_run.ts";
import { StandingLags } from "../../../../lib/router/hosting/stages/standing_lags.ts";
import { missingSourceFinder } from "../../../../lib/router/problems/missing_sources.ts";
import { stalledRunFinder } from "../../../../lib/router/problems/stalled_runs.ts";
import { ServiceType } from "../../../../proto/messages/common.ts";
import { StageType } from "../../../../proto/messages/router.ts";
import { ServiceType as PodType } from "../../../../proto/messages/sidecar.ts";
import { LeaseKind } from "../../../../proto/messages/state.ts";
import { configCodec } from "../../../../proto/shared_codecs.ts";
import {
  configOf,
  serviceNamed,
  sidecarNamed,
} from "../../../fixtures/state/machine.ts";
import { NotedMachine } from "../../../fixtures/state/noted_machine.ts";

const minuteMs = 60_000;
const dayMinutes = 24 * 60;
const pipelineId = "orders";
const stage = { pipelineId, stageId: "in" };
const source = { stage, sourceId: "orders/in" };

class Cluster extends NotedMachine {
  pushedMs = -Infinity;

  select(service: string, id = "in"): void {
    this.atMs++;
    const config = configOf([
      { id, service, type: StageType.Source },
      { id: "out", service: "archive", type: StageType.Sink },
    ]);
    this.run({ updatePipeline: { pipelineId, config, enabled: true } });
  }

  register(serviceId: string, capabilities = ["pull"], labels = {}): void {
    const identity = {
      name: "shop",
      serviceType: ServiceType.Source,
      capabilities,
    };
    this.run({
      registerService: {
        service: serviceNamed(serviceId, { identity, metadata: { labels } }),
      },
    });
  }

  deregister(serviceId: string): void {
    const registrationId = `${serviceId}-registration`;
    this.run({ deregisterService: { serviceId, registrationId } });
  }

  /** The lease expires, the leader looks, and the registry forgets the service. */
  expire(id: string): void {
    const leases = [{
      kind: LeaseKind.Service,
      id,
      registrationId: `${id}-registration`,
    }];
    this.run({ expireLeases: { leases } });
    this.isMissingAfter(0);
    this.isMissingAfter(1);
    this.run({ removeExpired: { leases } });
  }

  /** Stores a run that has just ended. */
  endRun(everyMinutes: number, more: Partial<LastRun> = {}): void {
    const startedMs = this.atMs - (more.tookMs ?? 0);
    const nextMs = startedMs + everyMinutes * minuteMs;
    void this.save(
      lastRunName,
      JSON.stringify({ startedMs, nextMs, trigger: 0, ...more }),
    );
  }

  isMissingAfter(minutes: number, isLeader = true): boolean {
    this.atMs += minutes * minuteMs;
    const find = missingSourceFinder({
      ...this,
      notes: this.notes(),
      isLeader: () => isLeader,
      pushedMs: () => this.pushedMs,
      appliedIndex: () => this.index,
    });
    return [...find()].length > 0;
  }

  isStalledAfter(minutes: number, isAwaited = true): boolean {
    this.atMs += minutes * minuteMs;
    const find = stalledRunFinder({
      ...this,
      sources: () => [source],
      isAwaited: () => isAwaited,
    });
    return [...find()].length > 0;
  }
}

function reading(name: string, options: object): Cluster {
  const connector = { name, options: JSON.stringify(options) };
  return from({ connector });
}

function from(source: object): Cluster {
  return new Cluster(configCodec.encode({
    id: pipelineId,
    stages: [
      { id: "in", stageType: StageType.Source, ...source },
      {
        id: "out",
        stageType: StageType.Sink,
        connector: { name: "log", options: "{}" },
      },
    ],
    edges: [{ fromStage: "in", toStage: "out" }],
  }));
}

function querying(options: object = { every: "24h" }): Cluster {
  return reading("sqlite", { path: "a.db", query: "select 1", ...options });
}

Deno.test("a pulled source may restart, but is missing if it stays away", () => {
  const endings: ((cluster: Cluster) => void)[] = [
    (cluster) => cluster.register("next"),
    (cluster) => cluster.register("producer", []),
    (cluster) => cluster.select("other"),
    (cluster) => cluster.select("shop", "pushed"),
    (cluster) => cluster.pushedMs = cluster.atMs,
  ];
  for (const end of endings) {
    const cluster = new Cluster();
    for (const id of ["first", "second"]) {
      cluster.register(id);
      assertEquals(cluster.isMissingAfter(0), false);
      const { index } = cluster;
      assertEquals(
        [cluster.isMissingAfter(dayMinutes), cluster.index],
        [false, index],
      );
      cluster.deregister(id);
      assertEquals(cluster.isMissingAfter(0), false);
      assertEquals(cluster.isMissingAfter(0.9), false);
    }
    assertEquals(cluster.isMissingAfter(0.2), true);
    assertEquals(cluster.isMissingAfter(dayMinutes), true);
    end(cluster);
    assertEquals(cluster.isMissingAfter(0), false);
    assertEquals(cluster.isMissingAfter(dayMinutes), false);
  }
});

/** Each service has its labels, and has worked for an hour. */
function working(services: Record<string, object>): Cluster {
  const cluster = new Cluster();
  for (const [id, labels] of Object.entries(services)) {
    cluster.register(id, ["pull"], labels);
  }
  assertEquals(cluster.isMissingAfter(60), false);
  return cluster;
}

Deno.test("a pulled source that never returns is missing, also after edits and an earlier push", () => {
  const cluster = working({ a: {} });
  cluster.pushedMs = cluster.atMs - minuteMs;
  cluster.deregister("a");
  for (const edit of [() => cluster.select("shop"), () => cluster.edit()]) {
    edit();
    assertEquals(cluster.isMissingAfter(0), false);
    assertEquals(cluster.isMissingAfter(0.9), false);
    assertEquals(cluster.isMissingAfter(0.2), true);
  }
});

Deno.test("one push at any router turns a pulled stage into a pushed one", () => {
  for (const leave of ["deregister", "expire"] as const) {
    const cluster = working({ a: {} });
    cluster[leave]("a");
    cluster.select("shop");
    cluster.pushedMs = cluster.atMs;
    assertEquals(cluster.isMissingAfter(0.02, false), false);
    cluster.pushedMs = -Infinity;
    cluster.edit();
    assertEquals(cluster.isMissingAfter(0), false);
    assertEquals(cluster.isMissingAfter(dayMinutes), false);
  }
});

function replicaOf(sourceId: string, partitions = 1): object {
  return {
    "conveyor/source-id": sourceId,
    "conveyor/partitions": `${partitions}`,
  };
}

Deno.test("a dead source is missed beside a working one, until it is back, replaced, or edited away", () => {
  for (
    const services of [
      { a: {}, b: {} },
      { a: replicaOf("eu"), b: replicaOf("us") },
      { a: replicaOf("eu", 4), b: replicaOf("eu", 2) },
    ]
  ) {
    for (const next of ["a", "c", undefined]) {
      const cluster = working(services);
      cluster.expire("a");
      assertEquals(cluster.isMissingAfter(0), true);
      cluster.register("b", ["pull"], services.b);
      const { index } = cluster;
      assertEquals(
        [cluster.isMissingAfter(dayMinutes), cluster.index],
        [true, index],
      );
      if (next) cluster.register(next, ["pull"], services.a);
      else cluster.edit();
      assertEquals(cluster.isMissingAfter(0), false);
    }
  }
});

Deno.test("one successor replaces only one of two dead sources", () => {
  const cluster = working({ a: {}, b: {}, c: {} });
  cluster.expire("a");
  cluster.expire("b");
  cluster.register("a");
  assertEquals(cluster.isMissingAfter(dayMinutes), true);
  cluster.register("d");
  assertEquals(cluster.isMissingAfter(0), false);
});

Deno.test("a takeover, a rolling update and a scale-down lose no source", () => {
  const replicas = working({ a: replicaOf("eu"), b: replicaOf("eu") });
  replicas.expire("a");
  assertEquals(replicas.isMissingAfter(dayMinutes), false);

  const cluster = working({ a: {}, b: {} });
  for (
    const step of [
      () => cluster.register("c"),
      () => cluster.deregister("a"),
      () => {
        // "b" is killed, and its successor is faster than its lease.
        cluster.register("d");
        cluster.expire("b");
      },
      () => cluster.deregister("c"),
    ]
  ) {
    step();
    assertEquals(cluster.isMissingAfter(0), false);
    assertEquals(cluster.isMissingAfter(dayMinutes), false);
  }
});

Deno.test("a quick successor counts although the leader sees the expiry late", () => {
  for (const [agedMinutes, isSibling] of [[60, false], [0, true]] as const) {
    const cluster = new Cluster();
    cluster.register("a");
    cluster.isMissingAfter(agedMinutes);
    // "a" dies just after a heartbeat. Its lease lasts 15 s, and the next look comes 2 s later.
    cluster.atMs += 300;
    cluster.register("b");
    cluster.atMs += 16_700;
    cluster.expire("a");
    assertEquals(cluster.isMissingAfter(dayMinutes), isSibling);
  }
});

Deno.test("a dead pod is missed beyond its lease, unless its source pushed", () => {
  for (const localEndpoint of ["http://localhost:1", "push"]) {
    const cluster = new Cluster();
    const services = [{
      serviceName: "shop",
      serviceType: PodType.Source,
      localEndpoint,
    }];
    const leases = [{
      kind: LeaseKind.Sidecar,
      id: "pod",
      registrationId: "pod-registration",
    }];
    cluster.run({ registerSidecar: sidecarNamed("pod", [], { services }) });
    assertEquals(cluster.isMissingAfter(0), false);
    cluster.run({ expireLeases: { leases } });
    assertEquals(cluster.isMissingAfter(0), localEndpoint !== "push");
    cluster.run({ removeExpired: { leases } });
    assertEquals(cluster.isMissingAfter(dayMinutes), localEndpoint !== "push");
  }
});

Deno.test("a nightly run is stalled only while it is due and delivers nothing", () => {
  const cluster = querying();
  cluster.endRun(dayMinutes);
  assertEquals(cluster.isStalledAfter(dayMinutes + 9), false);
  assertEquals(cluster.isStalledAfter(2), true);
  assertEquals(cluster.isStalledAfter(0, false), false);
  for (let offset = 1n; offset < 50n; offset++) {
    const sources = [{
      sourceId: source.sourceId,
      partitions: [0],
      offsets: [offset],
    }];
    cluster.run({ commitOffsets: { sources } });
    assertEquals(cluster.isStalledAfter(9), false);
  }
  assertEquals(cluster.isStalledAfter(2), true);
  cluster.endRun(dayMinutes);
  assertEquals(cluster.isStalledAfter(60), false);
  void cluster.save(triggerName, `${cluster.atMs}`);
  assertEquals(cluster.isStalledAfter(11), true);
  cluster.edit();
  assertEquals(cluster.isStalledAfter(9), false);
});

Deno.test("a query may take as long as usual, and frequent idle runs need not be stored", () => {
  const cluster = querying();
  cluster.endRun(1, { tookMs: 60 * minuteMs });
  assertEquals(cluster.isStalledAfter(119), false);
  assertEquals(cluster.isStalledAfter(2), true);
  cluster.endRun(0.1, { gapMs: 6_000 });
  assertEquals(cluster.isStalledAfter(24), false);
  assertEquals(cluster.isStalledAfter(2), true);
});

Deno.test("a first or only run is due at once, and a source without runs never", () => {
  assertEquals(querying().isStalledAfter(11), true);
  assertEquals(querying({}).isStalledAfter(11), true);
  assertEquals(
    reading("file", { path: "a.log", follow: true }).isStalledAfter(dayMinutes),
    false,
  );
});

Deno.test("an old lag keeps its age on another router, until it moves, is gone, or is edited", async () => {
  const oldMs = 11 * minuteMs;
  const saved = { cursor: "later", reserved: 1n, epoch: 0 };
  const endings: ((cluster: Cluster, lags: StandingLags) => unknown)[] = [
    (cluster) =>
      cluster.run({ saveCheckpoint: checkpointOf(source.sourceId, 1, saved) }),
    (_, lags) => lags.add(source, [0, 1], { amount: 0, ageMs: 0 }),
    (cluster) => cluster.edit(),
  ];
  for (const end of endings) {
    const cluster = new Cluster();
    const router = () =>
      new StandingLags(cluster.state, cluster.notes(), cluster.clock);
    const ageOf = (partition: number) =>
      router().add(source, [partition], { amount: 5, ageMs: 0 });
    const first = router();
    first.add(source, [1], { amount: 5, ageMs: oldMs });
    assertEquals(ageOf(1), 0);
    first.add(source, [1], { amount: 5, ageMs: oldMs });
    await nextTurn();
    router().add(source, [0], { amount: 0, ageMs: 0 });
    assertEquals([ageOf(0), ageOf(1)], [0, oldMs]);
    end(cluster, first);
    assertEquals(ageOf(1), 0);
  }
});

Deno.test("a poll may keep a quiet stream open all night", () => {
  const cluster = from({
    function: {
      code: "export default function* () {}",
      hosts: ["localhost:1"],
      every: { seconds: 60n },
    },
  });
  assertEquals(cluster.isStalledAfter(dayMinutes), false);
});
