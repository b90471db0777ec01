import { assert, assertEquals } from "@std/assert";
import {
  Balancer,
  type Instance,
} from "../../../../../lib/core/cluster/registry/balancer.ts";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import { hashText } from "../../../../../lib/core/cluster/registry/rendezvous.ts";
import { LoadBalanceStrategy } from "../../../../../proto/messages/router.ts";

const {
  Unspecified,
  RoundRobin,
  LeastConnections,
  WeightedRandom,
  ConsistentHash,
} = LoadBalanceStrategy;
const every = [
  Unspecified,
  RoundRobin,
  LeastConnections,
  WeightedRandom,
  ConsistentHash,
];

function instance(id: string, more: Partial<Instance> = {}) {
  return { id, weight: 1, calls: 0, hasRoom: true, ...more };
}

function balancer<I extends Instance>(
  strategy: LoadBalanceStrategy,
  ...instances: readonly I[]
): Balancer<I> {
  const made = new Balancer<I>(strategy);
  made.set(instances);
  return made;
}

function pickId(from: Balancer<Instance>, random = 0, hash = 0): string {
  return from.pick(random, hash)?.id ?? "none";
}

Deno.test("Balancer with round robin takes instances in turn", () => {
  for (const strategy of [Unspecified, RoundRobin]) {
    const from = balancer(strategy, instance("b"), instance("a"));
    const picks = Array.from({ length: 4 }, () => pickId(from));
    assertEquals(picks, ["a", "b", "a", "b"]);
  }
});

Deno.test("Balancer with least connections counts calls in flight, and takes equal instances in turn", () => {
  const b = instance("b"), from = balancer(LeastConnections, instance("a"), b);
  const picks = Array.from({ length: 4 }, () => {
    const picked = from.pick(0, 0)!;
    picked.calls++;
    return picked.id;
  });
  assertEquals(picks, ["a", "b", "a", "b"]);
  b.calls--;
  assertEquals(pickId(from), "b");
});

Deno.test("Balancer with weighted random follows the weights", () => {
  const from = balancer(
    WeightedRandom,
    instance("a", { weight: 3 }),
    instance("b", { weight: 0 }),
  );
  const random = seededRandom(7);
  let a = 0;
  for (let i = 0; i < 10_000; i++) if (pickId(from, random()) === "a") a++;
  assert(a > 7_300 && a < 7_700, `${a} of 10000`);
  assertEquals(pickId(from, 1 - Number.EPSILON), "b");
});

Deno.test("Balancer with consistent hash keeps the keys of remaining instances", () => {
  const three = [instance("a"), instance("b"), instance("c")];
  const from = balancer(ConsistentHash, ...three);
  const keys = Array.from({ length: 1_000 }, (_, i) => hashText(`key ${i}`));
  const before = keys.map((key) => pickId(from, 0, key));
  assertEquals(new Set(before).size, 3);
  from.set([instance("a"), three[2]!]);
  keys.forEach((key, i) => {
    if (before[i] !== "b") assertEquals(pickId(from, 0, key), before[i]);
    else assert(pickId(from, 0, key) !== "b");
  });
});

Deno.test("Balancer sends a request only to an instance that fits it", () => {
  for (const strategy of every) {
    const from = balancer(strategy, instance("a"), instance("b"));
    for (let i = 0; i < 20; i++) {
      const picked = from.pick(
        i / 20,
        hashText(`${i}`),
        undefined,
        ({ id }) => id === "b",
      );
      assertEquals(picked?.id, "b");
    }
    assertEquals(from.pick(0, 0, undefined, () => false), undefined);
  }
});

Deno.test("Balancer skips an instance that is full or excluded, unless a key belongs to it", () => {
  for (const strategy of every) {
    for (const isFull of [true, false]) {
      const from = balancer(
        strategy,
        instance("a", { hasRoom: !isFull }),
        instance("b"),
      );
      const ids = Array.from(
        { length: 50 },
        (_, i) =>
          from.pick(i / 50, hashText(`${i}`), (id) => !isFull && id === "a")
            ?.id,
      );
      assertEquals(
        new Set(ids),
        new Set(strategy === ConsistentHash ? ["b", undefined] : ["b"]),
      );
    }
  }
});
