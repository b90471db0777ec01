/**
 * Goal: after any fault, each key ends with its newest value, and few records arrive twice.
 * Method: three routers on virtual time, with a target that applies writes late. `SEED` chooses other runs,
 * and `-- N` runs N of them.
 */
import { assert, assertEquals, assertFalse } from "@std/assert";
import { configureLog } from "../../lib/base/log.ts";
import { testSeed } from "../fixtures/test_seed.ts";
import { Chance } from "../simulation/chance.ts";
import { Cluster, type Setup } from "./cluster.ts";
import { allFaults, deepFaults, faults, rareFaults } from "./faults.ts";
import { recordMs } from "./source.ts";

/** The records of two seconds. */
const inFlight = 2_000 / recordMs;

const named: typeof allFaults = { ...allFaults, ...rareFaults };

/** Runs the faults in this order, and waits until nothing is left to do. */
async function simulate(
  setup: Setup,
  names: readonly string[],
): Promise<Cluster> {
  const cluster = new Cluster(setup), { world, topic, store, log } = cluster;
  const chance = new Chance(setup.seed, "faults");
  await world.pass(1_500);
  for (const name of names) {
    await world.pass(chance.below(2_000));
    await world.until("a holder", () => cluster.holder !== undefined);
    await named[name]!(cluster, cluster.holder!, chance);
  }
  await world.pass(1_000);
  topic.end();
  await world.until(
    "the end",
    () =>
      [store, log].every(({ applied }) =>
        new Set(applied).size === topic.length
      ) &&
      cluster.isRepaired &&
      cluster.routers.every(({ flow }) => flow.inFlight.records === 0),
  );
  for (const { leases } of [store, log]) {
    // The check of a lease is exact, so a router that has lost one begins no further call under it.
    assertEquals(outOfTurn(leases, cluster), [], "leases that wrote again");
  }
  for (const { source } of cluster.routers) assertEquals(source.overlaps, 0);
  return cluster;
}

/** Leases that began a call after the next one, although they had not got the partition back. */
function outOfTurn(writers: readonly string[], cluster: Cluster): string[] {
  let at = 0;
  return writers.filter((lease) => {
    const next = cluster.holders.indexOf(lease, at);
    at = Math.max(at, next);
    return next < 0;
  });
}

function test(name: string, work: () => Promise<void>): void {
  Deno.test(name, async () => {
    configureLog({ level: "CRITICAL" });
    await work().finally(() => configureLog());
  });
}

function assertAtMost(found: number, max: number, what: string): void {
  assert(found <= max, `${what}: ${found}, but at most ${max} may be`);
}

/** The records that a sink which appends may get twice. The others may repeat those of two seconds. */
const repeatsMax: Partial<Record<keyof typeof faults, number>> = {
  "a 502 whose write arrives late": 0,
  "a write that times out and arrives late": 0,
  "a 502 every second": 0,
  "a stall of the other routers": 0,
  "a rolling restart": 0,
  // These keep records in flight for longer.
  "a stall with a slow write": 2 * inFlight,
  "a planned move with a write in the network": 2 * inFlight,
  "a planned move away from a router without a link": 2 * inFlight,
  "a release that gets no answer": 2 * inFlight,
  "a kill before a doubt is stored": 2 * inFlight,
};

/** No write of these arrives after a newer one. */
const harmless = /stall|rolling restart|planned move/;

for (const name of Object.keys(faults) as (keyof typeof faults)[]) {
  test(`a source that cannot go back needs no gap after ${name}`, async () => {
    const setup = { seed: testSeed, load: "changes", source: "slot" } as const;
    const { staleKeys, gaps, log, hasDoubted } = await simulate(setup, [name]);
    assertEquals([staleKeys, gaps], [[], []]);
    assertAtMost(log.repeats, repeatsMax[name] ?? inFlight, "repeats");
    if (harmless.test(name)) assertFalse(hasDoubted, "a needless doubt");
  });
}

for (
  const name of [
    "a 502 whose write arrives late",
    "a kill with a write in the network",
  ]
) {
  test(`no key has changed, so ${name} repeats only what was in flight`, async () => {
    for (const load of ["unique", "keyless"] as const) {
      const { store } = await simulate({
        seed: testSeed,
        load,
        source: "topic",
      }, [name]);
      assertAtMost(store.repeats, inFlight, `repeats of ${load} records`);
    }
  });
}

test("records that wait for a full batch do not hold up the next ownership", async () => {
  const setup = { seed: testSeed, load: "unique", source: "topic" } as const;
  const cluster = new Cluster({ ...setup, logLingerMs: 60_000 });
  const { world, store, topic } = cluster;
  await world.pass(1_500);
  await faults["a stall of the other routers"](cluster);
  const { length } = topic;
  await world.until("the store", () => store.applied.includes(length), 5_000);
});

for (const name of Object.keys(deepFaults)) {
  test(`a reread for the store alone, or a gap, follows ${name}`, async () => {
    const run = (source: Setup["source"], load: Setup["load"]) =>
      simulate({ seed: testSeed, load, source }, [name]);
    const reread = await run("topic", "changes");
    assertEquals([reread.staleKeys, reread.gaps], [[], []]);
    assertAtMost(reread.log.repeats, inFlight, "repeats at the other sink");
    assertEquals((await run("slot", "changes")).gaps.length, 1);
    const keyless = await run("slot", "keyless");
    assertEquals(keyless.gaps, []);
    assertAtMost(keyless.store.repeats, inFlight, "repeats without keys");
  });
}

for (const name of Object.keys(rareFaults)) {
  test(`no key is stale after ${name}`, async () => {
    const setup = { seed: testSeed, load: "changes", source: "topic" } as const;
    const cluster = await simulate(setup, [name]);
    assertEquals([cluster.staleKeys, cluster.gaps], [[], []]);
  });
}

for (let seed = testSeed; seed < testSeed + Number(Deno.args[0] ?? 4); seed++) {
  const names = new Chance(seed, "order").shuffled(Object.keys(allFaults))
    .slice(0, 4);
  test(`SEED=${seed}: no key is stale after ${names.join(", ")}`, async () => {
    const setup = { seed, load: "changes", source: "topic" } as const;
    const cluster = await simulate(setup, names);
    assertEquals([cluster.staleKeys, cluster.gaps], [[], []]);
  });
}

Deno.test("a sink that was never reached has processed no record after a handover", async () => {
  configureLog({ level: "CRITICAL" });
  try {
    const cluster = new Cluster({ seed: 1, load: "changes", source: "topic" });
    const { world, store } = cluster;
    store.isDown = true;
    await world.until("a holder", () => cluster.holder !== undefined);
    const first = cluster.holder!;
    const report = () =>
      first.flow.report(cluster.planOf(cluster.names!).config.id)!.stages
        .get("store")!;
    await world.until("records", () => report().buffered > 0);
    first.process.pause();
    await world.until("a handover", () => (cluster.holder ?? first) !== first);
    first.process.resume();
    await world.until("the withdrawal", () => report().buffered === 0);
    assertEquals([store.applied, report().processed], [[], 0]);
  } finally {
    configureLog();
  }
});
