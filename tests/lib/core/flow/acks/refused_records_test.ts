import { assert, assertEquals } from "@std/assert";
import { RefusedRecords } from "../../../../../lib/core/flow/acks/refused_records.ts";
import { refusedRangesMax } from "../../../../../lib/core/limits.ts";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";

Deno.test("RefusedRecords.span covers the refused records that have not arrived again", () => {
  const refused = new RefusedRecords();
  assertEquals([refused.isEmpty, refused.span], [true, undefined]);
  for (const sequence of [7n, 5n, 6n, 9n]) assert(refused.add(sequence));
  assertEquals(refused.add(6n), false);
  assertEquals(refused.span, { first: 5n, last: 9n });
  assertEquals([refused.take(5n), refused.take(5n)], [true, false]);
  assertEquals([refused.take(8n), refused.take(9n)], [false, true]);
  assertEquals(refused.span, { first: 6n, last: 7n });
  refused.drop({ first: 0n, last: 6n });
  assertEquals(refused.span, { first: 7n, last: 7n });
  refused.drop({ first: 7n, last: 100n });
  assertEquals(refused.isEmpty, true);
});

Deno.test("RefusedRecords stays small during a long outage, and is empty afterwards even if numbers have gaps", () => {
  for (const gap of [1n, 10n]) {
    const refused = new RefusedRecords();
    const count = BigInt(refusedRangesMax) * 4n;
    for (let n = 1n; n <= count; n++) refused.add(n * gap);
    assertEquals(refused.span, { first: gap, last: count * gap });
    for (let n = 1n; n <= count; n++) {
      assertEquals(refused.isEmpty, false);
      assert(refused.take(n * gap), `${n * gap}`);
    }
    assertEquals(refused.isEmpty, true);
  }
});

Deno.test("RefusedRecords agrees with a set for any order of refusals", () => {
  const seed = Math.floor(performance.now() * 1_000) % 2 ** 31;
  const random = seededRandom(seed);
  for (let round = 0; round < 50; round++) {
    const refused = new RefusedRecords();
    const model = new Set<bigint>();
    const any = (): bigint => BigInt(Math.floor(random() * 60));
    for (let step = 0; step < 200; step++) {
      const sequence = any();
      const roll = random();
      if (roll < 0.5) {
        assertEquals(refused.add(sequence), !model.has(sequence));
        model.add(sequence);
      } else if (roll < 0.95) {
        const taken = refused.take(sequence);
        assertEquals(taken, model.delete(sequence), `SEED ${seed}`);
      } else {
        const last = sequence + 5n;
        refused.drop({ first: sequence, last });
        for (let n = sequence; n <= last; n++) model.delete(n);
      }
      const sorted = [...model].sort((a, b) => Number(a - b));
      const span = sorted.length === 0
        ? undefined
        : { first: sorted[0]!, last: sorted.at(-1)! };
      assertEquals(refused.span, span, `SEED ${seed}`);
    }
  }
});
