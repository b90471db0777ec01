/**
 * Goal: with lost disks, returning old disks and partitions, a cluster with founders has no two leaders,
 * loses no committed write, and is founded once. If it kept a majority, it heals. Method: pods on virtual
 * time, under random faults and in scripted situations. `SEEDS=500` runs more seeds.
 */
import { assertEquals } from "@std/assert";
import { configureLog } from "../../../lib/base/log.ts";
import { testSeed } from "../../fixtures/test_seed.ts";
import type { Pod, Volume } from "./pod.ts";
import { Site } from "./site.ts";
import { exchange, heals, isWhole, testSeeds } from "./steps.ts";

configureLog({ level: "CRITICAL" });

/** `mayLose` says whether a pod's volume may be taken away now. */
async function disturb(site: Site, mayLose: (pod: Pod) => boolean) {
  const { pods, network } = site, chance = site.world.chance("faults");
  const shelf: Volume[] = [];
  const faults: ((pod: Pod) => void)[] = [
    (pod) => pod.kill(),
    (pod) => {
      pod.kill();
      pod.start();
    },
    (pod) => {
      const { process } = pod;
      process?.pause();
      site.world.after(chance.between(0, 12_000), 0, () => process?.resume());
    },
    () => {
      const side = pods.filter(() => chance.happens(0.4));
      const isOneWay = chance.happens(0.3);
      for (const { number: from } of side) {
        for (const other of pods.filter((each) => !side.includes(each))) {
          network.cut(from, other.number);
          if (!isOneWay) network.cut(other.number, from);
        }
      }
    },
    () => network.loss = chance.between(0, 0.2),
    ({ up }) => isWhole(site) && up && site.keepers.add(up.identity.nodeId),
    ...Array(3).fill((pod: Pod) => {
      if (!mayLose(pod)) return;
      // An old disk may come back at any address.
      const [old] = chance.happens(0.5)
        ? shelf.splice(chance.below(shelf.length), 1)
        : [];
      shelf.push(exchange(pod, old));
      if (chance.happens(0.7)) pod.start();
    }),
    ...Array(4).fill(() => {
      network.heal();
      network.loss = 0;
      for (const pod of pods) if (chance.happens(0.8)) pod.start();
    }),
  ];
  for (const pod of pods) if (chance.happens(0.9)) pod.start();
  for (let step = 0; step < 30; step++) {
    await site.pass(chance.exponential(3_000));
    chance.pick(faults)(chance.pick(pods));
  }
}

testSeeds("a cluster heals if it loses one disk at a time", async (site) => {
  await disturb(site, () => isWhole(site));
  await heals(site, site.founders);
});

testSeeds("a cluster stays one if it loses any disks but one", async (site) => {
  const hasStore = ({ volume }: Pod) => volume.store !== undefined;
  await disturb(
    site,
    (pod) => site.founders.some((each) => each !== pod && hasStore(each)),
  );
});

Deno.test("two empty founders wait for the third, whether it is away or has no majority", async () => {
  const site = new Site(testSeed, 3, 0), [first, second, third] = site.pods;
  await heals(site, site.pods);
  third!.kill();
  exchange(first!);
  const kept = exchange(second!);
  for (const pods of [[first, second], [third]]) {
    for (const pod of pods) pod!.start();
    await site.pass(15_000);
    assertEquals(site.pods.filter(({ up }) => up?.isReady), []);
  }
  exchange(second!, kept);
  await heals(site, site.pods);
});

Deno.test("empty founders begin no cluster beside a router without a vote that has the data", async () => {
  const site = new Site(testSeed, 3, 1);
  await heals(site, site.pods);
  // The founders fall silent, so no stream breaks.
  for (const { number } of site.founders) site.network.cut(number, 4);
  await site.pass(3_000);
  for (const pod of site.founders) exchange(pod);
  site.network.heal();
  for (const pod of site.founders) pod.start();
  await site.pass(20_000);
  assertEquals(site.founders.filter(({ volume }) => volume.store), []);
});

Deno.test("a new cluster takes no write before all founders vote", async () => {
  const site = new Site(testSeed, 3, 0), [first, ...others] = site.pods;
  for (const pod of site.pods) pod.start();
  await site.pass(10_000, () => first!.volume.store !== undefined);
  for (const pod of others) pod.kill();
  await site.pass(15_000);
  assertEquals(site.acked, []);
  await heals(site, site.pods);
});

Deno.test("a vote goes to another router while its founder is gone, and a router with letters stays", async () => {
  const site = new Site(testSeed, 3, 2);
  await heals(site, site.pods);
  const ids = site.pods.map(({ up }) => up!.identity.nodeId);
  site.keepers.add(ids[4]!);
  for (const number of [2, 5]) site.pod(number)!.kill();
  await site.pass(2 * site.removeAfterMs);
  const { voters, learners } = site.leader!.node.metadata.status();
  assertEquals([voters, learners], [[1, 3, ids[3]], [ids[4]]]);
  await heals(site, site.pods);
});

Deno.test("late copies of requests to join push no member out", async () => {
  const site = new Site(testSeed, 3, 0);
  for (let time = 0; time < 5; time++) {
    exchange(site.pod(2)!);
    await heals(site, site.pods);
  }
  await site.pass(20_000);
});

Deno.test("founders that start together begin one cluster, and are numbered as in their list", async () => {
  for (let seed = testSeed; seed < testSeed + 5; seed++) {
    const site = new Site(seed, 3, 0);
    site.network.slowness = 10;
    await heals(site, site.pods);
    assertEquals(site.pods.map(({ up }) => up?.identity.nodeId), [1, 2, 3]);
  }
});

Deno.test("a disk keeps its id at another address, and its vote goes to the founder", async () => {
  const site = new Site(testSeed, 3, 1), [, second, , fourth] = site.pods;
  await heals(site, site.founders);
  exchange(fourth!, exchange(second!));
  fourth!.start();
  await site.pass(10_000, () => fourth!.up?.isReady === true);
  await heals(site, site.pods);
  assertEquals(site.pods.map(({ up }) => up?.identity.nodeId), [1, 4, 3, 2]);
});
