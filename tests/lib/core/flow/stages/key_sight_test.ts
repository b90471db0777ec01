import { assertEquals } from "@std/assert";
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
