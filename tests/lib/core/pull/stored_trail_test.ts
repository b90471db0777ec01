/** A trail counts only for the next read of the same cursor. */
import { assertEquals } from "@std/assert";
import {
  removeTrails,
  StoredTrail,
} from "../../../../lib/core/pull/stored_trail.ts";

const passed = { prints: [7], passages: [new Set(["mail 0123 part all"])] };

class Cluster {
  readonly saved = new Map();
  mark = { reset: "1 0", restoredAt: 0, rewinds: [], read: "0" };
  readonly replicated = {
    state: {
      checkpoints: {
        get: (key: string) => this.saved.get(key),
        under: () => [...this.saved.values()],
      },
    },
    timeoutMs: (ms: number) => ms,
    change: (_, { saveCheckpoint }) =>
      Promise.resolve(this.saved.set(saveCheckpoint.serviceId, saveCheckpoint)),
  };

  get sizes(): number[] {
    return [...this.saved.values()].map(({ data }) => Math.sign(data.length));
  }

  /** Begins a read, and notes what its trail is told. */
  read({ sourceId = "p/in", watches = 0, leftMs = 1, left = passed } = {}) {
    const fence = {
      watches: { size: watches },
      lease: { leftMs: () => leftMs },
    };
    const parts = { replicated: this.replicated, markOf: () => this.mark };
    const stored = new StoredTrail(parts, { sourceId, partition: 0 }, fence);
    const told: unknown[] = [];
    Object.assign(stored.trail, {
      inherit: ({ prints }) => told.push(prints),
      reset: ({ id }) => told.push(id),
      passed: () => left,
    });
    stored.load();
    return { stored, told };
  }

  /** A read sends records, and stops after this change. */
  async stop(change = {}, setup = {}): Promise<this> {
    const { stored } = this.read(setup);
    this.change({ read: `${this.mark.read}+`, ...change });
    await stored.store();
    return this;
  }

  change(change: object): this {
    this.mark = { ...this.mark, ...change };
    return this;
  }
}

const stopped = (change?: object, setup?: object) =>
  new Cluster().stop(change, setup);
const rewinds = (...ids: number[]) => ({ rewinds: ids.map((id) => ({ id })) });

Deno.test("the next read inherits a trail, unless a reset or another read lies between", async () => {
  assertEquals((await stopped()).read().told, [[7]]);
  for (const change of [{ reset: "1 5" }, { read: "9" }]) {
    assertEquals((await stopped()).change(change).read().told, []);
  }
});

Deno.test("a read stores no trail that is of no use, or that it cannot vouch for", async () => {
  const changes = [{ reset: "1 5" }, { restoredAt: 5 }, { read: "0" }];
  const setups = [
    { watches: 1 },
    { leftMs: 0 },
    { left: { prints: [], passages: [] } },
  ];
  for (const it of changes) assertEquals((await stopped(it)).sizes, []);
  for (const it of setups) assertEquals((await stopped({}, it)).sizes, []);
});

Deno.test("a trail learns of each rewind once, also of those after it was stored", async () => {
  const cluster = await stopped(rewinds(1));
  assertEquals(cluster.read().told, [[7]]);
  const { stored, told } = cluster.change(rewinds(1, 2, 3)).read();
  cluster.change(rewinds(1, 2, 3, 4));
  stored.rewound();
  stored.rewound();
  cluster.change(rewinds(1, 2, 3, 4, 5));
  await stored.store();
  assertEquals(told, [[7], 2, 3, 4, 5]);
});

Deno.test("the first record of a read frees the stored trail, and only its first end stores one", async () => {
  const cluster = await stopped(), { stored } = cluster.read();
  stored.outdate();
  await stored.store();
  assertEquals(cluster.sizes, [0]);
  cluster.change({ read: "9" });
  await stored.store();
  assertEquals(cluster.sizes, [0]);
  for (const each of [stored, cluster.read().stored]) {
    cluster.saved.clear();
    each.outdate();
    await each.store();
    assertEquals(cluster.sizes, []);
  }
});

Deno.test("a deleted pipeline frees only its own trails", async () => {
  const cluster = await stopped();
  await cluster.stop({}, { sourceId: "p/other/in" });
  await removeTrails(cluster.replicated, "p");
  assertEquals(cluster.sizes, [0, 1]);
});
