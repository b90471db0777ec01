import { assert, assertEquals } from "@std/assert";
import { KeyTable } from "../../../../../lib/core/dedupe/key_table.ts";
import { KeySight } from "../../../../../lib/core/flow/stages/key_sight.ts";

const key = { a: 0, b: 0, c: 0, d: 0 };

Deno.test("each record has the era in which it came, and a replayed dead letter has the latest", () => {
  let eras = [{ number: 0 }, { number: 41 }];
  const sight = new KeySight(() => eras);
  const eraOf = (takenAt?: number) =>
    sight.of({ batch: { ids: { sourceIds: ["api"] }, takenAt }, place: 0 })
      .digestOf(key).a;
  sight.lookAtEras();
  assertEquals([40, 41, 40, undefined].map(eraOf), [0, 41, 0, 41]);
  eras = [...eras, { number: 57 }];
  sight.lookAtEras();
  assertEquals(eraOf(), 57);
});

Deno.test("neighbouring records of two sources see different keys after the reset of one", () => {
  const sight = new KeySight(
    () => [{ number: 0 }, { number: 41, sourceIds: ["api"] }],
  );
  const table = new KeyTable({ withinMs: 1_000, keysMax: 10 });
  table.add(key, 7, 0);
  sight.lookAtEras();
  const batch = { ids: { sourceIds: ["api", "hook", "api"] }, takenAt: 41 };
  assertEquals(
    [0, 1, 2].map((place) => sight.of({ batch, place }).ownerOf(table, key, 1)),
    [undefined, 7, undefined],
  );
});

Deno.test("the records of one batch and source walk through the eras only once", () => {
  const sight = new KeySight();
  const batch = { ids: { sourceIds: ["api", "api"] }, takenAt: 41 };
  sight.lookAtEras();
  assert(sight.of({ batch, place: 0 }) === sight.of({ batch, place: 1 }));
});
