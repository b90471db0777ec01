/**
 * Goal: a cluster leaves one slow disk behind, works on if all disks are slow, and blames no healthy disk.
 * Method: routers with leases on virtual time. `SEEDS=50` runs more seeds.
 */
import { assert, assertEquals } from "@std/assert";
import { configureLog } from "../../lib/base/log.ts";
import { diskHungMs } from "../../lib/core/cluster/consensus/disk_watch.ts";
import { testSeed } from "../fixtures/test_seed.ts";
import { LeasedCluster, type LeasedRouter } from "./leased_cluster.ts";
import { simulate } from "./simulation.ts";

configureLog({ level: "CRITICAL" });

const seeds = Array.from(
  { length: Number(Deno.env.get("SEEDS") ?? 1) },
  (_, at) => testSeed + at,
);

function test(
  name: string,
  run: (cluster: LeasedCluster) => Promise<void>,
  size?: number,
): void {
  for (const seed of seeds) {
    Deno.test(`${name} (seed ${seed})`, async () =>
      await run(await LeasedCluster.start(seed, size)));
  }
}

function delay(routers: readonly LeasedRouter[], ms: number): void {
  for (const { disk } of routers) disk.delayMs = () => ms;
}

/** Becomes true when each router has stored `count` more positions. */
function progress(routers: readonly LeasedRouter[], count: number) {
  const goals = routers.map(({ stored }) => stored + count);
  return () => routers.every(({ stored }, at) => stored >= goals[at]!);
}

/** Stays true while the lead and the partitions stay where they are. */
function steadiness({ leader }: LeasedCluster): () => boolean {
  const { metadata, state } = leader!.replicated;
  const { term } = metadata;
  const { generation } = state.nodes;
  return () =>
    metadata.term === term && metadata.role.role === "leader" &&
    state.nodes.generation === generation;
}

async function recovers(cluster: LeasedCluster, ms: number): Promise<void> {
  delay(cluster.routers, 0);
  await cluster.within(
    ms,
    () =>
      cluster.routers.every((each) =>
        each.lease.held && cluster.isLive(each) && !each.metadata.disk.isSlow &&
        !cluster.leader!.metadata.disk.isSlowAt(each.id)
      ),
  );
  cluster.isIdle = false;
  await cluster.within(10_000, progress(cluster.routers, 3));
}

for (const role of ["leader", "follower"]) {
  for (const writeMs of [2_000, 8_000, 70_000]) {
    test(`the others take over from a ${role} whose writes take ${writeMs} ms, and it returns`, async (cluster) => {
      const slow = role === "leader" ? cluster.leader! : cluster.followers[0]!;
      const others = cluster.routers.filter((each) => each !== slow);
      delay([slow], writeMs);
      await cluster.within(
        20_000,
        () =>
          cluster.isLive(slow) === false &&
          cluster.leader!.metadata.disk.isSlowAt(slow.id),
      );
      assert(!slow.lease.held);
      await cluster.within(10_000, progress(others, 5));
      cluster.isIdle = true;
      const { term } = slow.metadata;
      await cluster.during(
        30_000,
        () =>
          slow.metadata.disk.isOutpaced && !cluster.isLive(slow) &&
          slow.metadata.term === term,
      );
      assertEquals(others.map(({ lease }) => lease.losses), [0, 0]);
      await recovers(cluster, writeMs + 20_000);
    });
  }
}

test("a leader that writes within a lease keeps the stages that only it can run", async (cluster) => {
  const slow = cluster.leader!;
  const pipelines = [{ pipelineId: "p", stages: [{ stageId: "files" }] }];
  for (const { id: nodeId, replicated } of cluster.followers) {
    void replicated.change("exclude", {
      reportExclusions: { nodeId, pipelines },
    });
  }
  delay([slow], 1_500);
  await cluster.within(20_000, () => cluster.leader && cluster.leader !== slow);
  await cluster.within(60_000, progress([slow], 8));
  assert(slow.lease.held);
});

for (const writeMs of [1_500, 8_000]) {
  test(`nothing moves, and work goes on, if all writes take ${writeMs} ms`, async (cluster) => {
    const { routers } = cluster;
    const isSteady = steadiness(cluster);
    const hasWorked = progress(routers, 3);
    const holds = () =>
      isSteady() && routers.every(({ metadata }) => !metadata.disk.isOutpaced);
    delay(routers, writeMs);
    await cluster.during(90_000, holds);
    assert(hasWorked());
    assert(routers.every(({ metadata }) => metadata.disk.isSlow));
    delay(routers, 0);
    await cluster.during(30_000, holds);
    assert(routers.every(({ metadata }) => !metadata.disk.isSlow));
  });
}

test("the lead does not circle among disks that are unevenly slow", async (cluster) => {
  const { routers, leader, world } = cluster;
  const chance = world.chance("delays");
  const hasWorked = progress(routers, 4);
  for (const { disk } of routers) {
    disk.delayMs = () => chance.between(2_000, 8_000);
  }
  await cluster.during(120_000, () => cluster.leader === leader);
  assert(hasWorked());
});

test("a router with a long lease gives up its partitions as soon as any other", async (cluster) => {
  const slow = cluster.followers[0]!;
  for (let loss = 1; loss <= 3; loss++) {
    slow.process.pause();
    await cluster.within(20_000, () => !cluster.isLive(slow));
    slow.process.resume();
    await cluster.within(10_000, progress([slow], 3));
  }
  assert(slow.lease.current!.leftMs() > 20_000);
  delay([slow], 70_000);
  await cluster.within(20_000, () => !cluster.isLive(slow));
  assert(!slow.lease.held);
});

test("a fast leader waits longer for a slow majority", async (cluster) => {
  const hasWorked = progress(cluster.routers, 2);
  delay(cluster.followers, 8_000);
  await cluster.during(60_000, steadiness(cluster));
  assert(hasWorked());
  assert(cluster.leader!.replicated.timeoutMs(0) > 16_000);
});

test("slow disks still elect a leader, and store new leases", async (cluster) => {
  const { leader, followers, routers } = cluster;
  delay(routers, 4_000);
  await cluster.during(20_000, steadiness(cluster));
  leader!.process.kill();
  await cluster.within(600_000, progress(followers, 4));
});

test("a router alone reports its slow disk, and works on", async (cluster) => {
  const { metadata: { disk }, lease } = cluster.leader!;
  const hasWorked = progress(cluster.routers, 2);
  delay(cluster.routers, 8_000);
  await cluster.within(10_000, () => disk.isSlow);
  await cluster.during(
    40_000,
    () => disk.isSlow && !disk.isOutpaced && lease.held,
  );
  assert(hasWorked());
  cluster.isIdle = true;
  await recovers(cluster, 30_000);
}, 1);

test("short stalls of a disk move nothing, and raise no alarm", async (cluster) => {
  const { disk, metadata } = cluster.leader!;
  const isSteady = steadiness(cluster);
  for (let stall = 0; stall < 10; stall++) {
    disk.stalledUntilMs = cluster.world.nowMs + 1_600;
    await cluster.during(8_000, () => isSteady() && !metadata.disk.isSlow);
  }
});

test("a router that is paused in each write does not blame its disk", async (cluster) => {
  const { process, disk, metadata } = cluster.leader!;
  const { commits } = disk;
  disk.onCommit = () => {
    process.pause();
    cluster.world.after(8_000, 0, () => process.resume());
  };
  await cluster.during(60_000, () => metadata.disk.slowWriteMs === 0);
  assert(disk.commits > commits + 2);
});

test("a router whose state is older than a lease vouches for no other lease", async (cluster) => {
  const slow = cluster.followers[0]!;
  assert(slow.lease.knowsOthers);
  delay([slow], 8_000);
  await cluster.within(5_000, () => !slow.lease.knowsOthers);
});

test("a router takes no more entries behind a hung write, and catches up afterwards", async (cluster) => {
  const hung = cluster.followers[0]!;
  cluster.world.after(20_000, 0, () => cluster.isIdle = true);
  delay([hung], diskHungMs + 30_000);
  await cluster.within(
    diskHungMs + 20_000,
    () => hung.metadata.role.lead === 0,
  );
  await recovers(cluster, 60_000);
});

for (const seed of seeds) {
  Deno.test(`the history is linearizable while hung leaders hand over (seed ${seed})`, async () => {
    const script = [3_000, 15_000, 17_000].map((
      atMs,
    ) => ({ kind: "stallDisk", who: "leader", atMs, forMs: 10_000 } as const));
    const { violation, terms } = await simulate({
      seed,
      events: 40_000,
      script,
    });
    assertEquals(violation, undefined);
    assert(terms > 1);
  });
}
