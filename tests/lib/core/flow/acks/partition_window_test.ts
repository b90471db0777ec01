import { assert, assertEquals } from "@std/assert";
import { SourceAccount } from "../../../../../lib/core/flow/acks/budget.ts";
import {
  newRecord,
  PartitionWindow,
  settledRecord,
} from "../../../../../lib/core/flow/acks/partition_window.ts";
import { refusedRangesMax } from "../../../../../lib/core/limits.ts";
import type { SequenceRange } from "../../../../../lib/core/flow/acks/refused_records.ts";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";

/** A window with a simple model of its entries by slot. */
class Setup {
  readonly entryOf = new Map<number, number>();
  readonly window: PartitionWindow;
  #slots = 0;
  /** Number of times that a record got another entry. */
  moves = 0;

  constructor(committed?: bigint, hold?: SequenceRange) {
    this.window = new PartitionWindow(
      new SourceAccount("orders"),
      3,
      { entryMoved: (slot, entry) => this.#keep(slot, entry) },
      committed === undefined
        ? undefined
        : { offset: committed, hold, epoch: 0 },
    );
  }

  /** Admits a record. Returns the new slot or the answer of the window. */
  admit(sequence: bigint | number): { kind: string; slot: number } {
    const slot = ++this.#slots;
    const [low, high] = halves(BigInt(sequence));
    const answer = this.window.admit(low, high, slot);
    if (answer === newRecord) {
      this.entryOf.set(slot, this.window.entry >>> 0);
      return { kind: "new", slot };
    }
    return answer === settledRecord
      ? { kind: "settled", slot: 0 }
      : { kind: "joined", slot: answer };
  }

  /** Stores entries as 32-bit numbers, like AckTracker. */
  #keep(slot: number, entry: number): void {
    this.moves++;
    this.entryOf.set(slot, entry >>> 0);
  }

  settle(slot: number): boolean {
    return this.window.settle(this.entryOf.get(slot)!);
  }

  refuse(sequence: bigint | number): void {
    const [low, high] = halves(BigInt(sequence));
    this.window.refuse(low, high);
  }
}

function halves(sequence: bigint): [number, number] {
  return [Number(sequence & 0xffff_ffffn), Number(sequence >> 32n)];
}

Deno.test("PartitionWindow raises the offset up to the first record in flight", () => {
  const setup = new Setup();
  const [one, two, five] = [1, 2, 5].map((n) => setup.admit(n).slot);
  assertEquals(setup.window.offset, undefined);
  assertEquals(setup.settle(two!), false);
  assertEquals(setup.window.offset, undefined);
  assertEquals(setup.settle(one!), true);
  assertEquals(setup.window.offset, 2n);
  setup.settle(five!);
  assertEquals(setup.window.offset, 5n);
  assertEquals(setup.window.entries, 0);
});

Deno.test("PartitionWindow.admit() distinguishes settled records, records in flight and new ones", () => {
  const setup = new Setup(10n);
  assertEquals(setup.admit(10).kind, "settled");
  const first = setup.admit(11);
  assertEquals(first.kind, "new");
  assertEquals(setup.admit(11), { kind: "joined", slot: first.slot });
  const third = setup.admit(13).slot;
  setup.settle(third);
  assertEquals(setup.admit(13).kind, "settled");
  assertEquals(setup.admit(12).kind, "new");
});

Deno.test("PartitionWindow is exact over the whole range of sequence numbers", () => {
  const top = 2n ** 64n - 1n;
  const setup = new Setup();
  const zero = setup.admit(0).slot;
  const slots = [2n ** 32n - 1n, 2n ** 32n, 2n ** 53n + 1n, top]
    .map((sequence) => setup.admit(sequence).slot);
  assertEquals(setup.admit(2n ** 53n).kind, "new");
  setup.settle(zero);
  assertEquals(setup.window.offset, 0n);
  for (const slot of slots.slice(0, 2)) setup.settle(slot);
  assertEquals(setup.window.offset, 2n ** 32n);
  assertEquals(setup.admit(top).kind, "joined");
});

Deno.test("PartitionWindow keeps the offset below a refused record until it arrives again and is settled", () => {
  const setup = new Setup();
  const one = setup.admit(1).slot;
  setup.refuse(2);
  const three = setup.admit(3).slot;
  setup.settle(one);
  setup.settle(three);
  assertEquals(setup.window.offset, 1n);
  assertEquals(setup.window.hold, { first: 2n, last: 2n });
  const two = setup.admit(2);
  assertEquals([two.kind, setup.window.offset], ["new", 1n]);
  setup.settle(two.slot);
  assertEquals([setup.window.offset, setup.window.hold], [3n, undefined]);
});

Deno.test("PartitionWindow raises the offset if the source gives up refused records", () => {
  const setup = new Setup();
  for (const sequence of [1, 2, 4]) setup.refuse(sequence);
  setup.settle(setup.admit(3).slot);
  setup.settle(setup.admit(5).slot);
  setup.window.raised = false;
  assertEquals(setup.window.giveUp({ first: 0n, last: 2n }), true);
  assertEquals([setup.window.offset, setup.window.hold?.first], [3n, 4n]);
  setup.window.giveUp({ first: 4n, last: 4n });
  assertEquals([setup.window.offset, setup.window.hold], [5n, undefined]);
});

Deno.test("PartitionWindow applies the hold of a committed position", () => {
  const setup = new Setup(100n, { first: 101n, last: 103n });
  setup.settle(setup.admit(200).slot);
  assertEquals(setup.window.offset, 100n);
  for (const sequence of [101, 102, 103]) {
    const { kind, slot } = setup.admit(sequence);
    assertEquals(kind, "new");
    setup.settle(slot);
  }
  assertEquals([setup.window.offset, setup.window.hold], [200n, undefined]);
});

Deno.test("PartitionWindow treats records as new from the number at which their source resumes", () => {
  const setup = new Setup(10n);
  const slow = setup.admit(11).slot;
  for (const sequence of [12, 13]) setup.settle(setup.admit(sequence).slot);
  setup.window.resumeAt(11n);
  assertEquals(setup.admit(11).kind, "joined");
  setup.settle(slow);
  assertEquals(setup.window.offset, 13n);
  const kinds = [10, 11, 12, 13].map((sequence) => setup.admit(sequence).kind);
  assertEquals(kinds, ["settled", "new", "new", "new"]);
  assertEquals(setup.window.resumesAt, 11n);
});

Deno.test("PartitionWindow keeps the offset below a refused record that reuses the number of a settled one after a resume", () => {
  const setup = new Setup(10n);
  const slow = setup.admit(11).slot;
  for (const sequence of [12, 14]) setup.settle(setup.admit(sequence).slot);
  setup.window.resumeAt(11n);
  setup.refuse(12);
  setup.settle(slow);
  setup.settle(setup.admit(20).slot);
  assertEquals(setup.window.offset, 11n);
  assertEquals(setup.admit(14).kind, "settled");
  const again = setup.admit(12);
  assertEquals(again.kind, "new");
  setup.settle(again.slot);
  assertEquals([setup.window.offset, setup.window.hold], [20n, undefined]);
});

Deno.test("PartitionWindow keeps the offset below a reused number even if ranges of refused records are merged", () => {
  const setup = new Setup(0n);
  const slow = setup.admit(1).slot;
  for (let n = 2; n < 1_200; n += 2) {
    setup.refuse(n);
    setup.settle(setup.admit(n + 1).slot);
  }
  setup.window.resumeAt(1n);
  for (let times = 0; times < 2; times++) setup.refuse(1_101);
  setup.settle(slow);
  for (let n = 2; n < 1_200; n += 2) setup.settle(setup.admit(n).slot);
  assert(setup.window.offset! < 1_101n);
  setup.settle(setup.admit(1_101).slot);
  assertEquals([setup.window.offset, setup.window.hold], [1_199n, undefined]);
});

Deno.test("PartitionWindow.follow() adds the refused records of another router, except those that were given up", () => {
  const setup = new Setup(10n);
  const slow = setup.admit(11).slot;
  setup.refuse(12);
  setup.window.committing = true;
  setup.window.raised = false;
  const position = { offset: 10n, epoch: 0 };
  const held = { first: 12n, last: 15n };
  assertEquals(setup.window.follow({ ...position, hold: held }), true);
  assertEquals(setup.window.hold, held);
  setup.window.giveUp({ first: 0n, last: 13n });
  setup.window.follow({ ...position, hold: held });
  assertEquals(setup.window.hold, { first: 14n, last: 15n });
  setup.settle(slow);
  for (const sequence of [14, 15]) setup.settle(setup.admit(sequence).slot);
  assertEquals([setup.window.offset, setup.window.hold], [15n, undefined]);
});

Deno.test("PartitionWindow keeps the other records of a range refused when one arrives again", () => {
  for (const again of [6, 7, 8]) {
    const setup = new Setup(5n);
    for (const sequence of [6, 7, 8]) setup.refuse(sequence);
    setup.settle(setup.admit(again).slot);
    setup.settle(setup.admit(9).slot);
    assertEquals(setup.window.offset, again === 6 ? 6n : 5n);
    for (const sequence of [6, 7, 8]) {
      const { kind, slot } = setup.admit(sequence);
      assertEquals(kind, sequence === again ? "settled" : "new");
      if (kind === "new") setup.settle(slot);
    }
    assertEquals([setup.window.offset, setup.window.entries], [9n, 0]);
  }
});

Deno.test("PartitionWindow accepts a rejected record again", () => {
  const setup = new Setup();
  const one = setup.admit(1).slot;
  setup.window.reject(setup.entryOf.get(one)!);
  assertEquals(setup.admit(1).kind, "new");
});

Deno.test("PartitionWindow.follow() applies the offset that another router committed", () => {
  const setup = new Setup();
  const five = setup.admit(5).slot;
  setup.window.follow({ offset: 7n, hold: undefined, epoch: 0 });
  assertEquals(setup.window.offset, 7n);
  setup.window.follow({ offset: 3n, hold: undefined, epoch: 0 });
  assertEquals(setup.window.offset, 7n);
  assertEquals(setup.admit(6).kind, "settled");
  setup.settle(five);
  assertEquals([setup.window.entries, setup.window.offset], [0, 7n]);
});

Deno.test("PartitionWindow stays small behind one slow record", () => {
  const setup = new Setup();
  const slow = setup.admit(1).slot;
  for (let sequence = 2; sequence < 100_000; sequence++) {
    setup.settle(setup.admit(sequence).slot);
  }
  assert(setup.window.entries < 100, `${setup.window.entries} entries`);
  assertEquals(setup.admit(50_000).kind, "settled");
  setup.settle(slow);
  assertEquals(setup.window.offset, 99_999n);
});

Deno.test("PartitionWindow raises the offset when all of many refused records have arrived again", () => {
  for (const committed of [undefined, 50n]) {
    const setup = new Setup(committed);
    for (let n = 101; n <= 2_100; n++) setup.refuse(n);
    for (let n = 101; n <= 2_100; n++) {
      const { kind, slot } = setup.admit(n);
      assertEquals(kind, "new");
      setup.settle(slot);
    }
    assertEquals(setup.window.offset, 2_100n);
    assertEquals(setup.window.hold, undefined);
  }
});

Deno.test("PartitionWindow raises the offset when refused records between settled ones have arrived again", () => {
  const setup = new Setup();
  for (let n = 1; n <= 500; n++) setup.refuse(n);
  for (let n = 501; n <= 1_000; n++) setup.settle(setup.admit(n).slot);
  for (let n = 1_001; n <= 2_000; n++) setup.refuse(n);
  for (const first of [1, 1_001]) {
    for (let n = first; n < first + 500; n++) {
      setup.settle(setup.admit(n).slot);
    }
  }
  assertEquals(setup.window.offset, 1_500n);
});

Deno.test("PartitionWindow moves few entries for a late record", () => {
  const setup = new Setup();
  const slots = [10, 20, 30].map((n) => setup.admit(n).slot);
  for (let n = 1_001; n <= 2_000; n++) slots.push(setup.admit(2 * n).slot);
  for (const late of [25, 5, 3_999]) slots.push(setup.admit(late).slot);
  assert(setup.moves <= 6, `${setup.moves} entries were moved`);
  for (const slot of slots) setup.settle(slot);
  assertEquals(setup.window.offset, 4_000n);
  assertEquals(setup.window.entries, 0);
});

Deno.test("PartitionWindow agrees with a simple model for any order of records and acks", () => {
  const seed = Math.floor(performance.now() * 1_000) % 2 ** 31;
  const random = seededRandom(seed);
  for (let round = 0; round < 60; round++) {
    const setup = new Setup();
    const inFlight = new Map<number, number>();
    const settled = new Set<number>();
    let top = 0;
    for (let step = 0; step < 400; step++) {
      if (random() < 0.55) {
        const sequence = random() < 0.7
          ? top + 1 + Math.floor(random() * 3)
          : Math.max(1, top - Math.floor(random() * 40));
        top = Math.max(top, sequence);
        const offset = Number(setup.window.offset ?? 0n);
        const { kind, slot } = setup.admit(sequence);
        const known = inFlight.get(sequence);
        if (known !== undefined) {
          assertEquals([kind, slot], ["joined", known], `SEED ${seed}`);
        } else if (settled.has(sequence) || sequence <= offset) {
          assertEquals(kind, "settled", `SEED ${seed}`);
        } else {
          // After a merge, numbers in the gaps between settled ones can count as settled.
          if (kind === "new") inFlight.set(sequence, slot);
          else assert([...settled].some((n) => n > sequence), `SEED ${seed}`);
        }
      } else if (inFlight.size > 0) {
        const all = [...inFlight];
        const [sequence, slot] = all[Math.floor(random() * all.length)]!;
        setup.settle(slot);
        inFlight.delete(sequence);
        settled.add(sequence);
      }
      const lowest = Math.min(...inFlight.keys(), Infinity);
      const below = [...settled].filter((n) => n < lowest);
      const expected = below.length === 0
        ? undefined
        : BigInt(Math.max(...below));
      assertEquals(setup.window.offset, expected, `SEED ${seed}`);
    }
  }
});

Deno.test("PartitionWindow never treats a refused record as settled, for any order of events", () => {
  const seed = Math.floor(performance.now() * 1_000) % 2 ** 31;
  const random = seededRandom(seed);
  for (let round = 0; round < 200; round++) {
    const setup = new Setup(random() < 0.5 ? undefined : 0n);
    const inFlight = new Map<number, number>();
    const refused = new Set<number>();
    let top = 0;
    const say = `SEED ${seed}, round ${round}`;
    const any = <T>(all: Iterable<T>): T | undefined => {
      const list = [...all];
      return list[Math.floor(random() * list.length)];
    };
    const next = (): number => top += 1 + Math.floor(random() * 3);
    for (let step = 0; step < 300; step++) {
      const roll = random();
      if (roll < 0.5) {
        const sequence = (roll < 0.2 ? any(refused) : undefined) ?? next();
        const { kind, slot } = setup.admit(sequence);
        assertEquals(kind, "new", `${say}: ${sequence}`);
        inFlight.set(sequence, slot);
        refused.delete(sequence);
      } else if (roll < 0.6) {
        const sequence = any(inFlight.keys());
        if (sequence === undefined) continue;
        setup.window.reject(setup.entryOf.get(inFlight.get(sequence)!)!);
        inFlight.delete(sequence);
        refused.add(sequence);
      } else if (roll < 0.75) {
        // The record is refused when it first arrives, or as a copy of one in flight. In the second case the first
        // copy counts.
        const again = random() < 0.3 ? any(inFlight.keys()) : undefined;
        const sequence = again ?? next();
        setup.refuse(sequence);
        if (again === undefined) refused.add(sequence);
      } else {
        const sequence = any(inFlight.keys());
        if (sequence === undefined) continue;
        setup.settle(inFlight.get(sequence)!);
        inFlight.delete(sequence);
      }
      const open = Math.min(...inFlight.keys(), ...refused, Infinity);
      assert(Number(setup.window.offset ?? -1n) < open, `${say}: ${open}`);
      const joined = any(inFlight.keys());
      if (joined !== undefined) {
        const { kind, slot } = setup.admit(joined);
        assertEquals([kind, slot], ["joined", inFlight.get(joined)], say);
      }
    }
    for (const sequence of refused) {
      const { kind, slot } = setup.admit(sequence);
      assertEquals(kind, "new", `${say}: ${sequence}`);
      inFlight.set(sequence, slot);
    }
    for (const slot of inFlight.values()) setup.settle(slot);
    assertEquals(setup.window.entries, 0, say);
    assertEquals(setup.window.offset, BigInt(top), say);
  }
});

Deno.test("PartitionWindow keeps the offset below many refused records while copies of settled ones arrive", () => {
  const seed = Math.floor(performance.now() * 1_000) % 2 ** 31;
  const random = seededRandom(seed);
  for (let round = 0; round < 20; round++) {
    const setup = new Setup(0n);
    const refused = new Set<number>();
    const settled: number[] = [];
    const say = `SEED ${seed}, round ${round}`;
    const take = (sequence: number): void => {
      const { kind, slot } = setup.admit(sequence);
      if (refused.delete(sequence)) assertEquals(kind, "new", say);
      if (kind !== "new") return;
      // Removing a pipeline rejects its records.
      if (random() < 0.1) {
        setup.window.reject(setup.entryOf.get(slot)!);
        refused.add(sequence);
      } else {
        setup.settle(slot);
        settled.push(sequence);
      }
    };
    const top = 4 * refusedRangesMax;
    for (let sequence = 1; sequence <= top; sequence++) {
      if (random() < 0.5) take(sequence);
      else {
        setup.refuse(sequence);
        refused.add(sequence);
      }
    }
    while (refused.size > 0) {
      const isCopy = random() < 0.3;
      const all = isCopy ? settled : [...refused];
      take(all[Math.floor(random() * all.length)]!);
      const open = Math.min(...refused, Infinity);
      assert(Number(setup.window.offset) < open, `${say}: ${open}`);
    }
    setup.window.giveUp({ first: 1n, last: BigInt(top) });
    assertEquals(
      [setup.window.offset, setup.window.hold],
      [BigInt(top), undefined],
    );
  }
});
