import { assertEquals } from "@std/assert";
import {
  LagAge,
  lagSamplesMax,
} from "../../../../../lib/connectors/shared/source/lag_age.ts";

/** The ages after measurements that are a second apart. */
function agesOf(...measurements: (readonly [amount: number, end: number])[]) {
  const age = new LagAge();
  return measurements.map(([amount, end], at) =>
    age.add({ amount, end }, at * 1_000) / 1_000
  );
}

Deno.test("LagAge grows while the oldest part waits, and falls when it is settled", () => {
  assertEquals(
    agesOf([0, 5], [5, 10], [15, 20], [15, 20], [10, 20], [0, 20], [1, 21]),
    [0, 0, 1, 2, 2, 0, 0],
  );
});

Deno.test("LagAge stays zero for a busy source that keeps up", () => {
  assertEquals(agesOf([9, 100], [9, 200], [9, 300]), [0, 0, 0]);
});

Deno.test("LagAge is not changed by the deletion of settled data", () => {
  assertEquals(agesOf([10, 110], [10, 10], [4, 14]), [0, 1, 0]);
});

Deno.test("LagAge keeps the oldest sample when it forgets others", () => {
  const length = 2.5 * lagSamplesMax;
  const ages = agesOf(
    ...Array.from({ length }, (_, at) => [at + 1, at + 1] as const),
  );
  assertEquals(ages.at(-1), length - 1);
});
