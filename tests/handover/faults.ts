/** The faults of the simulation. Each hits the router that has the partition, and ends with all routers running. */
import { assert } from "@std/assert";
import type { Chance } from "../simulation/chance.ts";
import { type Cluster, type Router, timeoutMs } from "./cluster.ts";
import { recordMs, sourceId } from "./source.ts";
import type { Link } from "./target.ts";
import { tickMs } from "./world.ts";

type Fault = (
  cluster: Cluster,
  victim: Router,
  chance: Chance,
) => Promise<void>;

/** Longer than the time in which a key changes. */
export const newerMs = 2_500;

/** Faults after which a router still has the memory to repair. */
export const faults = {
  "a 502 whose write arrives late": async (cluster, victim, chance) => {
    await failWrite(cluster, victim);
    await cluster.world.pass(newerMs + chance.below(4_000));
    victim.toStore.release();
  },

  "a write that times out and arrives late": async (cluster, victim) => {
    await holdWrite(cluster, victim);
    await cluster.world.pass(timeoutMs + newerMs);
    victim.toStore.release();
  },

  "a 502 every second": async (cluster, victim) => {
    const { world } = cluster, link = victim.toStore;
    await failWrite(cluster, victim);
    await world.pass(newerMs);
    link.release();
    for (let second = 0; cluster.staleKeys.length > 0; second++) {
      assert(second < 3 * timeoutMs / 1_000, "The repair is put off");
      link.failsNext = true;
      await world.pass(1_000);
      link.drop();
    }
  },

  "a kill before an outage": async (cluster, victim) => {
    await holdWrite(cluster, victim);
    victim.kill();
    cluster.store.isDown = true;
    await cluster.world.pass(2 * timeoutMs);
    cluster.store.isDown = false;
    const { applied } = cluster.store, { length } = applied;
    await cluster.world.until("the store", () => applied.length > length);
    await cluster.world.pass(newerMs);
    victim.toStore.release();
    cluster.restart(victim);
  },

  "a kill at a slow target": async (cluster, victim) => {
    victim.kill();
    await movedFrom(cluster, victim);
    cluster.store.answerMs = 1_200;
    await cluster.world.pass(timeoutMs + 2 * newerMs);
    cluster.store.answerMs = tickMs;
    cluster.restart(victim);
  },

  "a kill with a write in the network": async (cluster, victim, chance) => {
    await holdWrite(cluster, victim);
    victim.kill();
    await movedFrom(cluster, victim);
    // The router comes back before the repair is due.
    await cluster.world.pass(chance.below(newerMs));
    cluster.restart(victim);
    await cluster.world.pass(newerMs);
    victim.toStore.release();
  },

  "a pause with a write in the network": async (cluster, victim) => {
    await holdWrite(cluster, victim);
    await paused(cluster, victim, newerMs);
  },

  "a router without links": async (cluster, victim, chance) => {
    victim.toStore.isCut = victim.toLog.isCut = true;
    await cluster.world.pass(chance.below(1_000));
    victim.member.isCutOff = true;
    await movedFrom(cluster, victim);
    await cluster.world.pass(newerMs);
    victim.toStore.isCut = victim.toLog.isCut = false;
    await cluster.world.pass(1_000);
    victim.member.isCutOff = false;
  },

  "a router that only reaches the targets": async (cluster, victim) => {
    victim.member.isCutOff = true;
    await movedFrom(cluster, victim);
    await cluster.world.pass(newerMs);
    victim.member.isCutOff = false;
  },

  "a stall of the other routers": async ({ world, consensus }) => {
    consensus.hasMajority = false;
    await world.pass(7_000);
    consensus.hasMajority = true;
  },

  "a stall with a slow write": async (cluster, victim) => {
    const { world, consensus } = cluster;
    await holdWrite(cluster, victim);
    consensus.hasMajority = false;
    await world.pass(4_000);
    consensus.hasMajority = true;
    await world.pass(2_000);
    victim.toStore.release();
  },

  "a rolling restart": async (cluster) => {
    cluster.store.answerMs = 400;
    for (const router of [...cluster.routers]) {
      await router.stop();
      await cluster.world.pass(1_000);
      cluster.restart(router);
      await cluster.world.pass(1_500);
    }
    cluster.store.answerMs = tickMs;
  },

  "a stop with a write in the network": async (cluster, victim) => {
    await holdWrite(cluster, victim);
    await victim.stop(500);
    await cluster.world.pass(newerMs);
    victim.toStore.release();
    cluster.restart(victim);
  },

  "a planned move with a write in the network": async (cluster) => {
    const { owner, victim } = await standIn(cluster);
    await holdWrite(cluster, victim);
    cluster.restart(owner);
    await cluster.world.pass(2 * newerMs);
    victim.toStore.release();
  },

  "a planned move away from a router without a link": async (cluster) => {
    const { owner, victim } = await standIn(cluster);
    victim.toStore.isCut = true;
    await cluster.world.pass(500);
    cluster.restart(owner);
    await movedFrom(cluster, victim);
    await cluster.world.pass(newerMs);
    victim.toStore.isCut = false;
  },

  "a release that gets no answer": async (cluster) => {
    const { owner, victim } = await standIn(cluster);
    await failWrite(cluster, victim);
    victim.toStore.isCut = true;
    victim.member.losesAnswers = '"doubts"';
    cluster.restart(owner);
    await movedFrom(cluster, victim);
    await cluster.world.pass(newerMs);
    victim.toStore.release();
    victim.member.losesAnswers = undefined;
    victim.toStore.isCut = false;
  },

  "a kill before a doubt is stored": async (cluster, victim) => {
    victim.member.delays = '"doubts"';
    await failWrite(cluster, victim);
    await cluster.world.pass(newerMs);
    victim.kill();
    await movedFrom(cluster, victim);
    await cluster.world.pass(newerMs);
    victim.toStore.release();
    cluster.restart(victim);
  },
} satisfies Record<string, Fault>;

/** Faults after which only the source has the records for a repair. */
export const deepFaults = {
  "a long pause with a write in the network": async (cluster, victim) => {
    await holdWrite(cluster, victim);
    await paused(cluster, victim, timeoutMs + newerMs);
    await cluster.world.pass(1_000);
    await cluster.world.until(
      "the repair under load",
      () => cluster.isRepaired,
    );
  },

  "a kill after a 502 in a reread": async (cluster, victim) => {
    const { world } = cluster;
    await holdWrite(cluster, victim);
    await paused(cluster, victim, timeoutMs + newerMs);
    const rereader = () => cluster.routers.find((it) => it.source.isRereading);
    for (let ms = 0; ms < timeoutMs && !rereader(); ms += tickMs) {
      await world.pass(tickMs);
    }
    const next = rereader();
    if (next === undefined) return;
    next.toStore.failsNext = true;
    await world.pass(2 * newerMs);
    next.toStore.release();
    next.kill();
    await movedFrom(cluster, next);
    cluster.restart(next);
  },

  "a kill after a 502": async (cluster, victim) => {
    await failWrite(cluster, victim);
    await cluster.world.pass(newerMs);
    victim.toStore.release();
    victim.kill();
    await movedFrom(cluster, victim);
    cluster.restart(victim);
  },

  "two kills in a row": async (cluster, victim) => {
    await holdWrite(cluster, victim);
    victim.kill();
    const next = await movedFrom(cluster, victim);
    await cluster.world.pass(newerMs);
    victim.toStore.release();
    next.kill();
    await movedFrom(cluster, next);
    cluster.restart(victim);
    cluster.restart(next);
  },
} satisfies Record<string, Fault>;

export const allFaults: Readonly<Record<string, Fault>> = {
  ...faults,
  ...deepFaults,
};

/** Faults of many steps. They need a cluster that has had no other fault. */
export const rareFaults = {
  "a pause while a second ownership waits for the first": async (cluster) => {
    const { world, routers } = cluster;
    const { owner, victim } = await standIn(cluster);
    await holdWrite(cluster, victim);
    cluster.restart(owner);
    await world.pass(1_000);
    await routers[owner.id - 1]!.stop();
    await world.pass(500);
    await paused(cluster, victim, newerMs);
    cluster.restart(owner);
  },

  "a kill in a reread whose lease has reported no late write": async (
    cluster,
    victim,
  ) => {
    const { world } = cluster;
    await world.until("no call", () => victim.flow.inFlight.records === 0);
    victim.process.pause();
    const second = await movedFrom(cluster, victim);
    await world.pass(2 * newerMs);
    second.kill();
    const third = await movedFrom(cluster, second);
    await world.until("a reread", () => third.source.isRereading);
    victim.process.resume();
    await world.pass(200);
    third.kill();
    await movedFrom(cluster, third);
    cluster.restart(second);
    cluster.restart(third);
  },

  "a kill after a 502 before a reread, and one in it": async (
    cluster,
    victim,
  ) => {
    const { world } = cluster;
    victim.kill();
    const second = await movedFrom(cluster, victim);
    await world.pass(2 * newerMs);
    cluster.restart(victim);
    await second.stop();
    const third = await movedFrom(cluster, second);
    await world.pass(timeoutMs - newerMs);
    await failWrite(cluster, third);
    third.toStore.drop();
    await world.until("a reread", () => third.source.isRereading);
    third.toStore.failsNext = true;
    await world.pass(2 * newerMs);
    third.toStore.release();
    third.kill();
    cluster.restart(second);
    await movedFrom(cluster, third);
    cluster.restart(third);
  },

  "a kill after a 502 in a repair": async (cluster, victim) => {
    const { world, topic } = cluster;
    await failWrite(cluster, victim);
    victim.toStore.drop();
    await world.pass(newerMs);
    topic.end();
    await world.pass(1_000);
    victim.toStore.failsNext = true;
    await world.until("the repair", () => victim.toStore.hasHeld);
    await world.pass(2_000);
    victim.kill();
    await movedFrom(cluster, victim);
    topic.changeAllKeys();
    await world.pass(newerMs);
    victim.toStore.release();
    cluster.restart(victim);
  },
} satisfies Record<string, Fault>;

/** Holds a write whose key will change again. */
export async function holdWrite(
  cluster: Cluster,
  router: Router,
  link: Link = router.toStore,
): Promise<void> {
  await cluster.world.until("a new key", () => cluster.topic.length % 3 === 0);
  await cluster.world.pass(recordMs - tickMs);
  link.holdNext();
  // The partition can move meanwhile.
  await cluster.world.until(
    "a write",
    () => link.hasHeld || cluster.holder !== router,
  );
}

/** The same, and the router gets a 502. */
export async function failWrite(
  cluster: Cluster,
  router: Router,
): Promise<void> {
  await holdWrite(cluster, router);
  router.toStore.failHeld();
}

async function movedFrom(cluster: Cluster, victim: Router): Promise<Router> {
  await cluster.world.until(
    "a move",
    () => (cluster.holder ?? victim) !== victim,
  );
  return cluster.holder!;
}

/** Stops the owner. The victim reads until the owner is back. */
async function standIn(
  cluster: Cluster,
): Promise<{ owner: Router; victim: Router }> {
  const { nodeId } = cluster.consensus.state.nodes.pullOwner(sourceId, 0)!;
  const owner = cluster.routers[nodeId - 1]!;
  await owner.stop();
  await cluster.world.pass(1_000);
  return { owner, victim: await movedFrom(cluster, owner) };
}

/** The held write leaves when the router wakes. */
async function paused(
  cluster: Cluster,
  victim: Router,
  afterMoveMs: number,
): Promise<void> {
  victim.process.pause();
  await movedFrom(cluster, victim);
  await cluster.world.pass(afterMoveMs);
  victim.toStore.release();
  victim.process.resume();
}
