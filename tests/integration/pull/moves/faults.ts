/** The faults that move partitions. Each fault ends with all routers, links and targets working. */
import type { TcpProxy } from "../../../fixtures/net/tcp_proxy.ts";
import type { RouterNode } from "../../../fixtures/routers/router_cluster.ts";
import type { Chance } from "../../../simulation/chance.ts";
import type { Trial } from "./trial.ts";

type Fault = (
  trial: Trial,
  victim: RouterNode,
  chance: Chance,
) => Promise<void>;

/** Ticks of the load that outlast a lease of the default length. */
const leaseTicks = 40;

export const faults: Readonly<Record<string, Fault>> = {
  "a freeze beyond the lease": async (trial, victim, chance) => {
    const release = await queueRecords(trial, victim, chance);
    victim.process.signal("SIGSTOP");
    release();
    await trial.progress();
    victim.process.signal("SIGCONT");
  },

  // The router has checked its lease in time, and its writes still arrive after those of the next owner.
  "a freeze with writes in the network": async (trial, victim, chance) => {
    const release = await queueRecords(trial, victim, chance);
    victim.process.signal("SIGSTOP");
    await trial.progress();
    release();
    await trial.orders.ticks(1 + chance.below(5));
    victim.process.signal("SIGCONT");
  },

  "a kill": async (trial, victim, chance) => {
    const release = await queueRecords(trial, victim, chance);
    await victim.kill();
    release();
    if (chance.happens(0.5)) await trial.progress();
    await trial.start(victim);
  },

  // No router is left to report these writes. They must arrive within the timeout of a call.
  "a kill with writes in the network": async (trial, victim, chance) => {
    const release = await queueRecords(trial, victim, chance);
    await victim.kill();
    await trial.movedFrom(victim);
    await trial.orders.ticks(leaseTicks);
    release();
    await trial.start(victim);
  },

  "a rolling restart": async (trial, _victim, chance) => {
    for (const router of trial.routers) {
      const release = await queueRecords(trial, router, chance);
      const stopped = trial.stop(router);
      await trial.orders.ticks(chance.below(10));
      release();
      await stopped;
      await trial.start(router);
    }
  },

  // The router reaches the targets again before it learns that its partitions have moved.
  "a router without links": async (trial, victim, chance) => {
    const restoreTargets = cut(trial.targetLinks(victim));
    await trial.orders.ticks(1 + chance.below(10));
    const restorePeers = chance.pick([cut, hold])(trial.peerLinks(victim));
    await trial.progress();
    restoreTargets();
    await trial.orders.ticks(chance.below(30));
    restorePeers();
  },

  "a cut link between two routers": async (trial, victim, chance) => {
    const peer = chance.pick(trial.routers.filter((each) => each !== victim));
    const restore = chance.pick([cut, hold])(trial.peerLinks(victim, [peer]));
    await trial.orders.ticks(leaseTicks);
    await trial.progress();
    restore();
  },

  "a move away and back in an outage": async (trial, victim, chance) => {
    const restores = trial.routers.map((each) => cut(trial.targetLinks(each)));
    await trial.orders.ticks(1 + chance.below(10));
    const restorePeers = cut(trial.peerLinks(victim));
    await trial.movedFrom(victim);
    await trial.orders.ticks(10 + chance.below(10));
    restorePeers();
    await trial.orders.ticks(10 + chance.below(10));
    // The routers find the targets again one after the other.
    for (const restore of chance.shuffled(restores)) {
      restore();
      await trial.orders.ticks(chance.below(8));
    }
  },
};

/** Holds the writes of a router until it has records in flight. Returns the function that lets them go. */
async function queueRecords(
  trial: Trial,
  router: RouterNode,
  chance: Chance,
): Promise<() => void> {
  const release = hold(trial.targetLinks(router));
  await trial.orders.ticks(5 + chance.below(6));
  return release;
}

/** Ends all connections, until the returned function is called. */
function cut(links: readonly TcpProxy[]): () => void {
  for (const link of links) link.kill();
  return () => links.forEach((link) => link.restart());
}

/** Delays all bytes, until the returned function is called. */
function hold(links: readonly TcpProxy[]): () => void {
  for (const link of links) link.hold();
  return () => links.forEach((link) => link.release());
}
