/**
 * Goal: a write with an unknown outcome is repaired, or the user is told once, whatever happens to its router or its
 * stage. If no key has changed, nobody is told.
 * Method: as in handover_test.ts.
 */
import { assert, assertEquals } from "@std/assert";
import { configureLog, onWarning } from "../../lib/base/log.ts";
import { testSeed } from "../fixtures/test_seed.ts";
import {
  Cluster,
  type Router,
  type Setup,
  timeoutMs,
  usualNames,
} from "./cluster.ts";
import { failWrite, holdWrite, newerMs } from "./faults.ts";

interface Outcome {
  readonly isStale: boolean;
  /** The stages that a warning has named, and "gap" for each gap. */
  readonly told: readonly string[];
}

type Fault = (cluster: Cluster, victim: Router) => Promise<unknown>;

async function outcomeOf(
  setup: Partial<Setup>,
  fault: Fault,
): Promise<Outcome> {
  const usual = { seed: testSeed, load: "changes", source: "slot" } as const;
  const told: string[] = [];
  configureLog({ level: "CRITICAL" });
  const stop = onWarning((text) =>
    told.push(.../^A write may.* stage=(\w+)/.exec(text)?.slice(1) ?? [])
  );
  try {
    const cluster = new Cluster({ ...usual, ...setup }), { world } = cluster;
    await world.until("records", () => cluster.store.applied.length > 5);
    await fault(cluster, cluster.holder ?? cluster.routers[0]!);
    cluster.topic.end();
    await world.pass(1.5 * timeoutMs);
    if (cluster.names?.source === "in") assert(cluster.isRepaired);
    told.push(...cluster.gaps.map(() => "gap"));
    return { isStale: cluster.staleKeys.length > 0, told };
  } finally {
    stop();
    configureLog();
  }
}

const repaired: Outcome = { isStale: false, told: [] };
const reported: Outcome = { isStale: true, told: ["store"] };

/** The held write arrives behind newer ones. */
async function arriveLate({ world }: Cluster, victim: Router): Promise<void> {
  await world.pass(newerMs);
  victim.toStore.release();
}

async function restart(cluster: Cluster, victim: Router): Promise<void> {
  await victim.stop();
  cluster.restart(victim);
}

async function disableAndEnable(cluster: Cluster): Promise<void> {
  cluster.apply(undefined);
  await cluster.world.pass(500);
  cluster.apply(usualNames);
}

/** A 502, whose records are settled before any of their keys changes. */
async function settled502(cluster: Cluster, victim: Router): Promise<void> {
  await failWrite(cluster, victim);
  await cluster.world.pass(300);
}

Deno.test("a single router repairs the write that was open at its crash", async () => {
  const crash: Fault = async (cluster, victim) => {
    await holdWrite(cluster, victim);
    victim.kill();
    cluster.restart(victim);
    await arriveLate(cluster, victim);
  };
  assertEquals(await outcomeOf({ size: 1 }, crash), repaired);
});

Deno.test("a single router that has stopped in order repeats nothing", async () => {
  let repeats = () => NaN;
  const outcome = await outcomeOf({ size: 1 }, async (cluster, victim) => {
    repeats = () => cluster.store.repeats;
    await restart(cluster, victim);
    await cluster.world.pass(newerMs);
  });
  assertEquals([outcome, repeats()], [repaired, 0]);
});

Deno.test("a stage that is renamed during a watch is reported once", async () => {
  const outcome = await outcomeOf({}, async (cluster, victim) => {
    await settled502(cluster, victim);
    cluster.apply({ ...usualNames, store: "index" });
    await arriveLate(cluster, victim);
  });
  assertEquals(outcome, reported);
});

Deno.test("a stage that has had another name meanwhile gets no old record from memory", async () => {
  const outcome = await outcomeOf(
    { source: "topic" },
    async (cluster, victim) => {
      await settled502(cluster, victim);
      cluster.apply({ ...usualNames, store: "index" });
      await arriveLate(cluster, victim);
      cluster.apply(usualNames);
    },
  );
  assertEquals(outcome, repaired);
});

Deno.test("a pipeline that ends within the wait is reported only if a key has changed", async () => {
  const end: Fault = async (cluster, victim) => {
    await failWrite(cluster, victim);
    await arriveLate(cluster, victim);
    cluster.apply(undefined);
  };
  assertEquals(await outcomeOf({ size: 1 }, end), reported);
  assertEquals(await outcomeOf({ size: 1, load: "unique" }, end), repaired);
});

Deno.test("a source that is renamed within the wait is reported, as its successor can change the keys", async () => {
  const { told } = await outcomeOf({ size: 1 }, async (cluster, victim) => {
    await settled502(cluster, victim);
    cluster.apply({ ...usualNames, source: "orders" });
  });
  assertEquals(told, ["store"]);
});

for (const interrupt of [restart, disableAndEnable]) {
  Deno.test(`${interrupt.name}() within the wait needs no gap if no key has changed yet`, async () => {
    const outcome = await outcomeOf({ size: 1 }, async (cluster, victim) => {
      await settled502(cluster, victim);
      await interrupt(cluster, victim);
      await arriveLate(cluster, victim);
    });
    assertEquals(outcome, repaired);
  });
}

Deno.test("a stop leaves a gap if a key has changed, or if a crash follows", async () => {
  const gap = { isStale: true, told: ["gap"] };
  const changed: Fault = async (cluster, victim) => {
    await failWrite(cluster, victim);
    await arriveLate(cluster, victim);
    await restart(cluster, victim);
  };
  assertEquals(await outcomeOf({ size: 1 }, changed), gap);
  const crash: Fault = async (cluster, victim) => {
    await settled502(cluster, victim);
    await restart(cluster, victim);
    await arriveLate(cluster, victim);
    cluster.routers[0]!.kill();
    cluster.restart(victim);
  };
  assertEquals(await outcomeOf({ size: 1 }, crash), gap);
});

Deno.test("a doubt stays until both of two sinks are repaired", async () => {
  const setup = { size: 1, source: "topic", logReplacesBy: "key" } as const;
  const outcome = await outcomeOf(setup, async (cluster, victim) => {
    const { world, store, topic } = cluster, { toLog } = victim;
    await holdWrite(cluster, victim, toLog);
    toLog.failHeld();
    await failWrite(cluster, victim);
    await arriveLate(cluster, victim);
    toLog.release();
    topic.end();
    await world.pass(1_000);
    toLog.isCut = true;
    const { repeats } = store;
    await world.until("the store's repair", () => store.repeats > repeats);
    await world.pass(500);
    assert(cluster.staleKeys.length > 0);
    await disableAndEnable(cluster);
    toLog.isCut = false;
  });
  assertEquals(outcome, repaired);
});

Deno.test("no offset is committed before the cluster has a doubt", async () => {
  await outcomeOf({ size: 1 }, async (cluster, victim) => {
    victim.member.delays = '"doubts"';
    await settled502(cluster, victim);
    let doubts: number | undefined;
    void victim.commit().then(() => doubts = cluster.assignment!.doubts.length);
    await cluster.world.pass(500);
    victim.member.delays = undefined;
    await cluster.world.until("the commit", () => doubts !== undefined);
    assertEquals(doubts, 1);
  });
});
